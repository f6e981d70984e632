import { isNearlyFull } from "../../../admin/insights.ts";
import { WARNING_FULLNESS } from "../../../core/memory/memory-guard.ts";
import { condition } from "../../../monitor/conditions.ts";
import {
  hasDigestMismatch,
  hasRequestBacklog,
  isShortOfDescriptors,
  STORM_PER_S,
} from "../../../monitor/health-rules.ts";
import { isApache, releaseOf, type ServerReport } from "../../../monitor/server-state.ts";
import { COUNTER_MAX } from "../../../protocol/zxid.ts";
import type { Check } from "../check.ts";
import { MIB, mebibytes } from "../units.ts";
import type { ServerDetails } from "./read-server.ts";

/** Two readings of one server. */
export interface ServerFacts extends ServerDetails {
  readonly before: ServerReport;
  /** The time between the readings. */
  readonly seconds: number;
}

/** The checks of one server that is serving. */
export const SERVER_CHECKS: readonly Check<ServerFacts>[] = [
  {
    ...condition("digest-mismatch"),
    level: "error",
    when: "A server has counted a digest mismatch since its start.",
    find: (server) =>
      hasDigestMismatch(server) && `digest_mismatches_count is ${server.numbers.digest_mismatches_count}.`,
  },
  {
    ...condition("digest-mismatch-past"),
    level: "warning",
    when: "An Apache server has counted digest mismatches, but none for the txns between the readings.",
    find: ({ hasDigestRecovered = false, numbers }) =>
      hasDigestRecovered && `digest_mismatches_count stays at ${numbers.digest_mismatches_count}.`,
  },
  {
    id: "critical-thread-failed",
    level: "error",
    when: "A server has counted an unrecoverable error since its start.",
    meaning: "A thread that processes requests has died, most often because of a full disk or heap.",
    fix: 'Search its log for "Severe unrecoverable error", remove the cause, and restart it.',
    find: ({ numbers: { unrecoverable_error_count: count = 0 } }) =>
      count > 0 && `unrecoverable_error_count is ${count}.`,
  },
  {
    id: "release-unsupported",
    level: "warning",
    when: "A server runs Apache ZooKeeper before 3.8.",
    meaning: "These releases get no more fixes, not even for security.",
    fix: "Upgrade the members one by one, or see menagerie migrate plan.",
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
    find: (server) =>
      server.role === "leader" &&
      isApache(server) &&
      BigInt.asUintN(32, BigInt(server.zxid ?? 0)) > 0.9 * COUNTER_MAX &&
      `Its zxid is ${server.zxid}.`,
  },
  {
    ...condition("server-disk-nearly-full"),
    level: "warning",
    when: "Menagerie's AdminServer reports less than 20 % and less than 10 GiB of free space.",
    find: ({ disk }) =>
      disk !== undefined &&
      isNearlyFull(disk.freeBytes, disk.totalBytes) &&
      `Its disk has ${mebibytes(disk.freeBytes)} free.`,
  },
  {
    ...condition("descriptors-nearly-used"),
    level: "warning",
    when: "A server uses over 85 % of its file descriptors.",
    find: (server) =>
      isShortOfDescriptors(server) &&
      `It uses ${server.numbers.open_file_descriptor_count} of ${server.numbers.max_file_descriptor_count} descriptors.`,
  },
  {
    id: "tree-memory-low",
    level: "warning",
    when: "The tree of a Menagerie server takes over 80 % of its memory limit.",
    meaning: "At the limit, writes that grow the tree fail with APIERROR, except for small ephemerals.",
    fix: "Delete znodes, or give all members more memory and raise treeMemoryLimit if it is set.",
    find: ({ numbers: { tree_memory_bytes: bytes = 0, tree_memory_limit_bytes: limit = 0 } }) =>
      limit > 0 &&
      bytes > WARNING_FULLNESS * limit &&
      `Its tree takes ${mebibytes(bytes)} of ${mebibytes(limit)}.`,
  },
  {
    id: "heap-too-small",
    level: "warning",
    when: "The paths and data of an Apache server are over a third of its largest heap.",
    meaning:
      "The tree needs much more than that in memory. Garbage collection will cause pauses, and then a crash.",
    fix: "Raise ZK_SERVER_HEAP on all members, or delete data.",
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
    ...condition("requests-queued"),
    level: "warning",
    when: "At least 500 requests are waiting in both readings.",
    find: (server) =>
      [server, server.before].every(hasRequestBacklog) &&
      `${server.numbers.outstanding_requests} requests are waiting.`,
  },
  {
    ...condition("fsync-slow"),
    level: "warning",
    when: "Syncs of the log take over 100 ms on average.",
    find: slow("fsynctime", 100, "A sync"),
  },
  {
    id: "clients-limited",
    level: "warning",
    when: "A limit has delayed or rejected requests in the last minute. Slow reads and writes are then not reported.",
    meaning: "These clients wait by design, and their waiting counts in the server's average latency.",
    fix: "Correct the client, or raise its limit. menagerie top shows who is limited.",
    find: limitedClients,
  },
  {
    id: "writes-slow",
    level: "warning",
    when: "Writes take over 500 ms on average.",
    meaning: "Locks and elections of clients are slow, and later reads of the same session wait too.",
    fix: "Check the disks of the voters, and the network between this server and the leader.",
    find: slow("updatelatency", 500, "A write"),
  },
  {
    id: "reads-slow",
    level: "warning",
    when: "Reads take over 200 ms on average.",
    meaning: "Reads come from memory, so the server lacks CPU, or they wait behind slow writes.",
    fix: "Check CPU limits and swapping. Add observers if there are too many readers.",
    find: slow("readlatency", 200, "A read"),
  },
  {
    ...condition("pause-longer-than-session"),
    level: "warning",
    when: "Since its start, a server with jvm.pause.monitor has paused for longer than minSessionTimeout.",
    find: ({ numbers: { max_jvm_pause_time_ms: ms = 0 }, options: { sessions } }) =>
      sessions.timeoutMinMs > 0 && ms > sessions.timeoutMinMs && `It has paused for ${ms} ms.`,
  },
  {
    id: "init-limit-nearly-used",
    level: "warning",
    when: "A sync with the leader, or an average snapshot, has taken over 70 % of initLimit.",
    meaning: "With a little more data, a member that needs a snapshot can never join again.",
    fix: "Raise initLimit on all members.",
    find: ({ numbers, options }) => {
      const limitMs = options.ensemble.initLimitTicks * options.sessions.tickTimeMs;
      const ms = Math.max(numbers.max_follower_sync_time ?? 0, numbers.avg_snapshottime ?? 0);
      return (
        limitMs > 0 &&
        ms > 0.7 * limitMs &&
        `It needed ${Math.round(ms)} ms, and initLimit amounts to ${limitMs} ms.`
      );
    },
  },
  {
    id: "host-near-connection-limit",
    level: "warning",
    when: "One client address uses over 80 % of maxClientCnxns.",
    meaning: "Its further connections will be closed without an explanation.",
    fix: "Look for a client that does not close its sessions. For a proxy or NAT, raise maxClientCnxns.",
    find: ({ connections = [], settings }) => {
      const limit = Number(settings.get("maxClientCnxns")?.value ?? 0);
      const counts = new Map<string, number>();
      for (const { remote_socket_address: address } of connections) {
        const host = address.replace(/:\d+$/, "");
        counts.set(host, (counts.get(host) ?? 0) + 1);
      }
      return (
        limit > 0 &&
        [...counts].map(
          ([host, count]) => count > 0.8 * limit && `${host} has ${count} of ${limit} connections.`,
        )
      );
    },
  },
  {
    id: "connections-rejected",
    level: "warning",
    when: "A server rejected connections between the readings.",
    meaning: "Clients run into maxClientCnxns, maxCnxns or the connection throttle.",
    fix: "The server's log names the limit. Correct the client, or raise the limit.",
    find: rising("connection_rejected"),
  },
  {
    ...condition("reconnect-storm"),
    level: "warning",
    when: "Over 20 clients per second connected between the readings.",
    find: rising("connection_request_count", STORM_PER_S),
  },
  {
    id: "sessions-expiring",
    level: "warning",
    when: "Over one session per second expired between the readings.",
    meaning: "Clients crash, pause or lose the network, and with that their locks and ephemerals.",
    fix: "Check those clients for pauses, and their session timeouts.",
    find: rising("stale_sessions_expired", 1),
  },
  {
    id: "logins-failing",
    level: "warning",
    when: "Authentications failed between the readings.",
    meaning: "A client has wrong or expired credentials, or somebody is guessing.",
    fix: "Find its address in the server's log.",
    find: rising("auth_failed_count"),
  },
  {
    id: "clients-of-other-ensemble",
    level: "warning",
    when: "Clients asked for another ensemble name between the readings.",
    meaning: "A connect string or a DNS record of another ensemble leads to this server.",
    fix: "Correct that address, or ensembleAuthName.",
    find: rising("ensemble_auth_fail"),
  },
  {
    id: "handshakes-failing",
    level: "warning",
    when: "TLS handshakes failed between the readings.",
    meaning:
      "A client has a certificate that is expired or not trusted, or speaks no TLS on the secure port.",
    fix: "Find its address and the reason in the server's log.",
    find: rising("unsuccessful_handshake"),
  },
  {
    id: "requests-shed",
    level: "warning",
    when: "A server refused requests because of overload between the readings.",
    meaning: "Clients get THROTTLEDOP or lose their connection.",
    fix: "Find the busiest clients with menagerie top, or raise throttled_op_wait_time or largeRequestMaxBytes.",
    find: (server) => ["throttled_ops", "large_requests_rejected"].map((name) => rising(name)(server)),
  },
  {
    id: "response-near-limit",
    level: "warning",
    when: "A server has sent a response above 80 % of jute.maxbuffer, or of its default without --admin.",
    meaning: "A Java client drops its connection when a response exceeds its own limit.",
    fix: "Run the doctor on the server's zoo.cfg to find the large znode or list of children.",
    find: ({ numbers: { max_client_response_size: bytes = 0 }, options }) =>
      bytes > 0.8 * options.requests.juteMaxBufferBytes && `Its largest response had ${bytes} bytes.`,
  },
  {
    id: "watches-leaking",
    level: "warning",
    when: "A server has over 100,000 watches, and more than two for each znode and connection.",
    meaning: "Clients watch paths that do not exist. Those watches use memory and slow every reconnect.",
    fix: "Make the clients remove watches that they no longer need, or use one recursive watch.",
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
    ({ address, identity, rule }) => `${`${address} ${identity}`.trim()} is held back by "${rule}".`,
  );
  const counted = rising("client_limit_delays")(server);
  return named.length > 0 || !counted ? named : [counted];
}

function rising(name: string, perSecondMax = 0): (server: ServerFacts) => string | false {
  return (server) =>
    growth(server, name) > perSecondMax * server.seconds &&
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
