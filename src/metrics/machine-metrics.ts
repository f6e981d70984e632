import type { Summary } from "../base/summary.ts";
import type { CounterName } from "./counter-table.ts";
import type { QuorumGaugeName } from "./gauge-table.ts";
import type { Series } from "./metric-family.ts";
import type { GaugeSource, MetricsRegistry } from "./metrics-registry.ts";
import type { SummaryName } from "./summary-table.ts";

/** Counters and summaries that the core keeps under their metric names. */
interface NamedStats {
  readonly counters: Readonly<Partial<Record<CounterName, number>>>;
  readonly summaries: Readonly<Partial<Record<SummaryName, Summary>>>;
}

/** The part of the core's `ServerStats` that becomes metrics. */
export interface MachineStats extends NamedStats {
  readonly writePerNamespace: { entries(): Series<Summary> };
  readonly readPerNamespace: { entries(): Series<Summary> };
  readonly quotaExceededPerNamespace: ReadonlyMap<string, number>;
}

/** Binds everything in `stats`. Throws if one of its names is not in the metric tables. */
export function bindMachineStats(registry: MetricsRegistry, stats: MachineStats): void {
  bindNamedStats(registry, stats);
  // A committed write is applied and acknowledged in the same step, so these two times are equal.
  if (stats.summaries.updatelatency !== undefined)
    registry.bindSummary("write_commitproc_time_ms", stats.summaries.updatelatency);
  registry.bindSummarySet("write_per_namespace", () => stats.writePerNamespace.entries());
  registry.bindSummarySet("read_per_namespace", () => stats.readPerNamespace.entries());
  registry.bindCounterSet("quota_exceeded_error_per_namespace", () => stats.quotaExceededPerNamespace);
}

/** Binds each counter and summary under its own name. */
function bindNamedStats(registry: MetricsRegistry, { counters, summaries }: NamedStats): void {
  for (const name of Object.keys(counters) as CounterName[])
    registry.bindCounter(name, () => counters[name] ?? 0);
  for (const [name, summary] of Object.entries(summaries)) registry.bindSummary(name as SummaryName, summary);
}

/** The part of the core's `PeerStats` that becomes metrics. */
export interface PeerNumbers extends NamedStats {
  ackLatencies(): Series<Summary>;
}

/** Binds the metrics of an ensemble member. A gauge returns null while the member's role does not have it. */
export function bindPeerStats(
  registry: MetricsRegistry,
  numbers: PeerNumbers,
  gauges: Readonly<Record<QuorumGaugeName, GaugeSource>>,
): void {
  bindNamedStats(registry, numbers);
  registry.bindSummarySet("ack_latency", () => numbers.ackLatencies());
  registry.registerGauges(gauges);
}
