import { Summary } from "../base/summary.ts";
import { MetricCounter, ResettableCounters } from "./counter.ts";
import { COUNTER_SETS, COUNTERS, type CounterName } from "./counter-table.ts";
import {
  GAUGE_SETS,
  GAUGES,
  type GaugeName,
  type GaugeSetName,
  QUOTA_GAUGE_SETS,
  SERVER_GAUGES,
} from "./gauge-table.ts";
import type { MetricFamily, Series } from "./metric-family.ts";
import type { GaugeRow, MetricRow } from "./metric-row.ts";
import { type MetricValue, monitorValues } from "./monitor-values.ts";
import {
  PERCENTILE_SUMMARIES,
  PERCENTILE_SUMMARY_SETS,
  SUMMARIES,
  SUMMARY_SETS,
  type SummaryName,
  type SummarySetName,
} from "./summary-table.ts";

const COUNTER_ROWS = { ...COUNTERS, ...COUNTER_SETS };
const SINGLE_SUMMARY_ROWS = { ...SUMMARIES, ...PERCENTILE_SUMMARIES };
const SUMMARY_ROWS = { ...SINGLE_SUMMARY_ROWS, ...SUMMARY_SETS, ...PERCENTILE_SUMMARY_SETS };

/** Reads a gauge. It returns null while the gauge has no value, and then nothing is printed. */
export type GaugeSource = () => number | null;
/** Reads a gauge that has one value per key. */
export type GaugeSetSource = () => Iterable<readonly [key: string, value: number]>;

/**
 * All metrics of one server. The host obtains a counter or summary once and then adds to it directly. The core keeps
 * its own numbers; they are bound here and read on demand. A metric that nothing updates is printed as zero.
 */
export class MetricsRegistry {
  readonly #gauges = new Map<string, GaugeSource>();
  readonly #gaugeSets = new Map<GaugeSetName, GaugeSetSource>();
  readonly #counters = new Map<string, ResettableCounters>();
  readonly #summaries = new Map<string, () => Series<Summary>>();
  /** The counters and summaries that were handed out, so that a second caller gets the same object. */
  readonly #exposed = new Map<string, MetricCounter | Summary>();

