/** Derives events and samples from two readings, for servers that record neither themselves. */
import { STORM_PER_S } from "./health-rules.ts";
import { znodeCountOf } from "./read-status.ts";
import type { EnsembleEvent, MemberStatus, Sample } from "./types.ts";

/** A status and when it was read. */
export interface StatusReading {
  readonly time: number;
  readonly status: MemberStatus;
}

type ObservedEvent = Pick<EnsembleEvent, "kind" | "level" | "text" | "role">;

/** By how much a counter grew; null if it is not known or was reset. */
function growth(before: StatusReading, now: StatusReading, name: string): number | null {
  const difference = (now.status.numbers[name] ?? Number.NaN) - (before.status.numbers[name] ?? Number.NaN);
  return difference >= 0 ? difference : null;
}

/** The event that a server stopped responding, or responds again. No server can record this about itself. */
export function* reachabilityEvents(before: StatusReading, now: StatusReading): Iterable<ObservedEvent> {
  const [wasAway, isAway] = [before, now].map(({ status }) => status.role === "unreachable");
  if (isAway && !wasAway)
    yield {
      kind: "unreachable",
      level: "warn",
      text: `Became unreachable. Its last role was ${before.status.role}.`,
    };
  if (wasAway && !isAway) yield { kind: "reachable", level: "info", text: "Reachable again." };
}

/**
 * Elections, snapshots, pauses and reconnect storms, as far as roles and counters reveal them.
 * @param lastSeen the status in the server's last response, which precedes `before` if that found it unreachable
 */
export function* inferredEvents(
  before: StatusReading,
  now: StatusReading,
  lastSeen: MemberStatus = before.status,
): Iterable<ObservedEvent> {
  const { role, epoch } = now.status;
  const isNew = role !== before.status.role;
  if (role === "unreachable" || role === "unknown") return;
  // Only Apache's leaders change their zxid at the election. Ours do so with the first write.
  const reportsEpoch = now.status.version?.includes("menagerie") !== true;
  if (role === "leader" && (lastSeen.role !== role || ((isNew || reportsEpoch) && epoch !== lastSeen.epoch)))
    yield {
      kind: "election",
      level: "warn",
      role,
      text: `Elected leader${reportsEpoch ? ` of epoch ${epoch}` : ""}.`,
    };
  else if (isNew && role === "looking")
    yield { kind: "election", level: "warn", text: "Looking for a leader, and not serving clients." };
  else if (isNew) yield { kind: "role", level: "info", text: `Now serves as ${role}.` };

  const grown = (name: string): number => growth(before, now, name) ?? 0;
  if (grown("cnt_snapshottime") > 0)
    yield { kind: "snapshot", level: "info", text: `Wrote a snapshot in ${grown("sum_snapshottime")} ms.` };
  if (grown("sum_jvm_pause_time_ms") >= 1000)
    yield { kind: "pause", level: "warn", text: `Paused for ${grown("sum_jvm_pause_time_ms")} ms.` };
  const seconds = Math.ceil((now.time - before.time) / 1000);
  const handshakes = grown("connection_request_count");
  if (handshakes >= STORM_PER_S * Math.max(seconds, 2))
    yield {
      kind: "reconnect_storm",
      level: "warn",
      text: `${handshakes} clients connected within ${seconds} s.`,
    };
}

/** The load between two readings. Apache's percentiles cover the time since its start, not only this interval. */
export function sampleBetween(before: StatusReading, now: StatusReading): Sample {
  const seconds = (now.time - before.time) / 1000;
  const value = (name: string): number | null => now.status.numbers[name] ?? null;
  const per = (name: string, divisor: number | null): number | null => {
    const grown = growth(before, now, name);
    return grown === null || !divisor ? null : grown / divisor;
  };
  return {
    time: now.time,
    reads_per_s: per("cnt_readlatency", seconds),
    writes_per_s: per("cnt_updatelatency", seconds),
    read_p50_ms: value("p50_readlatency"),
    read_p95_ms: value("p95_readlatency"),
    read_p99_ms: value("p99_readlatency"),
    write_p50_ms: value("p50_updatelatency"),
    write_p95_ms: value("p95_updatelatency"),
    write_p99_ms: value("p99_updatelatency"),
    fsync_avg_ms: per("sum_fsynctime", growth(before, now, "cnt_fsynctime")),
    lag_p99_ms: value("p99_propagation_latency"),
    // Apache reports zero pauses when its pause monitor is off, so zero is only trusted after a first pause.
    pause_max_ms: value("cnt_jvm_pause_time_ms") ? growth(before, now, "sum_jvm_pause_time_ms") : null,
    connections: value("num_alive_connections"),
    outstanding_requests: value("outstanding_requests"),
    znodes: znodeCountOf(now.status.numbers) ?? null,
    data_bytes: value("approximate_data_size"),
    watches: value("watch_count"),
  };
}
