import {
  addRule,
  currentRules,
  enforceRule,
  mergeReports,
  readWriters,
  removeRules,
  ruleWarnings,
  storedRule,
  suggestRules,
} from "../../../actions/rules.ts";
import { wallMs } from "../../../base/real-time.ts";
import { counted, shellWord } from "../../../base/text.ts";
import { parseRule, RuleError } from "../../../core/access/rules/rule.ts";
import { LOCKOUT_ADVICE, lockouts, unknownClients } from "../../../monitor/rule-review.ts";
import { authoritiesText } from "../../../protocol/rule-authorities.ts";
import type { RuleStatus, RulesReport, SubtreeWriters } from "../../../protocol/rules.ts";
import { printable } from "../../../tools/printable.ts";
import { formatTable } from "../../../tools/table.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { commandLine } from "../../frame/command-hint.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { printResult } from "../../print/output.ts";
import { wrongClock } from "../../session/clock-warning.ts";
import { type MemberSessions, withMemberSessions } from "./member-sessions.ts";

/** The flags of `menagerie rule`. */
export interface RuleFlags extends SessionFlags {
  readonly reportOnly?: boolean;
  /** In seconds. */
  readonly expires?: number;
  readonly comment?: string;
  readonly force?: boolean;
}

type RuleInvocation = Invocation<RuleFlags>;

/** What a command prints, with and without `--json`. */
interface Result {
  readonly json: object;
  readonly lines: readonly string[];
  readonly warnings?: readonly string[];
}

const CLIENTS_SHOWN = 10;

/** `menagerie rule add`. */
export function add(invocation: RuleInvocation): Promise<number> {
  return store(invocation, invocation.args);
}

/** `menagerie rule replace`. */
export function replace(invocation: RuleInvocation): Promise<number> {
  const [id, ...words] = invocation.args;
  return store(invocation, words, id);
}

/** A replacement keeps the mode, the expiry and the comment that the flags do not set. */
function store(invocation: RuleInvocation, words: readonly string[], replacedId?: string): Promise<number> {
  const { flags } = invocation;
  // With several arguments, the shell's quotes keep a name with spaces together.
  const written =
    words.length === 1 ? words[0]! : words.map((word) => word.replace(/\s/g, encodeURIComponent)).join(" ");
  checkSyntax(written);
  const text = written.trim().replace(/\s+/g, " ");
  return run(invocation, async (sessions) => {
    const clock = flags.expires === undefined ? undefined : await sessions.clockWarning();
    if (clock !== undefined) throw wrongClock(clock);
    const client = sessions.clients[0]!;
    const report = await currentRules(client);
    const old = replacedId === undefined ? undefined : storedRule(report, replacedId);
    const reportOnly = flags.reportOnly ?? old?.reportOnly;
    const lockedOut = lockouts(text, report.rules, replacedId);
    if (!reportOnly) requireConsent(lockedOut, flags);
    const expires = flags.expires === undefined ? old?.expires : Math.round(wallMs() + flags.expires * 1000);
    const comment = flags.comment ?? old?.comment;
    const id = await addRule(client, { rule: text, reportOnly, expires, comment }, old);
    const result = await added(sessions, flags, id, old);
    return { ...result, warnings: [...(reportOnly ? lockedOut : []), ...(result.warnings ?? [])] };
  });
}

/** `menagerie rule enforce`. */
export function enforce(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) => {
    const client = sessions.clients[0]!;
    const report = await currentRules(client);
    const { id, rule, source, reportOnly } = storedRule(report, invocation.args[0]!);
    if (reportOnly) requireConsent(lockouts(source ?? rule, report.rules), invocation.flags);
    return added(sessions, invocation.flags, await enforceRule(client, id));
  });
}

function requireConsent(lockedOut: readonly string[], { force }: RuleFlags): void {
  if (lockedOut.length === 0 || force) return;
  const lines = ["Nothing was changed.", ...lockedOut, `${LOCKOUT_ADVICE} To lock them out, add --force.`];
  throw new CliError(lines.map(printable).join("\n"), CliExit.failed, "LOCKOUT");
}

async function added(
  sessions: MemberSessions,
  flags: RuleFlags,
  id: string,
  replaced?: RuleStatus,
): Promise<Result> {
  const reports = await reportsOf(sessions);
  const status = reports
    .flatMap((report) => report.rules)
    .find((each) => each.id === id && each.problem === undefined);
  if (status === undefined)
    throw new CliError(
      `Rule ${id} was stored, but has expired already. Compare this machine's clock with the servers'.`,
    );
  const servers = reports
    .filter((report) => report.rules.some((each) => each.id === id && each.problem === undefined))
    .map(({ serverId }) => serverId);
  const mode = status.reportOnly ? "reports" : "is enforced";
  const until = status.expires === undefined ? "" : ` until ${timeText(status.expires)}`;
  const next = `See what it matches with \`${commandLine("rule list", flags)}\`, then run \`${commandLine(`rule enforce ${id}`, flags)}\`.`;
  const writers =
    status.effect === "restrict" || status.effect === "history" ? await writersOf(sessions) : [];
  return {
    json: { ...status, connected: undefined, replaced: replaced?.id, servers, ...reports[0]!.authorities },
    lines: [
      ...(replaced ? [`Replaced rule ${replaced.id}: ${replaced.rule || "(damaged)"}`] : []),
      `Rule ${id} ${mode} on ${counted(servers.length, "server")}${until}: ${status.rule}`,
      ...authorityLines(reports),
      ...(status.reportOnly ? [next] : []),
    ],
    warnings: [...ruleWarnings(reports, id), ...unknownClients(id, reports, writers, replaced)],
  };
}

