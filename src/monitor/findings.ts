import { isNearlyFull } from "../admin/insights.ts";
import { safetyDetail, safetyTitle } from "../admin/safety-report.ts";
import { CONDITIONS, type ConditionId } from "./conditions.ts";
import {
  conflictingLeaders,
  hasDigestMismatch,
  hasDoubtfulTxns,
  hasRequestBacklog,
  isShortOfDescriptors,
  lacksQuorum,
  notJoined,
  reportedRoleOf,
  safetyStates,
  standaloneAmong,
  votersInSyncIfFewer,
} from "./health-rules.ts";
import type { EnsembleEvent, HealthFinding, MemberStatus } from "./types.ts";

type Level = HealthFinding["level"];

const LEVELS: readonly Level[] = ["bad", "warn", "info"];
/** How long an event remains a finding. */
const RECENT_MS = 60_000;
const GIB = 1024 ** 3;

const AFTER_EVENT: Readonly<Record<string, readonly [id: ConditionId, title: string]>> = {
  pause: ["pause-longer-than-session", "paused recently"],
  slow_disk: ["fsync-slow", "has a slow disk"],
  reconnect_storm: ["reconnect-storm", "had a reconnect storm"],
};

/** What is wrong with an ensemble and what to do, worst first. */
export function findingsOf(
  members: readonly MemberStatus[],
  events: readonly EnsembleEvent[],
  now: number,
): HealthFinding[] {
  const recent = events.filter(({ time }) => time > now - RECENT_MS);
  return [
    ...safetyFindings(members),
    ...quorumFindings(members),
    ...members.flatMap((member) => [...roleFindings(member, members)]),
    ...members.flatMap((member) => [...resourceFindings(member), ...eventFindings(member, recent)]),
    ...marginFindings(members),
  ].sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
}

/** @param evidence a sentence about this case, which replaces the condition's general meaning */
function finding(id: ConditionId, level: Level, title: string, evidence?: string): HealthFinding {
  const { meaning, fix } = CONDITIONS[id];
  return { id, level, title, advice: `${evidence ?? meaning} ${fix}` };
}

/** A remark about what the tool can see, which is no condition of the servers. */
function note(title: string, advice: string): HealthFinding {
  return { level: "info", title, advice };
}

function* safetyFindings(members: readonly MemberStatus[]): Iterable<HealthFinding> {
  for (const safety of safetyStates(members, "halted"))
    yield {
      ...finding("ensemble-halted", "bad", safetyTitle(safety), safetyDetail(safety)),
      status: "Halted",
    };
  for (const safety of safetyStates(members, "staying-out"))
    yield finding("server-stays-out", "bad", safetyTitle(safety), safetyDetail(safety));
  for (const { name } of members.filter(hasDoubtfulTxns))
    yield finding("doubtful-txns", "bad", `${name} has set aside txns that may have been acknowledged`);
}

function* quorumFindings(members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const count = (...roles: string[]): number => members.filter(({ role }) => roles.includes(role)).length;
  if (count("unreachable") === members.length)
    yield {
      ...finding(
        "server-unreachable",
        "bad",
        members.length === 1 ? "The server is unreachable" : "All servers are unreachable",
      ),
      status: "Unreachable",
    };
  else if (lacksQuorum(members) && count("unknown") === 0)
    yield { ...finding("no-quorum", "bad", "No quorum"), status: "No quorum" };
  else if (conflictingLeaders(members, ({ role, previousRole }) => previousRole ?? role).length > 0)
    yield finding("several-leaders", "bad", "Multiple leaders");
  else if (standaloneAmong(members).length > 0)
    yield finding("standalone-among-members", "bad", "A standalone server is among the members");
  else if (count("follower", "observer") === members.length)
    yield note("The leader is not among these servers", "List all members when you start the dashboard.");
}

function* marginFindings(members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const leader = members.find(({ role }) => role === "leader");
  const inSync = leader && votersInSyncIfFewer(leader);
  const voters = leader?.numbers.quorum_size;
  if (inSync === undefined || voters === undefined) return;
  const evidence = (inSync - 1) * 2 <= voters ? "One more failure stops the ensemble." : undefined;
  yield finding("voters-missing", "warn", `Only ${inSync} of ${voters} voting servers are in sync`, evidence);
}

function* roleFindings(member: MemberStatus, members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const { name, role, problem } = member;
  const reportedRole = reportedRoleOf(member, members);
  const witness =
    reportedRole === "leader" ? "Its followers report it as their leader" : "The leader reports it in sync";
  if (reportedRole !== undefined)
    yield note(
      `No metrics from ${name}`,
      `${witness}. Check the connection to its AdminServer or client port (${problem}).`,
    );
  else if (role === "unreachable")
    yield finding("server-unreachable", "warn", `${name} is unreachable`, `It does not answer (${problem}).`);
  if (role === "unknown" && problem !== undefined)
    yield {
      ...note(
        `${name} does not report its state`,
        `Enable its AdminServer or allow the command: ${problem}.`,
      ),
      level: "warn",
    };
  if (notJoined(members).includes(member))
    yield finding("server-not-joined", "warn", `${name} is cut off from the leader`);
  if (member.isBehind)
    yield finding("server-behind", "warn", `${name} is ${member.lagTxns} transactions behind`);
}

function* resourceFindings(member: MemberStatus): Iterable<HealthFinding> {
  const { name, disk, numbers } = member;
  if (hasDigestMismatch(member))
    yield finding("digest-mismatch", "bad", `The data of ${name} differs from the leader's`);
  if (member.hasDigestRecovered)
    yield finding("digest-mismatch-past", "info", `${name} has past digest mismatches`);
  if (disk !== undefined && isNearlyFull(disk.freeBytes, disk.totalBytes))
    yield finding(
      "server-disk-nearly-full",
      disk.freeBytes < GIB / 4 ? "bad" : "warn",
      `The disk of ${name} is nearly full`,
    );
  const { open_file_descriptor_count: open = 0, max_file_descriptor_count: limit = 0 } = numbers;
  if (isShortOfDescriptors(member))
    yield finding("descriptors-nearly-used", "warn", `${name} uses ${open} of ${limit} file descriptors`);
  if (hasRequestBacklog(member))
    yield finding("requests-queued", "warn", `${name} has ${numbers.outstanding_requests} queued requests`);
}

function* eventFindings({ name }: MemberStatus, recent: readonly EnsembleEvent[]): Iterable<HealthFinding> {
  for (const [kind, [id, title]] of Object.entries(AFTER_EVENT)) {
    if (recent.some((event) => event.member === name && event.kind === kind && event.level === "warn"))
      yield finding(id, "warn", `${name} ${title}`);
  }
}
