import type { ConnectOptions } from "../../../client/options.ts";
import { EnsembleMonitor } from "../../../monitor/ensemble-monitor.ts";
import type { LocatedMember, OtherMembers } from "../../../monitor/find-members.ts";
import { NAME_ALL, NAME_REACHABLE } from "../../../monitor/health/gaps.ts";
import { hasHiddenMembers, isServing, votersInSyncIfFewer } from "../../../monitor/health-rules.ts";
import type { Member } from "../../../monitor/member.ts";
import { readByFourLetterWords, znodeCountOf } from "../../../monitor/read-status.ts";
import { memberAt } from "../../../monitor/remote-member.ts";
import { roundTripText } from "../../../monitor/round-trip-text.ts";
import type { HealthFinding, MemberStatus, Overview } from "../../../monitor/types.ts";
import { printable } from "../../../tools/printable.ts";
import { formatTable } from "../../../tools/table.ts";
import { CliExit } from "../../frame/cli-error.ts";
import { commandLine } from "../../frame/command-hint.ts";
import { connectOptionsOf, serverOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { AdminFlags } from "../../frame/flags.ts";
import { accessEnsemble, reportBadInput } from "../../frame/members.ts";
import { printResult } from "../../print/output.ts";

/** The flags of `menagerie status`. */
export interface StatusFlags extends AdminFlags {
  readonly cluster?: boolean;
}

/** A probe of one server has a deadline of its own, which another member that hangs must not use up. */
const OTHERS_TIMEOUT_MS = 1500;
/** The time between the two readings of several servers, and of one. */
const INTERVAL_MS = 500;
const PROBE_INTERVAL_MS = 100;

/**
 * `menagerie status`. The table, `members`, `healthy` and the exit code describe the named servers, or with `--cluster`
 * all members. The state of the ensemble is always reported too. Findings change `verdict` but not the exit code,
 * because a probe that fails for a full tree would cut off the clients that could delete znodes.
 */
export function ensembleStatus(invocation: Invocation<StatusFlags>): Promise<number> {
  const { flags, variables, output } = invocation;
  return reportBadInput(output, async () => {
    const isCluster = flags.cluster === true;
    const { ensemble, client } = await accessEnsemble(serverOf(flags, variables), flags, variables, {
      warn: output.err,
      opensSession: isCluster,
      login: () => connectOptionsOf(flags, variables),
    });
    const everybody = await ensemble.all();
    const [{ members, findings, gaps }, others] = await Promise.all([
      overviewOf(isCluster ? everybody : ensemble.named),
      readOthers(isCluster ? [] : (ensemble.found?.others ?? []), client),
    ]).finally(() => ensemble.close());
    const all = [...members, ...others];
    const gap = gapOf(ensemble.found, members);
    // A leader that was not read at all proves nothing about the unreachable members.
    const isHidden = ensemble.found?.unlocated.length === 0 && hasHiddenMembers(all);
    const mayServe = (member: MemberStatus): boolean => isHidden && member.role === "unreachable";
    const isDegraded =
      !all.every((each) => isServing(each) || mayServe(each)) ||
      findings.some(({ id }) => id === "voters-missing") ||
      (isHidden && votersInSync(all) !== undefined);
    const isHealthy = members.every(isServing) && !(isCluster && (isDegraded || gap !== undefined));
    const isComplete = gap === undefined && !isHidden;
    const states = all.map((each) => ({
      address: each.address,
      serverId: each.serverId,
      serving: isServing(each),
      ...(mayServe(each) && { mayServe: true }),
    }));
    const json = {
      healthy: isHealthy,
      degraded: isDegraded,
      verdict: verdictOf(findings, gaps.length === 0 && isComplete),
      members,
      findings,
      gaps,
      ensemble: { complete: isComplete, members: states },
    };
    const lines = [
      ...tableOf(members),
      ...members.flatMap(({ address, problem }) => (problem ? `${address}: ${problem}` : [])),
      ...roundTripLines(members),
      ...historyLines(members),
      ...findings.map((finding) => findingLine(finding, members.length === 1)),
      ...findings.flatMap(({ id, advice }) => (id === "ensemble-waits" ? advice : [])),
      // The lines below describe the other members.
      ...gaps
        .filter((each) => !each.endsWith(NAME_ALL) && !each.endsWith(NAME_REACHABLE))
        .map((each) => `Not examined: ${each}`),
      ...(isHidden ? hiddenSummaryOf(all, others, isDegraded) : summaryOf(all, others)),
      ...(gap === undefined ? [] : [gap]),
      ...(findings.length === 0
        ? []
        : [`${commandLine("doctor", flags)} explains each finding, and what to do.`]),
    ];
    printResult(invocation, json, lines.map(printable));
    return isHealthy ? CliExit.ok : CliExit.failed;
  });
}

/** Reads the members that the command line does not name, as cheaply as possible. */
async function readOthers(
  servers: readonly LocatedMember[],
  client: ConnectOptions,
): Promise<MemberStatus[]> {
  const read = async (server: LocatedMember, words: readonly string[]): Promise<MemberStatus> => {
    const member = memberAt({ ...server, adminUrl: undefined }, client, OTHERS_TIMEOUT_MS);
    const reading = await readByFourLetterWords({
      ...member,
      word: async (word) => (words.includes(word) ? member.word(word) : ""),
    });
    return { ...reading, name: member.name, address: member.address, serverId: server.id };
  };
  const others = await Promise.all(servers.map((server) => read(server, ["srvr"])));
  const at = others.findIndex(({ role }) => role === "leader");
  // The leader knows whether an unreachable member follows it.
  if (at >= 0 && others.some(({ role }) => role === "unreachable"))
    others[at] = await read(servers[at]!, ["srvr", "mntr"]);
  return others;
}

/** How many voters the leader has in sync, if it was read and misses some. */
function votersInSync(all: readonly MemberStatus[]): number | undefined {
  const leader = all.find(({ role }) => role === "leader");
  return leader && votersInSyncIfFewer(leader);
}

function overviewOf(members: readonly Member[]): Promise<Overview> {
  return new EnsembleMonitor({ members: async () => members }).examine(
    members.length > 1 ? INTERVAL_MS : PROBE_INTERVAL_MS,
  );
}

function verdictOf(findings: readonly HealthFinding[], isComplete: boolean): string {
  if (findings.length > 0) return findings[0]!.level === "bad" ? "error" : "warning";
  return isComplete ? "healthy" : "incomplete";
}

/** Scripts search the output for the role of the one server that they have named, so a warning must not name a role. */
function findingLine({ id, level, title }: HealthFinding, isProbe: boolean): string {
  const namesRole = (text = ""): boolean => /leader|follower|observer|standalone/i.test(text);
  const isHidden = isProbe && level !== "bad" && namesRole(title) && !namesRole(id);
  return isHidden ? `Warning ${id}.` : `${title}.`;
}

function tableOf(members: readonly MemberStatus[]): string[] {
  const rows = members.map(({ address, serverId, role, safety, zxid, numbers, version }) =>
    [
      address,
      serverId,
      safety?.state ?? role,
      zxid,
      znodeCountOf(numbers),
      numbers.num_alive_connections,
      version?.replace(/,.*/, ""),
    ].map((cell) => printable(String(cell ?? "-"))),
  );
  return formatTable([["SERVER", "ID", "ROLE", "ZXID", "ZNODES", "CONNECTIONS", "VERSION"], ...rows]);
}

/** The lines below the table name no role or address, because scripts select a member's row by those. */
function roundTripLines(members: readonly MemberStatus[]): string[] {
  const line = (from: number | undefined, to: string, ms: number | undefined): string[] =>
    ms === undefined ? [] : [`The round trip from server ${from} to ${to} takes ${roundTripText(ms)}.`];
  const leaderId = members.find(({ role }) => role === "leader")?.serverId;
  return [
    ...members.flatMap(({ serverId, roundTripMs }) => line(leaderId, `server ${serverId}`, roundTripMs)),
    ...members.flatMap(({ serverId, numbers }) => line(serverId, "a quorum", numbers.quorum_round_trip_ms)),
  ];
}

/** Each member keeps its own history, which a full disk or a leader's snapshot shortens. */
function historyLines(members: readonly MemberStatus[]): string[] {
  const idsByTime = new Map<string, number[]>();
  for (const { serverId, numbers } of members) {
    const start = new Date(1000 * (numbers.history_start_time ?? Number.NaN));
    if (Number.isNaN(start.getTime())) continue;
    const time = start.toISOString().replace(".000", "");
    idsByTime.set(time, (idsByTime.get(time) ?? []).concat(serverId ?? []));
  }
  return [...idsByTime].map(([time, ids]) => {
    const servers = ` on ${ids.length === 1 ? "server" : "servers"} ${ids.join(", ")}`;
    return `History reaches back to ${time}${members.length > 1 && ids.length > 0 ? servers : ""}.`;
  });
}

/** It names no role, because scripts search the output for the role of the server that they have named. */
function summaryOf(all: readonly MemberStatus[], others: readonly MemberStatus[]): string[] {
  const serving = all.filter(isServing).length;
  const states = others.map((member) => stateLine(member, "does not answer"));
  if (serving < all.length && all.length > 1)
    return [`The ensemble is degraded: ${serving} of ${all.length} members serve.`, ...states];
  return others.length === 0
    ? []
    : [`All ${all.length} members serve. --cluster shows the details.`, ...states];
}

function hiddenSummaryOf(
  all: readonly MemberStatus[],
  others: readonly MemberStatus[],
  isDegraded: boolean,
): string[] {
  const hidden = all.filter(({ role }) => role === "unreachable").length;
  const state = isDegraded ? "The ensemble is degraded, but a quorum serves" : "A quorum serves";
  return [
    `${state}. ${hidden} of ${all.length} members cannot be reached from here.`,
    ...others.map((member) => stateLine(member, "cannot be reached from here")),
    NAME_REACHABLE,
  ];
}

function stateLine(member: MemberStatus, silence: string): string {
  const state = isServing(member)
    ? "serves"
    : member.problem
      ? `${silence} (${member.problem})`
      : "does not serve";
  return `Server ${member.serverId} at ${member.address} ${state}.`;
}

/** Why the members may not all have been checked. */
function gapOf(found: OtherMembers | undefined, checked: readonly MemberStatus[]): string | undefined {
  const advice = "Name all members with --server.";
  if (found !== undefined)
    return found.unlocated.length === 0
      ? undefined
      : `Not checked: server ${found.unlocated.join(", ")}, whose client address is not known here. ${advice}`;
  const voters = checked.find(({ role }) => role === "leader")?.numbers.quorum_size;
  const isComplete = voters === undefined ? checked.length > 1 : checked.length >= voters;
  return isComplete ? undefined : `The other members, if there are any, are not known. ${advice}`;
}
