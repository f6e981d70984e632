import {
  addRule,
  currentRules,
  enforceRule,
  mergeReports,
  readWriters,
  removeRules,
  ruleWarnings,
  suggestRules,
} from "../../../actions/rules.ts";
import { wallMs } from "../../../base/real-time.ts";
import { counted, shellWord } from "../../../base/text.ts";
import { isNamed } from "../../../core/access/rules/client-access.ts";
import { parseRule, RuleError } from "../../../core/access/rules/rule.ts";
import { authoritiesText } from "../../../protocol/rule-authorities.ts";
import type { RuleStatus, RulesReport } from "../../../protocol/rules.ts";
import { printable } from "../../../tools/printable.ts";
import { formatTable } from "../../../tools/table.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { printResult } from "../../print/output.ts";
import { type MemberSessions, withMemberSessions } from "./member-sessions.ts";

/** The flags of `menagerie rule`. */
export interface RuleFlags extends SessionFlags {
  readonly reportOnly?: boolean;
  /** In seconds. */
  readonly expires?: number;
  readonly comment?: string;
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
  const { args, flags } = invocation;
  // With several arguments, the shell's quotes keep a name with spaces together.
  const text =
    args.length === 1 ? args[0]! : args.map((arg) => arg.replace(/\s/g, encodeURIComponent)).join(" ");
  checkSyntax(text);
  return run(invocation, async (sessions) => {
    const id = await addRule(sessions.clients[0]!, {
      rule: text.trim().replace(/\s+/g, " "),
      reportOnly: flags.reportOnly,
      expires: flags.expires === undefined ? undefined : Math.round(wallMs() + flags.expires * 1000),
      comment: flags.comment,
    });
    const result = await added(sessions, id);
    const warning = flags.expires === undefined ? undefined : await sessions.clockWarning();
    return warning === undefined ? result : { ...result, warnings: [warning, ...(result.warnings ?? [])] };
  });
}

/** `menagerie rule enforce`. */
export function enforce(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) =>
    added(sessions, await enforceRule(sessions.clients[0]!, invocation.args[0]!)),
  );
}

async function added(sessions: MemberSessions, id: string): Promise<Result> {
  const reports = await reportsOf(sessions);
  const status = reports.flatMap(({ rules }) => rules).find((each) => each.id === id);
  if (status === undefined)
    throw new CliError(
      `Rule ${id} was stored, but has expired already. Compare this machine's clock with the servers'.`,
    );
  const servers = reports
    .filter(({ rules }) => rules.some((each) => each.id === id))
    .map(({ serverId }) => serverId);
  const mode = status.reportOnly ? "reports" : "is enforced";
  const until = status.expires === undefined ? "" : ` until ${timeText(status.expires)}`;
  const next = `See what it matches with \`menagerie rule list\`, then run \`menagerie rule enforce ${id}\`.`;
  return {
    json: { ...status, servers, ...reports[0]!.authorities },
    lines: [
      `Rule ${id} ${mode} on ${counted(servers.length, "server")}${until}: ${status.rule}`,
      ...authorityLines(reports),
      ...(status.reportOnly ? [next] : []),
    ],
    warnings: [...ruleWarnings(reports, id), ...(await unknownWriters(sessions, status))],
  };
}

/** A misspelt login after `write=` is valid, and locks out the application that it was meant to admit. */
async function unknownWriters(
  { clients }: MemberSessions,
  { id, rule, source }: RuleStatus,
): Promise<string[]> {
  if (!rule.includes(" write=")) return [];
  const { name, writers = [] } = parseRule(source ?? rule);
  const lists = (await Promise.all(clients.map(readWriters)))
    .flatMap((each) => each ?? [])
    .filter(({ subtree }) => name === "/" || `${name}/`.startsWith(`${subtree}/`));
  // A server records no names where there are too many.
  if (lists.some((list) => list.writers === null)) return [];
  const seen = lists.flatMap((list) => list.writers ?? []);
  return writers
    .filter((writer) => !writer.startsWith("ip:") && !seen.some((each) => isNamed(each, writer)))
    .map(
      (writer) =>
        `Rule ${id} admits ${writer.replace(/^(digest:[^:]*):.*/, "$1:x")}, which no server has seen write in ${name} since its start. If it is misspelt, \`menagerie rule list\` will show the rejected client.`,
    );
}

function authorityLines([report]: readonly RulesReport[]): string[] {
  return report === undefined ? [] : [authoritiesText(report.authorities)];
}

/** `menagerie rule remove`. */
export function remove(invocation: RuleInvocation): Promise<number> {
  return run(invocation, async (sessions) => {
    const removed = await removeRules(sessions.clients[0]!, invocation.args);
    const reports = await reportsOf(sessions);
    const isHistoryOpen = reports.some(({ historyNeedsAdministrator }) => !historyNeedsAdministrator);
    return {
      json: { removed: removed.map(({ id }) => id) },
      lines: removed.map(({ id, rule }) => `Removed rule ${id}: ${rule || "(damaged)"}`),
      warnings: isHistoryOpen ? removed.flatMap(openedHistory) : [],
    };
  });
}

/** Only the present rules govern earlier values, so the data of a deleted subtree outlives its protection. */
function openedHistory({ id, rule, source, effect, reportOnly }: RuleStatus): string[] {
  if (effect !== "restrict" || reportOnly) return [];
  const { name, readers } = parseRule(source ?? rule);
  if (readers === undefined) return [];
  return [
    `Rule ${id} also hid the history of ${name}, including its deleted znodes. Every client can now read those earlier values, unless an ACL or another rule hides them. To keep them private, add a rule for that subtree with read=nobody, or remove history.admitAllClients from the servers.`,
  ];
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
  if (problem !== undefined) lines.push(`Rule ${id} has no effect, because ${problem}. Remove it.`);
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
  return run(invocation, async ({ clients }) => {
    const observed = await Promise.all(clients.map(readWriters));
    const { rules } = await currentRules(clients[0]!);
    const suggestions = suggestRules(
      observed.flatMap((each) => each ?? []),
      rules,
    );
    const lines = suggestions.flatMap(({ subtree, rule, note }) => [
      ...(note === null ? [] : [`# ${subtree}: ${note}`]),
      ...(rule === null
        ? []
        : [`menagerie rule add --report-only ${rule.split(" ").map(shellWord).join(" ")}`]),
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