  /** Makes gauges readable. The returned function removes them again, for when a role ends. */
  registerGauges(sources: Readonly<Partial<Record<GaugeName, GaugeSource>>>): () => void {
    const entries = Object.entries(sources);
    for (const [name, source] of entries) this.#gauges.set(name, source);
    return () => {
      for (const [name, source] of entries) if (this.#gauges.get(name) === source) this.#gauges.delete(name);
    };
  }

  registerGaugeSets(sources: Readonly<Partial<Record<GaugeSetName, GaugeSetSource>>>): void {
    for (const [name, source] of Object.entries(sources)) this.#gaugeSets.set(name as GaugeSetName, source);
  }

  /** Returns the counter that the caller should increment. Throws if the name is bound to another source. */
  counter(name: CounterName): MetricCounter {
    return this.#expose(name, MetricCounter, (counter) => this.bindCounter(name, () => counter.value));
  }

  /** Returns the summary that the caller should add to. Throws if the name is bound to another source. */
  summary(name: SummaryName): Summary {
    return this.#expose(name, Summary, (summary) => this.bindSummary(name, summary));
  }

  /** Binds a counter that is kept elsewhere. Binding a name again replaces its source. */
  bindCounter(name: CounterName, read: () => number): void {
    if (!Object.hasOwn(COUNTERS, name))
      throw new Error(`core counts ${name}, which is not a counter in the metric table`);
    this.#counters.set(name, new ResettableCounters(() => [[null, read()]]));
  }

  bindCounterSet(name: keyof typeof COUNTER_SETS, read: () => Series<number>): void {
    this.#counters.set(name, new ResettableCounters(read));
  }

  /** Binds a summary that is kept elsewhere. */
  bindSummary(name: SummaryName, summary: Summary): void {
    if (!Object.hasOwn(SINGLE_SUMMARY_ROWS, name))
      throw new Error(`core keeps ${name}, which is not a summary in the metric table`);
    this.#summaries.set(name, () => [[null, summary]]);
  }

  bindSummarySet(name: SummarySetName, read: () => Series<Summary>): void {
    this.#summaries.set(name, read);
  }

  /** Every metric with its current values, in the order in which Apache prints its groups. */
  *families(): Iterable<MetricFamily> {
    for (const [name, { help, isDecimal = false }] of Object.entries<GaugeRow>(GAUGES)) {
      const value = this.#gauges.get(name)?.() ?? null;
      if (value !== null)
        yield {
          name,
          help,
          type: "gauge",
          isDecimal,
          series: [[null, isDecimal ? value : Math.floor(value)]],
        };
    }
    for (const [name, read] of this.#gaugeSets) {
      const { help, isDecimal = false }: GaugeRow = GAUGE_SETS[name];
      yield { name, help, type: "gauge", isDecimal, series: read() };
    }
    for (const [name, { help }] of Object.entries<MetricRow>(COUNTER_ROWS)) {
      const series: Series<number> =
        this.#counters.get(name)?.series() ?? (name in COUNTERS ? [[null, 0]] : []);
      yield { name, help, type: "counter", isDecimal: false, series };
    }
    for (const [name, { help }] of Object.entries<MetricRow>(SUMMARY_ROWS)) {
      const series: Series<Summary> =
        this.#summaries.get(name)?.() ?? (name in SINGLE_SUMMARY_ROWS ? [[null, new Summary()]] : []);
      const hasPercentiles = name in PERCENTILE_SUMMARIES || name in PERCENTILE_SUMMARY_SETS;
      yield { name, help, type: "summary", hasPercentiles, series };
    }
  }

  /** Reads only the gauges whose names match, under their names in `mntr`. */
  gaugeValues(names: RegExp): Record<string, number> {
    const values: Record<string, number> = {};
    for (const [name, read] of this.#gauges) if (names.test(name)) values[name] = Math.floor(read() ?? 0);
    for (const [name, read] of this.#gaugeSets)
      if (names.test(name)) for (const [key, value] of read()) values[`${key}_${name}`] = value;
    return values;
  }

  /** Every line of `mntr` below `server_state`. */
  *values(): Iterable<MetricValue> {
    for (const family of this.families()) yield* monitorValues(family);
  }

  /** Sets all counters and summaries to zero, as `srst` does. */
  reset(): void {
    for (const counters of this.#counters.values()) counters.reset();
    for (const summary of this.#allSummaries()) summary.reset();
  }

  /** Starts a new period for the quantiles that Prometheus reads. */
  rotate(): void {
    for (const summary of this.#allSummaries()) summary.rotate();
  }

  /**
   * The names of metrics that every server should update, but that nothing updates here. The list must be empty once a
   * server is assembled.
   */
  unconnected(): string[] {
    return [
      ...Object.keys(SERVER_GAUGES).filter((name) => !this.#gauges.has(name)),
      ...Object.keys(QUOTA_GAUGE_SETS).filter((name) => !this.#gaugeSets.has(name as GaugeSetName)),
      ...Object.entries<MetricRow>({ ...COUNTER_ROWS, ...SUMMARY_ROWS })
        .filter(([name, { fedBy }]) => !["ensemble", "admin"].includes(fedBy) && !this.#isBound(name))
        .map(([name]) => name),
    ];
  }

  /** A set, because one summary can be bound under two names. */
  #allSummaries(): Set<Summary> {
    return new Set(
      [...this.#summaries.values()].flatMap((read) => [...read()].map(([, summary]) => summary)),
    );
  }

  #isBound(name: string): boolean {
    return this.#counters.has(name) || this.#summaries.has(name);
  }

  #expose<M extends MetricCounter | Summary>(name: string, Kind: new () => M, bind: (metric: M) => void): M {
    const known = this.#exposed.get(name);
    if (known instanceof Kind) return known;
    if (this.#isBound(name))
      throw new Error(`metric ${name} is kept elsewhere; it cannot be fed here as well`);
    const metric = new Kind();
    this.#exposed.set(name, metric);
    bind(metric);
    return metric;
  }
}
