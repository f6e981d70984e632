import { counted } from "../../base/text.ts";
import { COUNTER_MAX } from "../../protocol/zxid.ts";
import { hasDigestMismatch, hasLongRequestQueue, STORM_PER_S } from "../health-rules.ts";
import { isApache, releaseOf } from "../server-state.ts";
import type { MemberFacts } from "../types.ts";
import type { Alert, Check } from "./check.ts";
import { LIMIT_CHECKS } from "./limit-checks.ts";
import type { ServerDetails } from "./read-server.ts";
import { IO_THREADS_CHECK } from "./thread-checks.ts";
import { MIB, mebibytes } from "./units.ts";

/** How to replace the data of one member with that of the leader. */
export const RESYNC =
  "Stop this member, and compare it with the others by menagerie recover. Use its --discard only while the others " +
  "serve without this one; see docs/guides/recovery.md.";

const DIGEST_MISMATCH: Alert = { name: "DigestMismatch", expr: "digest_mismatches_count > 0" };

/** Two readings of one server. */
export interface ServerFacts extends ServerDetails {
  readonly before: MemberFacts;
  /** The time between the readings. It is 0 if there is only one so far. */
  readonly seconds: number;
}

/** The checks of one server that is serving. */
export const SERVER_CHECKS: readonly Check<ServerFacts>[] = [
  {
    id: "digest-mismatch",
    level: "error",
    when: "A server has counted a digest mismatch since its start.",
    meaning:
      "Its tree differs from the leader's. If all followers report this, the leader is the one that is wrong.",
    fix: `An Apache follower or observer is healthy if a write does not raise its count. If several members report this, back up each and compare the trees first. For the wrong member: ${RESYNC}`,
    alerts: [DIGEST_MISMATCH],
    find: (server) =>
      hasDigestMismatch(server) &&
      `Its data differs from the leader's. digest_mismatches_count is ${server.numbers.digest_mismatches_count}.`,
  },
  {
    id: "digest-mismatch-past",
    level: "warning",
    when: "An Apache server has counted digest mismatches, but none for the txns between the readings, or its charset can explain them.",
    meaning:
      "A healthy Apache member counts some while it completes a snapshot from its leader. Without UTF-8, it counts every txn of a Menagerie leader if a path is not ASCII.",
    fix: "Nothing is wrong unless a successful write raises the count on a follower or an observer that has its leader's charset. A restart resets it.",
    alerts: [DIGEST_MISMATCH],
    find: ({ hasDigestRecovered = false, hasIncomparableDigests, numbers }) =>
      hasIncomparableDigests
        ? "It cannot verify the leader's digests unless its charset is UTF-8, because a path is not ASCII."
        : hasDigestRecovered &&
          `It has past digest mismatches. digest_mismatches_count stays at ${numbers.digest_mismatches_count}.`,
  },
  {
    id: "critical-thread-failed",
    title: "A server has had an unrecoverable error",
    level: "error",
    when: "A server has counted an unrecoverable error since its start.",
    meaning: "A thread that processes requests has died, most often because of a full disk or heap.",
    fix: 'Search its log for "Severe unrecoverable error", remove the cause, and restart it.',
    alerts: [{ name: "UnrecoverableError", expr: "unrecoverable_error_count > 0" }],
    find: ({ numbers: { unrecoverable_error_count: count = 0 } }) =>
      count > 0 && `unrecoverable_error_count is ${count}.`,
  },
  {
    id: "release-unsupported",
    level: "warning",
    when: "A server runs Apache ZooKeeper before 3.8.",
    meaning: "These releases get no more fixes, not even for security.",
    fix: "Upgrade the members one by one, or see menagerie migrate plan.",
    // Apache exports no version.
    alerts: [],
    find: (server) => isApache(server, "3.8.0") && `It runs ${releaseOf(server)}.`,
  },
  {
    id: "release-acknowledges-early",
    level: "advice",
    when: "A member runs Apache ZooKeeper before 3.9.4.",
    meaning:
      "It may confirm a sync before its log is on the disk, so crashes during an election can lose writes.",
    fix: "Upgrade the members one by one, or see menagerie migrate plan.",
    find: (server) =>
      server.role !== "standalone" && isApache(server, "3.9.4") && `It runs ${releaseOf(server)}.`,
  },
  {
    id: "zxid-near-rollover",
    level: "warning",
    when: "An Apache leader has used over 90 % of the zxids of its epoch.",
    meaning: "When they run out it forces an election, which disconnects all clients.",
    fix: "Restart the leader at a time of your choice.",
    // Apache exports no zxid, so the rule reads that of its Menagerie learners.
    alerts: [
      {
        name: "ZxidNearRollover",
        expr: 'menagerie_last_zxid % 2 ^ 32 > 0.9 * 2 ^ 32 unless on (job) menagerie_info{role=~"leader|standalone"}',
        for: "15m",
      },
    ],
    find: (server) =>
      server.role === "leader" &&
      isApache(server) &&
      BigInt.asUintN(32, BigInt(server.zxid ?? 0)) > 0.9 * COUNTER_MAX &&
      `Its zxid is ${server.zxid}.`,
  },
  {
    id: "heap-too-small",
    level: "warning",
    when: "The paths and data of an Apache server are over a third of its largest heap.",
    meaning:
      "The tree needs much more than that in memory. Garbage collection will cause pauses, and then a crash.",
    fix: "Raise ZK_SERVER_HEAP on all members, or delete data.",
    alerts: [
      {
        name: "HeapTooSmall",
        expr: 'approximate_data_size > on (job, instance) jvm_memory_bytes_max{area="heap"} / 3 unless on (job, instance) menagerie_info',
        for: "15m",
      },
    ],
    find: (server) => {
      const {
        environment,
        numbers: { approximate_data_size: bytes = 0 },
      } = server;
      const heap =
        MIB *
        Number.parseInt(environment.get("jvm.memory.max") ?? environment.get("os.memory.max") ?? "", 10);
      return (
        isApache(server) &&
        bytes > heap / 3 &&
        `It has ${mebibytes(bytes)} of data in a heap of ${mebibytes(heap)}.`
      );
    },
  },
  {
    id: "runs-as-root",
    level: "advice",
    when: "A server runs as root.",
    meaning: "A flaw in the server would expose the whole machine.",
    fix: "Run it as a user of its own, who owns the data directories.",
    find: ({ environment }) => environment.get("user.name") === "root" && "Its user is root.",
  },
  {
    id: "requests-queued",
    level: "warning",
    when: "At least 500 requests, or over half of a lowered_request_limit, are waiting in both readings.",
    meaning: "Requests arrive faster than the server answers them.",
    fix: "Find the busiest clients with menagerie top, and check the disks and the processor_share of the voters.",
    alerts: [
      {
        name: "RequestsPilingUp",
        expr: "outstanding_requests > 500 or outstanding_requests > (lowered_request_limit > 0) / 2",
        for: "2m",
        summary: "{{ $value }} requests are waiting on {{ $labels.instance }}",
      },
    ],
    find: (server) =>
      [server, server.before].every(hasLongRequestQueue) &&
      `${server.numbers.outstanding_requests} requests are waiting.`,
  },
  IO_THREADS_CHECK,
  {
    id: "fsync-slow",
    level: "warning",
    when: "Syncs of the log take over 100 ms on average, or one has exceeded fsync.warningthresholdms in the last minute.",
    meaning: "Every write waits for the disks of a quorum. Longer stalls cause elections.",
    fix: "Give dataLogDir a device of its own, and check the I/O limits of its volume.",
    alerts: [
      {
        name: "SlowDisk",
        expr: 'increase((menagerie_fsync_seconds_count - ignoring (le) menagerie_fsync_seconds_bucket{le="0.5"})[5m:]) > 0',
        summary: "An fsync on {{ $labels.instance }} took more than half a second",
      },
    ],
    find: (server) =>
      slow("fsynctime", 100, "A sync")(server) || (server.slowSync !== undefined && `${server.slowSync}.`),
  },
  {
    id: "clients-limited",
    level: "warning",
    when: "A limit has delayed or rejected requests in the last minute. Slow reads and writes are then not reported.",
    meaning: "These clients wait by design, and their waiting counts in the server's average latency.",
    fix: "Correct the client, or raise its limit. menagerie top shows who is limited.",
    alerts: [{ name: "ClientsLimited", expr: "rate(client_limit_delays[5m]) > 0", for: "15m" }],
    find: limitedClients,
  },
  {
    id: "writes-slow",
    level: "warning",
    when: "Writes take over 500 ms on average.",
    meaning: "Locks and elections of clients are slow, and later reads of the same session wait too.",
    fix: "Check the disks of the voters, and the network between this server and the leader.",
    alerts: [
      {
        name: "WritesSlow",
        expr: "rate(updatelatency_sum[5m]) / rate(updatelatency_count[5m]) > 500 unless rate(client_limit_delays[5m]) > 0",
        for: "10m",
      },
    ],
    find: slow("updatelatency", 500, "A write"),
  },
  {
    id: "reads-slow",
    level: "warning",
    when: "Reads take over 200 ms on average.",
    meaning: "Reads come from memory, so the server lacks CPU, or they wait behind slow writes.",
    fix: "Check CPU limits and swapping. Add observers if there are too many readers.",
    alerts: [
      {
        name: "ReadsSlow",
        expr: "rate(readlatency_sum[5m]) / rate(readlatency_count[5m]) > 200 unless rate(client_limit_delays[5m]) > 0",
        for: "10m",
      },
    ],
    find: slow("readlatency", 200, "A read"),
  },
  {
    id: "pause-longer-than-session",
    level: "warning",
    when: "A server has paused for longer than minSessionTimeout: in the last five minutes, or without samples since its start.",
    meaning: "Such a pause can expire sessions and drop the server from the quorum.",
    fix: "Check its heap, swapping, CPU limits and snapshots of its virtual machine.",
    alerts: [
      {
        name: "Paused",
        expr: 'increase((menagerie_event_loop_lag_seconds_count - ignoring (le) menagerie_event_loop_lag_seconds_bucket{le="0.5"})[5m:]) > 0',
        summary: "{{ $labels.instance }} did not run for more than half a second",
      },
    ],
    find: ({ numbers, pauseMs: ms = numbers.max_jvm_pause_time_ms ?? 0, options: { sessions } }) =>
      sessions.timeoutMinMs > 0 && ms > sessions.timeoutMinMs && `It has paused for ${ms} ms.`,
  },
  ...LIMIT_CHECKS,
  {
    id: "connections-rejected",
    title: "Connections are rejected",
    level: "warning",
    when: "A server rejected connections between the readings.",
    meaning: "Clients run into maxClientCnxns, maxCnxns or the connection throttle.",
    fix: "The server's log names the limit. Correct the client, or raise the limit.",
    alerts: [
      {
        name: "ConnectionsRejected",
        expr: "increase(connection_rejected[5m]) > 0",
        summary: "{{ $labels.instance }} rejects connections",
      },
    ],
    find: rising("connection_rejected"),
  },
  {
    id: "reconnect-storm",
    level: "warning",
    when: "Over 20 clients per second connected and disconnected between the readings.",
    meaning: "Clients reconnect in a loop, or open a session for each operation.",
    fix: "Find them with menagerie top. connection_throttle_tokens protects the server meanwhile.",
    alerts: [
      { name: "ReconnectStorm", expr: `rate(connection_request_count[5m]) > ${STORM_PER_S}`, for: "10m" },
    ],
    find: (server) => {
      // Clients that arrive from a restarted member stay connected.
      const count =
        growth(server, "connection_request_count") - Math.max(0, growth(server, "num_alive_connections"));
      return (
        count > STORM_PER_S * Math.max(1, server.seconds) &&
        `${count} clients reconnected in ${server.seconds} s.`
      );
    },
  },
  {
    id: "sessions-expiring",
    title: "Sessions are expiring",
    level: "warning",
    when: "Over one session per second expired between the readings.",
    meaning: "Clients crash, pause or lose the network, and with that their locks and ephemerals.",
    fix: "Check those clients for pauses, and their session timeouts.",
    alerts: [
      {
        name: "SessionsExpiring",
        expr: "increase(stale_sessions_expired[10m]) >= 10",
        summary: "{{ $labels.instance }} expired 10 or more sessions in 10 minutes",
      },
    ],
    find: rising("stale_sessions_expired", 1),
  },
  {
    id: "logins-failing",
    title: "Logins are failing",
    level: "warning",
    when: "Authentications failed between the readings.",
    meaning: "A client has wrong or expired credentials, or somebody is guessing.",
    fix: "Find its address in the server's log.",
    alerts: [{ name: "LoginsFailing", expr: "delta(auth_failed_count[5m]) > 0", for: "15m" }],
    find: rising("auth_failed_count"),
  },
  {
    id: "clients-of-other-ensemble",
    title: "Clients of another ensemble connect",
    level: "warning",
    when: "Clients asked for another ensemble name between the readings.",
    meaning: "A connect string or a DNS record of another ensemble leads to this server.",
    fix: "Correct that address, or ensembleAuthName.",
    alerts: [{ name: "ClientsOfOtherEnsemble", expr: "rate(ensemble_auth_fail[5m]) > 0", for: "15m" }],
    find: rising("ensemble_auth_fail"),
  },
  {
    id: "handshakes-failing",
    level: "warning",
    when: "TLS handshakes failed between the readings.",
    meaning:
      "A client has a certificate that is expired or not trusted, or speaks no TLS on the secure port.",
    fix: "Find its address and the reason in the server's log.",
    alerts: [
      {
        name: "HandshakesFailing",
        expr: "rate((unsuccessful_handshake - abandoned_handshake)[5m:]) > 0",
        for: "15m",
      },
    ],
    find: (server) => {
      // A client that probes several servers abandons the handshakes that it no longer needs.
      const count = growth(server, "unsuccessful_handshake") - (growth(server, "abandoned_handshake") || 0);
      return count > 0 && `${counted(count, "TLS handshake")} failed in ${server.seconds} s.`;
    },
  },
  {
    id: "requests-shed",
    title: "Requests are rejected because of overload",
    level: "warning",
    when: "A server refused requests because of overload between the readings.",
    meaning: "Clients get THROTTLEDOP or lose their connection.",
    fix: "Find the busiest clients with menagerie top, or raise throttled_op_wait_time or largeRequestMaxBytes.",
    alerts: [
      {
        name: "RequestsShed",
        expr: "rate(throttled_ops[5m]) + rate(large_requests_rejected[5m]) > 0",
        for: "10m",
      },
    ],
    find: (server) => ["throttled_ops", "large_requests_rejected"].map((name) => rising(name)(server)),
  },
  {
    id: "watches-leaking",
    level: "warning",
    when: "A server has over 100,000 watches, and more than two for each znode and connection.",
    meaning: "Clients watch paths that do not exist. Those watches use memory and slow every reconnect.",
    fix: "Make the clients remove watches that they no longer need, or use one recursive watch.",
    alerts: [
      {
        name: "WatchesLeaking",
        expr: "watch_count > clamp_min(2 * znode_count * num_alive_connections, 100000)",
        for: "15m",
      },
    ],
    find: ({
      numbers: { watch_count: watches = 0, znode_count: znodes = 0, num_alive_connections: clients = 0 },
    }) =>
      watches > Math.max(100_000, 2 * znodes * clients) && `It has ${watches} watches for ${znodes} znodes.`,
  },
];

