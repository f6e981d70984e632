import {
  addRule,
  currentRules,
  enforceRule,
  mergeReports,
  NEEDS_ADMINISTRATOR,
  readWriters,
  ruleWarnings,
  storedRule,
  suggestRules,
} from "../actions/rules.ts";
import { TOP_ENTRIES_MAX } from "../admin/top-traffic.ts";
import { wallMs } from "../base/real-time.ts";
import { parseRule, RuleError } from "../core/access/rules/rule.ts";
import { ignoreFailure, queryCommand } from "../monitor/commands.ts";
import { isServing } from "../monitor/health-rules.ts";
import { readTraffic } from "../monitor/read-traffic.ts";
import { coverageWarning, membersWithoutRules } from "../monitor/rule-coverage.ts";
import { LOCKOUT_ADVICE, lockouts, unknownClients } from "../monitor/rule-review.ts";
import type { RulesReport, SubtreeWriters } from "../protocol/rules.ts";
import { ARGUMENTS } from "./call-arguments.ts";
import { CallRejectedError } from "./failure.ts";
import type { PageCall } from "./services.ts";
import { viewOf } from "./session-calls.ts";
import type { Responses } from "./shared/api.ts";
import type { TrafficClient } from "./shared/traffic-client.ts";
import { alsoBlocked } from "./traffic-blocks.ts";

/** The rules, with the counts and suggestions of all members that respond. */
export async function readRulesPage(call: PageCall): Promise<Responses["rules"]> {
  // The general advice for a visitor, admin.httpApi=readOnly, would not open this page.
  if (call.operator === null && call.caller.needsLogin && call.caller.rejection === undefined)
    throw new CallRejectedError("AUTHFAILED", NEEDS_ADMINISTRATOR);
  const client = await call.client();
  // This fails unless the visitor is an administrator, so it must come before the other members are asked.
  const report = await currentRules(client);
  const [{ reports, writers }, members] = await Promise.all([
    allReports(call, report),
    call.ensemble.monitors(),
  ]);
  return {
    rules: mergeReports(reports),
    suggestions: suggestRules(writers, report.rules),
    countedOn: reports.length < members.length ? reports.map(({ serverId }) => serverId) : null,
    warnings: [...(await coverageWarnings(call)), ...ruleWarnings(reports)],
  };
}

/** Adds a rule for the visitor. */
export async function addRuleOfPage(call: PageCall): Promise<Responses["addRule"]> {
  const { rule, mode, expiresInMs, comment, force, row, shown } = call.validate(ARGUMENTS.addRule);
  try {
    parseRule(rule);
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    throw new CallRejectedError("BADARGUMENTS", `Nothing was changed: ${error.message}.`);
  }
  const client = await call.client();
  const text = rule.trim().replace(/\s+/g, " ");
  const report = await currentRules(client);
  if (row !== undefined) await rejectUnseenClients(call, text, row, shown, report);
  const lockedOut = lockouts(text, report.rules);
  if (mode === "enforced" && !force) rejectLockouts(lockedOut);
  const id = await addRule(client, {
    rule: text,
    reportOnly: mode === "report-only" ? true : undefined,
    expires: expiresInMs === undefined ? undefined : Math.round(wallMs() + expiresInMs),
    comment: comment === "" ? undefined : comment,
  });
  const { reports, writers } = await allReports(call, await currentRules(client));
  return {
    id,
    warnings: [
      ...(await coverageWarnings(call)),
      ...(mode === "enforced" ? [] : lockedOut),
      ...ruleWarnings(reports, id),
      ...unknownClients(id, reports, writers),
    ],
  };
}

/** Enforces a report-only rule for the visitor. */
export async function enforceRuleOfPage(call: PageCall): Promise<Responses["enforceRule"]> {
  const { id, force } = call.validate(ARGUMENTS.enforceRule);
  const client = await call.client();
  const report = await currentRules(client);
  const { rule, source, reportOnly } = storedRule(report, id);
  if (reportOnly && !force) rejectLockouts(lockouts(source ?? rule, report.rules));
  return enforceRule(client, id);
}

/**
 * An address or an identity covers more than one row of the top clients, so its block needs a confirmation that has
 * shown all further rows. The rejection lists those after its first line.
 */
async function rejectUnseenClients(
  { ensemble, site, client }: PageCall,
  text: string,
  row: TrafficClient,
  shown: readonly string[] | undefined,
  { authorities }: RulesReport,
): Promise<void> {
  const monitors = await ensemble.monitors();
  const traffic = await readTraffic(monitors, TOP_ENTRIES_MAX * monitors.length, await viewOf(site, client));
  const others = alsoBlocked(parseRule(text), row, traffic, authorities);
  if (shown !== undefined && others.every((other) => shown.includes(other))) return;
  throw new CallRejectedError("UNCONFIRMED", ["Confirm whom this rule also blocks:", ...others].join("\n"));
}

function rejectLockouts(lockedOut: readonly string[]): void {
  if (lockedOut.length > 0)
    throw new CallRejectedError("LOCKOUT", ["Nothing was changed.", ...lockedOut, LOCKOUT_ADVICE].join(" "));
}

/** The visitor's own report with those of the other members, and the writers that any of them has seen. */
async function allReports(
  call: PageCall,
  report: RulesReport,
): Promise<{ reports: RulesReport[]; writers: SubtreeWriters[] }> {
  const [own = [], others] = await Promise.all([
    readWriters(await call.client()),
    otherReports(call, report),
  ]);
  return {
    reports: [report, ...others.map(({ rules }): RulesReport => JSON.parse(rules))],
    writers: [...own, ...others.flatMap(({ writers }): SubtreeWriters[] => JSON.parse(writers))],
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