async function writersOf({ clients }: MemberSessions): Promise<SubtreeWriters[]> {
  return (await Promise.all(clients.map(readWriters))).flatMap((each) => each ?? []);
}

function authorityLines([report]: readonly RulesReport[]): string[] {
  return report === undefined ? [] : [authoritiesText(report.authorities)];
}

/** `menagerie rule remove`. */
export function remove(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) => {
    const removed = await removeRules(sessions.clients[0]!, invocation.args);
    // Once each member has answered, none of them enforces the rules any more.
    await reportsOf(sessions);
    return {
      json: { removed: removed.map(({ id }) => id) },
      lines: removed.map(({ id, rule }) => `Removed rule ${id}: ${rule || "(damaged)"}`),
    };
  });
}

/** `menagerie rule list`. */
export function list(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) => {
    const reports = await reportsOf(sessions);
    const rules = mergeReports(reports);
    const rows = rules.map(({ id, rule, by, created, expires, count, reportOnly, problem, serverId }) => [
      id,
      problem !== undefined ? "damaged" : reportOnly ? "report-only" : "enforced",
      String(count),
      by ?? (serverId === undefined ? "-" : `clientLimits of server ${serverId}`),
      created === undefined ? "-" : timeText(created),
      expires === undefined ? "never" : timeText(expires),
      rule,
    ]);
    const head = ["ID", "MODE", "MATCHED", "SET BY", "SET AT", "EXPIRES", "RULE"];
    const table = formatTable([head, ...rows], { rightAligned: [2] });
    return {
      json: { rules, ...reports[0]!.authorities },
      lines:
        rules.length === 0
          ? ["There are no rules."]
          : [...table, ...rules.flatMap(detailsOf), "", ...authorityLines(reports)],
      warnings: rules.length === 0 ? [] : ruleWarnings(reports),
    };
  });
}

function detailsOf({ id, comment, problem, clients, effect, reportOnly }: RuleStatus): string[] {
  const lines: string[] = [];
  if (problem !== undefined)
    lines.push(
      `Rule ${id} has no effect, because ${problem}. Remove it, unless it is meant for a later release.`,
    );
  if (comment !== undefined) lines.push(`Rule ${id}: ${comment}`);
  if (clients.length > 0) {
    const rows = clients
      .slice(0, CLIENTS_SHOWN)
      .map(({ count, address, identity, session, request, time }) => [
        String(count),
        address,
        identity || "-",
        session,
        timeText(time),
        request,
      ]);
    const head = ["REQUESTS", "ADDRESS", "IDENTITY", "LAST SESSION", "LAST SEEN", "LAST REQUEST"];
    lines.push(
      `Rule ${id} ${reportOnly ? "would have" : "has"} ${effect === "limit" ? "delayed" : "rejected"}:`,
      ...formatTable([head, ...rows], { rightAligned: [0] }).map((line) => `  ${line}`),
    );
    if (clients.length > CLIENTS_SHOWN) lines.push(`  --json lists ${clients.length - CLIENTS_SHOWN} more.`);
  }
  return lines.length === 0 ? [] : ["", ...lines];
}

/** `menagerie rule suggest`. Its output is a shell script. */
export function suggest(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) => {
    const observed = await writersOf(sessions);
    const { rules } = await currentRules(sessions.clients[0]!);
    const suggestions = suggestRules(observed, rules);
    const lines = suggestions.flatMap(({ subtree, rule, note }) => [
      ...(note === null ? [] : [`# ${subtree}: ${note}`]),
      ...(rule === null
        ? []
        : [
            commandLine(
              `rule add --report-only ${rule.split(" ").map(shellWord).join(" ")}`,
              invocation.flags,
            ),
          ]),
    ]);
    const head =
      lines.length === 0
        ? "# No client has written in an unrestricted subtree since the servers started."
        : "# These clients have written since the servers started. Remove any that should not have.";
    return { json: { suggestions }, lines: [head, ...lines] };
  });
}

/** Each member has applied all earlier changes when it replies. */
function reportsOf({ clients }: MemberSessions): Promise<RulesReport[]> {
  return Promise.all(clients.map(currentRules));
}

function run(
  invocation: RuleInvocation,
  work: (sessions: MemberSessions) => Promise<Result>,
): Promise<number> {
  const { flags, output } = invocation;
  return withMemberSessions(invocation, async (sessions) => {
    const warn = (lines: readonly string[]): void => {
      if (!flags.json) for (const line of lines) output.err(`Warning: ${printable(line)}\n`);
    };
    const result = await work(sessions).catch((error) => {
      warn(sessions.warnings);
      throw error;
    });
    const warnings = [...sessions.warnings, ...(result.warnings ?? [])];
    printResult(invocation, { ...result.json, warnings }, result.lines.map(printable));
    warn(warnings);
    return CliExit.ok;
  });
}

function checkSyntax(text: string): void {
  try {
    parseRule(text);
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    throw new CliError(`Nothing was changed: ${printable(error.message)}.`, CliExit.failed, "BADARGUMENTS");
  }
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+Z$/, "Z");
}