/** By how much a counter grew between the readings. It is NaN if one of them lacks the counter. */
function growth({ numbers, before }: ServerFacts, name: string): number {
  return (numbers[name] ?? Number.NaN) - (before.numbers[name] ?? Number.NaN);
}

/** Without an AdminServer, only a counter shows that a limit is in effect. */
function limitedClients(server: ServerFacts): string[] {
  const named = (server.limited ?? []).map(
    ({ address, identity, rule }) =>
      `${`${address} ${identity}`.trim()} was held back by "${rule}" in the last minute.`,
  );
  const delays = rising("client_limit_delays")(server);
  return named.length > 0 || !delays ? named : [delays];
}

function rising(name: string, perSecondMax = 0): (server: ServerFacts) => string | false {
  return (server) =>
    growth(server, name) > perSecondMax * Math.max(1, server.seconds) &&
    `${name} rose by ${growth(server, name)} in ${server.seconds} s.`;
}

/** Judges the average between the readings. With too few samples there, it judges the average since the start. */
function slow(name: string, limitMs: number, subject: string): (server: ServerFacts) => string | false {
  return (server) => {
    const isBusy = growth(server, `cnt_${name}`) >= 10;
    const isLimited = isBusy
      ? limitedClients(server).length > 0
      : (server.numbers.client_limit_delays ?? 0) > 0;
    // Latencies include the time for which a limit has delayed a request.
    if (isLimited && name.endsWith("latency")) return false;
    const [sum = 0, count = 0] = [`sum_${name}`, `cnt_${name}`].map((key) =>
      isBusy ? growth(server, key) : server.numbers[key],
    );
    return (
      count >= 10 && sum / count > limitMs && `${subject} takes ${Math.round(sum / count)} ms on average.`
    );
  };
}
