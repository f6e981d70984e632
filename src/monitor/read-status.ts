import { fieldsInSrvr, safetyIn } from "../admin/safety-report.ts";
import {
  FourLetterWordRejectedError,
  hexOf,
  ignoreFailure,
  isNotServing,
  NotServingError,
  pairsOf,
  queryCommand,
  queryFourLetterWord,
} from "./commands.ts";
import { type Member, NoEndpointError } from "./member.ts";
import type { MemberRole, MemberStatus } from "./types.ts";

/** What a member reports about itself, with all values of `mntr`. */
export type Reading = Omit<MemberStatus, "name" | "address">;

interface ServerStats {
  readonly server_state: string;
  readonly last_processed_zxid: number;
  readonly data_dir_size: number;
  readonly log_dir_size: number;
}

/** The values of `mntr` that the dashboard uses. A server has about a thousand. */
const USED = new RegExp(
  "^(znode_count|watch_count|ephemerals_count|approximate_data_size|num_alive_connections|outstanding_requests|" +
    "avg_latency|uptime|synced_followers|quorum_size|digest_mismatches_count|(open|max)_file_descriptor_count|" +
    "rule_count|set_aside_doubtful|data_damaged|connection_request_count|p99_propagation_latency|(cnt|p50|p95|p99)_(read|update)latency|" +
    "(\\d+|quorum)_round_trip_ms|" +
    "backup_last_success_time|history_start_time|\\w+_expiry_time|(cnt|sum|avg|max)_(fsynctime|snapshottime|jvm_pause_time_ms))$",
);

const SERVING_ROLES: readonly MemberRole[] = ["leader", "follower", "observer", "standalone", "read-only"];

/** Reads a member through its AdminServer. Rejects if that cannot be queried. */
export async function readByCommands(member: Member): Promise<Reading> {
  const [monitor, stats, leader, config] = await Promise.all([
    queryCommand<Record<string, unknown>>(member, "monitor"),
    queryCommand<{ server_stats: ServerStats }>(member, "server_stats").catch(unlessNotServing),
    queryCommand<{ leader_id: number }>(member, "leader").catch(ignoreFailure),
    queryCommand<{ server_id: number }>(member, "configuration").catch(ignoreFailure),
  ]);
  const version = typeof monitor.version === "string" ? monitor.version : undefined;
  const numbers = numbersOf(Object.entries(monitor));
  const safety = safetyIn(monitor);
  if (stats === undefined) {
    // A server without a leader may report an empty tree, which would look like a loss of data.
    const known = Object.entries(numbers).filter(
      ([name]) => !/^(znode_count|ephemerals_count|approximate_data_size)$/.test(name),
    );
    return { role: "looking", version, numbers: Object.fromEntries(known), safety };
  }
  const { server_state, last_processed_zxid, data_dir_size, log_dir_size } = stats.server_stats;
  return {
    role: roleOf(server_state),
    version,
    numbers,
    safety,
    serverId: config?.server_id,
    leaderId: leader?.leader_id,
    ...(await readCharset(member, version, numbers)),
    zxid: hexOf(last_processed_zxid),
    dataBytes: totalBytes(data_dir_size, log_dir_size),
  };
}

async function readCharset(
  member: Member,
  version: string | undefined,
  numbers: Reading["numbers"],
): Promise<Pick<Reading, "charset">> {
  if (!numbers.digest_mismatches_count || version?.includes("menagerie")) return {};
  const properties = await queryCommand<Record<string, string>>(member, "system_properties").catch(
    ignoreFailure,
  );
  return { charset: properties?.["file.encoding"] };
}

/** The number of znodes. The servers report one more, because Apache counts the root twice. */
export function znodeCountOf(numbers: Readonly<Record<string, number>> | undefined): number | undefined {
  return numbers?.znode_count === undefined ? undefined : numbers.znode_count - 1;
}

/** Reads a member through four-letter words. `srvr` is enough, which is the only word that servers allow by default. */
export async function readByFourLetterWords(member: Member): Promise<Reading> {
  const text = await queryFourLetterWord(member, "srvr").catch((error: Error) => error);
  if (typeof text !== "string") {
    const { message, code } = text as NodeJS.ErrnoException;
    return {
      role: text instanceof FourLetterWordRejectedError ? "unknown" : "unreachable",
      problem: message || String(code),
      ...(code === "ETIMEDOUT" && { hasTimedOut: true }),
      ...(text instanceof NoEndpointError && { isUnqueried: true }),
      numbers: {},
    };
  }
  const fields = fieldsInSrvr(text);
  const safety = safetyIn(fields);
  if (isNotServing(text)) return { role: "looking", numbers: numbersOf(Object.entries(fields)), safety };
  const srvr = pairsOf(text, ": ");
  if (!srvr.has("Mode")) return { role: "unreachable", problem: foreignResponse(text), numbers: {} };
  const [mntr = "", confText = ""] = await Promise.all(
    ["mntr", "conf"].map((word) => queryFourLetterWord(member, word).catch(ignoreFailure)),
  );
  const conf = pairsOf(confText, "=");
  return {
    role: roleOf(srvr.get("Mode")),
    version: srvr.get("Zookeeper version"),
    zxid: /^0x[0-9a-f]+$/.exec(srvr.get("Zxid") ?? "")?.[0],
    serverId: conf.has("serverId") ? Number(conf.get("serverId")) : undefined,
    dataBytes: totalBytes(Number(conf.get("dataDirSize")), Number(conf.get("dataLogSize"))),
    safety,
    numbers: numbersOf([
      ...Object.entries(fields),
      ["znode_count", srvr.get("Node count")],
      ["num_alive_connections", srvr.get("Connections")],
      ["outstanding_requests", srvr.get("Outstanding")],
      ["avg_latency", srvr.get("Latency min/avg/max")?.split("/")[1]],
      ...pairsOf(mntr.replace(/^zk_/gm, ""), "\t"),
    ]),
  };
}

/** A TLS port replies to plain text with an alert record. */
function foreignResponse(text: string): string {
  return text.startsWith("\x15\x03")
    ? "the port accepts only TLS; load admin.env, or use --ca, --cert and --key"
    : "the response is not from ZooKeeper";
}

function unlessNotServing(error: Error): undefined {
  if (!(error instanceof NotServingError)) throw error;
  return undefined;
}

function roleOf(state: string | undefined): MemberRole {
  return SERVING_ROLES.find((role) => role === state) ?? "looking";
}

/** Servers report the same size twice when snapshots and logs share a directory. */
function totalBytes(dataBytes: number, logBytes: number): number | undefined {
  if (!Number.isFinite(dataBytes + logBytes)) return undefined;
  return dataBytes === logBytes ? dataBytes : dataBytes + logBytes;
}

function numbersOf(entries: readonly (readonly [string, unknown])[]): Record<string, number> {
  const numeric = entries.filter(([, value]) => Number.isFinite(Number(value)));
  return Object.fromEntries(numeric.map(([name, value]) => [name, Number(value)]));
}

/** The values that a status shows. */
export function shownNumbers(numbers: Reading["numbers"]): Reading["numbers"] {
  return Object.fromEntries(Object.entries(numbers).filter(([name]) => USED.test(name)));
}
