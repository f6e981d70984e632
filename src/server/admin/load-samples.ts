import { getHeapStatistics } from "node:v8";
import { LOAD_SAMPLE_INTERVAL_MS, type LoadSample } from "../../admin/insights.ts";
import type { Histogram } from "../../base/histogram.ts";
import { residentBytes } from "../../base/resident-bytes.ts";
import type { Summary } from "../../base/summary.ts";
import type { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import type { TimePorts } from "../host-ports.ts";
import type { Timeline } from "../observability/timeline.ts";
import { repeat } from "../timers.ts";

const SAMPLES_MAX = 3_600_000 / LOAD_SAMPLE_INTERVAL_MS;
/** The period of the timer whose delay shows that the process did not run. */
const HEARTBEAT_MS = 500;
const PAUSE_EVENT_MS = 1_000;
/** A storm is at least this many handshakes in one interval, and at least half of all connections. */
const STORM_HANDSHAKES_MIN = 100;

/** The sources of the load samples. */
export interface LoadSources extends TimePorts {
  readonly timeline: Timeline;
  readonly stats: ServerStats;
  /** The failed requests since the start. */
  readonly errors?: () => number;
  /** The dashboard's probes since the start, which `stats` counts as reads. */
  readonly probes?: () => number;
  /** How often an operator has reset `stats`. */
  readonly resets: () => number;
  /** The durations of the log's syncs. They are reset after each sample. */
  readonly syncs: Summary;
  /** `fsync.warningthresholdms` */
  readonly slowSyncMs: number;
  readonly gauges: () => Pick<
    LoadSample,
    "connections" | "outstanding_requests" | "znodes" | "data_bytes" | "watches"
  >;
}

/**
 * Keeps the load of the last hour, and reports pauses, slow disks and reconnect storms to the timeline. It takes
 * differences of numbers that the server counts anyway, so it adds no work to a request.
 */
export class LoadSamples {
  readonly stop: () => void;
  readonly #sources: LoadSources;
  readonly #samples: LoadSample[] = [];
  /** The histograms as they were at the last sample. */
  readonly #marks = new Map<Summary, Histogram>();
  #resets = 0;
  #sampledAtMs: number;
  #pauseMaxMs = 0;
  #handshakes = 0;
  #errors = 0;
  #probes = 0;
  #isStorm = false;

  constructor(sources: LoadSources) {
    this.#sources = sources;
    this.#sampledAtMs = sources.clock.now().elapsedMs;
    this.stop = repeat(sources, HEARTBEAT_MS, (lateMs) => this.#tick(lateMs));
  }

  /** Oldest first. */
  get samples(): readonly LoadSample[] {
    return this.#samples;
  }

  #tick(pauseMs: number): void {
    const { clock, timeline } = this.#sources;
    const { elapsedMs, wallMs } = clock.now();
    this.#pauseMaxMs = Math.max(this.#pauseMaxMs, pauseMs);
    if (pauseMs >= PAUSE_EVENT_MS)
      timeline.add("pause", "warn", `The server paused for at least ${pauseMs} ms`);
    if (elapsedMs - this.#sampledAtMs >= LOAD_SAMPLE_INTERVAL_MS - HEARTBEAT_MS / 2)
      this.#endInterval(elapsedMs, wallMs);
  }

  #endInterval(elapsedMs: number, wallMs: number): void {
    const { syncs, slowSyncMs, timeline } = this.#sources;
    const seconds = (elapsedMs - this.#sampledAtMs) / 1000;
    this.#noticeReset();
    const sample = this.#sample(wallMs, seconds);
    // Readers ask for the samples after the last that they have, so the times must ascend after a clock was set back.
    while (this.#samples.length > 0 && this.#samples.at(-1)!.time > wallMs) this.#samples.pop();
    if (this.#samples.push(sample) > SAMPLES_MAX) this.#samples.shift();
    if (syncs.max > slowSyncMs)
      timeline.add("slow_disk", "warn", `A write to the transaction log took ${syncs.max} ms`);
    this.#detectStorm(sample.connections, seconds);
    syncs.reset();
    this.#sampledAtMs = elapsedMs;
    this.#pauseMaxMs = 0;
  }

  #sample(time: number, seconds: number): LoadSample {
    const { stats, syncs, gauges } = this.#sources;
    const reads = this.#addedTo(stats.readLatency);
    const writes = this.#addedTo(stats.updateLatency);
    const lag = this.#addedTo(stats.summaries.propagation_latency);
    const errors = (this.#sources.errors?.() ?? 0) - this.#errors;
    this.#errors += errors;
    const probes = (this.#sources.probes?.() ?? 0) - this.#probes;
    this.#probes += probes;
    const at = (values: Histogram, share: number) =>
      values.total === 0 ? null : rounded(values.quantiles([share])[0]!);
    return {
      time,
      reads_per_s: rounded(Math.max(0, reads.total - probes) / seconds),
      writes_per_s: rounded(writes.total / seconds),
      errors_per_s: rounded(errors / seconds),
      read_p50_ms: at(reads, 0.5),
      read_p95_ms: at(reads, 0.95),
      read_p99_ms: at(reads, 0.99),
      write_p50_ms: at(writes, 0.5),
      write_p95_ms: at(writes, 0.95),
      write_p99_ms: at(writes, 0.99),
      fsync_avg_ms: syncs.count === 0 ? null : rounded(syncs.mean),
      fsync_max_ms: syncs.count === 0 ? null : syncs.max,
      lag_p99_ms: at(lag, 0.99),
      pause_max_ms: this.#pauseMaxMs,
      rss_bytes: residentBytes() ?? 0,
      heap_bytes: getHeapStatistics().used_heap_size,
      ...gauges(),
    };
  }

  #addedTo(summary: Summary): Histogram {
    const added = summary.histogram.since(this.#marks.get(summary));
    this.#marks.set(summary, summary.histogram.copy());
    return added;
  }

  #noticeReset(): void {
    const resets = this.#sources.resets();
    if (resets === this.#resets) return;
    this.#resets = resets;
    this.#marks.clear();
    this.#handshakes = 0;
  }

  #detectStorm(connections: number, seconds: number): void {
    const { stats, timeline } = this.#sources;
    const total = stats.counters.connection_request_count;
    const count = total - this.#handshakes;
    const isStorm = count >= Math.max(STORM_HANDSHAKES_MIN, connections / 2);
    if (isStorm && !this.#isStorm) {
      timeline.add("reconnect_storm", "warn", `${count} clients connected within ${Math.round(seconds)} s`);
    }
    this.#handshakes = total;
    this.#isStorm = isStorm;
  }
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}
