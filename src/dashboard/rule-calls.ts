import {
  addRule,
  currentRules,
  mergeReports,
  readWriters,
  ruleWarnings,
  suggestRules,
} from "../actions/rules.ts";
import { wallMs } from "../base/real-time.ts";
import { parseRule, RuleError } from "../core/access/rules/rule.ts";
import { ignoreFailure, queryCommand } from "../monitor/commands.ts";
import { isServing } from "../monitor/health-rules.ts";
import { coverageWarning, membersWithoutRules } from "../monitor/rule-coverage.ts";
import type { RulesReport, SubtreeWriters } from "../protocol/rules.ts";
import { ARGUMENTS } from "./call-arguments.ts";
import { CallRejectedError } from "./failure.ts";
import type { PageCall } from "./services.ts";
import type { Responses } from "./shared/api.ts";

/** The rules, with the counts and suggestions of all members that respond. */
export async function readRulesPage(call: PageCall): Promise<Responses["rules"]> {
  const client = await call.client();
  // This fails unless the visitor is an administrator, so it must come before the other members are asked.
  const report = await currentRules(client);
  const [writers = [], members] = await Promise.all([readWriters(client), call.ensemble.monitors()]);
  const others = await otherReports(call, report);
  const reports = [report, ...others.map(({ rules }): RulesReport => JSON.parse(rules))];
  const allWriters = [
    ...writers,
    ...others.flatMap((response): SubtreeWriters[] => JSON.parse(response.writers)),
  ];
  return {
    rules: mergeReports(reports),
    suggestions: suggestRules(allWriters, report.rules),
    countedOn: reports.length < members.length ? reports.map(({ serverId }) => serverId) : null,
    warnings: [...(await coverageWarnings(call)), ...ruleWarnings(reports)],
  };
}

/** Adds a rule for the visitor. */
export async function addRuleOfPage(call: PageCall): Promise<Responses["addRule"]> {
  const { rule, mode, expiresInMs, comment } = call.validate(ARGUMENTS.addRule);
  try {
    parseRule(rule);
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    throw new CallRejectedError("BADARGUMENTS", `Nothing was changed: ${error.message}.`);
  }
  const client = await call.client();
  const id = await addRule(client, {
    rule: rule.trim().replace(/\s+/g, " "),
    reportOnly: mode === "report-only" ? true : undefined,
    expires: expiresInMs === undefined ? undefined : Math.round(wallMs() + expiresInMs),
    comment: comment === "" ? undefined : comment,
  });
  const report = await currentRules(client);
  const others = (await otherReports(call, report)).map(({ rules }): RulesReport => JSON.parse(rules));
  return {
    id,
    warnings: [...(await coverageWarnings(call)), ...ruleWarnings([report, ...others], id)],
  };
}

/** The reports of the other serving members, as JSON text. */
async function otherReports(
  { ensemble }: PageCall,
  report: RulesReport,
): Promise<{ rules: string; writers: string }[]> {
  const members = await ensemble.monitors();
  const responses = await Promise.all(
    members
      .filter(
        ({ status }) =>
          isServing(status) && status.role !== "standalone" && status.serverId !== report.serverId,
      )
      .map(({ member }) =>
        queryCommand<{ rules: string; writers: string }>(member, "rule_reports").catch(ignoreFailure),
      ),
  );
  return responses.filter((response) => response !== undefined);
}

async function coverageWarnings({ ensemble }: PageCall): Promise<string[]> {
  const members = (await ensemble.monitors()).map(({ status }) => status);
  return membersWithoutRules(members).map(({ name }) => coverageWarning(name));
}
