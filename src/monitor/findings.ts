import {
  conflictingLeaders,
  hasDigestMismatch,
  hasRequestBacklog,
  isNearlyFull,
  isShortOfDescriptors,
  lacksQuorum,
  notJoined,
  reportedRoleOf,
  standaloneAmong,
  votersInSyncIfFewer,
} from "./health-rules.ts";
import type { EnsembleEvent, HealthFinding, MemberStatus } from "./types.ts";

const LEVELS = ["bad", "warn", "info"];
/** How long an event remains a finding. */
const RECENT_MS = 60_000;
const GIB = 1024 ** 3;

const AFTER_EVENT: Readonly<Record<string, readonly [title: string, advice: string]>> = {
  pause: ["paused recently", "Check its machine for CPU limits, swapping and a heap that is nearly full."],
  slow_disk: ["has a slow disk", "Every write waits for the disk. Put dataLogDir on a device of its own."],
  reconnect_storm: ["had a reconnect storm", "The Sessions page shows where the new connections come from."],
};

/** What is wrong with an ensemble and what to do, worst first. */
export function findingsOf(
  members: readonly MemberStatus[],
  events: readonly EnsembleEvent[],
  now: number,
): HealthFinding[] {
  const recent = events.filter(({ time }) => time > now - RECENT_MS);
  const findings = [
    ...members.flatMap((member) => [...roleFindings(member, members)]),
    ...members.flatMap((member) => [...resourceFindings(member), ...eventFindings(member, recent)]),
  ];
  return [...quorumFindings(members), ...findings, ...marginFindings(members)].sort(
    (a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level),
  );
}

function finding(level: HealthFinding["level"], title: string, advice: string): HealthFinding {
  return { level, title, advice };
}

function* quorumFindings(members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const count = (...roles: string[]): number => members.filter(({ role }) => roles.includes(role)).length;
  if (count("unreachable") === members.length)
    yield {
      ...finding(
        "bad",
        "All servers are unreachable",
        "Check the addresses, and that the servers are running.",
      ),
      status: "Unreachable",
    };
  else if (lacksQuorum(members) && count("unknown") === 0)
    yield {
      ...finding(
        "bad",
        "No quorum",
        "No reachable server has a leader, and writes need a majority of the voters. Start the servers that are down, and check the quorum and election ports between all of them.",
      ),
      status: "No quorum",
    };
  else if (conflictingLeaders(members, ({ role, previousRole }) => previousRole ?? role).length > 0)
    yield finding(
      "bad",
      "Multiple leaders",
      "A leader that is cut off steps down after syncLimit ticks. If this lasts, the servers are not one ensemble: compare their server.N lines.",
    );
  else if (standaloneAmong(members).length > 0)
    yield finding(
      "bad",
      "A standalone server is among the members",
      "It replicates nothing, so clients see different trees. Compare the server.N lines of all servers.",
    );
  else if (count("follower", "observer") === members.length)
    yield finding(
      "info",
      "The leader is not among these servers",
      "List all members when you start the dashboard.",
    );
}

function* marginFindings(members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const leader = members.find(({ role }) => role === "leader");
  const inSync = leader && votersInSyncIfFewer(leader);
  const voters = leader?.numbers.quorum_size;
  if (inSync === undefined || voters === undefined) return;
  const advice =
    (inSync - 1) * 2 <= voters
      ? "One more failure stops the ensemble. Do not restart a server until all are back."
      : "Bring the missing servers back before you restart another.";
  yield finding("warn", `Only ${inSync} of ${voters} voting servers are in sync`, advice);
}

function* roleFindings(member: MemberStatus, members: readonly MemberStatus[]): Iterable<HealthFinding> {
  const { name, role, problem } = member;
  const leader = members.find((other) => other.role === "leader");
  const reportedRole = reportedRoleOf(member, members);
  if (reportedRole !== undefined)
    yield finding(
      "info",
      `No metrics from ${name}`,
      `${reportedRole === "leader" ? "Its followers report it as their leader" : "The leader reports it in sync"}. Check the connection to its AdminServer or client port (${problem}).`,
    );
  else if (role === "unreachable")
    yield finding(
      "warn",
      `${name} is unreachable`,
      `Start it, or check the network connection to it (${problem}).`,
    );
  if (role === "unknown" && problem !== undefined)
    yield finding(
      "warn",
      `${name} does not report its state`,
      `Enable its AdminServer or allow the command: ${problem}.`,
    );
  if (notJoined(members).includes(member))
    yield finding(
      "warn",
      `${name} is cut off from the leader`,
      `It is running but has not joined ${leader?.name ?? "the leader"}. If this lasts, check its log, and the quorum and election ports between them.`,
    );
  if (member.isBehind)
    yield finding(
      "warn",
      `${name} is ${member.lagTxns} transactions behind`,
      "Its clients read stale data. Check its disk and its network to the leader.",
    );
}

function* resourceFindings(member: MemberStatus): Iterable<HealthFinding> {
  const { name, disk, numbers } = member;
  if (hasDigestMismatch(member))
    yield finding(
      "bad",
      `The data of ${name} differs from the leader's`,
      "Its tree digest did not match. Keep a copy of its data directory, then let it synchronise from an empty one.",
    );
  if (disk !== undefined && isNearlyFull(disk.freeBytes, disk.totalBytes))
    yield finding(
      disk.freeBytes < GIB / 4 ? "bad" : "warn",
      `The disk of ${name} is nearly full`,
      "A server stops when it cannot write its log. Run menagerie purge, and set autopurge.purgeInterval.",
    );
  const { open_file_descriptor_count: open = 0, max_file_descriptor_count: limit = 0 } = numbers;
  if (isShortOfDescriptors(member))
    yield finding(
      "warn",
      `${name} uses ${open} of ${limit} file descriptors`,
      "Raise its limit (ulimit -n), or find the client that leaks connections on the Sessions page.",
    );
  if (hasRequestBacklog(member))
    yield finding(
      "warn",
      `${name} has ${numbers.outstanding_requests} queued requests`,
      "Requests arrive faster than it can process them. Check fsync on the Metrics page, and the clients on the Traffic page.",
    );
}

function* eventFindings({ name }: MemberStatus, recent: readonly EnsembleEvent[]): Iterable<HealthFinding> {
  for (const [kind, [title, advice]] of Object.entries(AFTER_EVENT)) {
    if (recent.some((event) => event.member === name && event.kind === kind && event.level === "warn"))
      yield finding("warn", `${name} ${title}`, advice);
  }
}
