import type { Summary } from "../../base/summary.ts";
import type { ExportedMetric, Labels, PrometheusSample } from "./text-format.ts";

/** The upper limits of a histogram's buckets, and how many of their unit make one exported unit. */
interface Buckets {
  readonly limits: readonly number[];
  readonly perUnit: number;
}

const STEPS = [1, 2, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000];
const COUNTS: Buckets = { limits: STEPS, perUnit: 1 };
const MILLISECONDS: Buckets = { limits: STEPS, perUnit: 1e3 };
const MICROSECONDS: Buckets = {
  limits: [10, 25, 50, 100, 250, 500, ...STEPS.map((ms) => ms * 1e3)],
  perUnit: 1e6,
};

/** The outcomes for the clients that a member held during elections. */
interface HoldReadings {
  readonly keptConnections: number;
  readonly resubmittedWrites: number;
  readonly abandoned: number;
  readonly durationMs: Summary;
}

/** What the alerts on settings, and on differences between members, need. */
export interface HealthReadings {
  readonly findings: readonly Labels[];
  readonly settings: readonly Labels[];
  readonly lastZxid: number;
}

/** The sources of the metrics that Apache does not have. */
export interface OwnReadings {
  readonly version: string;
  readonly serverId: number;
  /** The role in which the server accepts clients, or null while it does not. */
  readonly role: string | null;
  /** Set while the member is halted or refuses to join. */
  readonly safety?: Labels | undefined;
  /** The server's clock, in milliseconds since 1970. */
  readonly wallMs?: number | undefined;
  /** Null while the server has no current tree. */
  readonly highSequenceCounter: number | null;
  /** Undefined while the server does not serve. */
  readonly health?: HealthReadings | undefined;
  /** The file systems of `dataDir` and `dataLogDir`. */
  readonly disks?:
    | readonly {
        directory: string;
        free_bytes: number;
        total_bytes: number;
        reclaimable_bytes: number;
        needed_bytes: number;
      }[]
    | undefined;
  /** Undefined on a standalone server. */
  readonly holds: HoldReadings | undefined;
  readonly expiryWaits?: Readonly<Record<string, number>> | undefined;
  readonly eventLoopLagMs: Summary;
  readonly fsyncMs: Summary;
  readonly batchTxns: Summary;
  readonly stageTimesUs: Iterable<readonly [Labels, Summary]>;
}

/** The metrics that need no open data directory. */
export function stateMetrics(
  readings: Pick<OwnReadings, "version" | "serverId" | "role" | "safety">,
): ExportedMetric[] {
  const { version, serverId, role } = readings;
  return [
    {
      name: "menagerie_info",
      help: "always 1 (labels: version, server_id, role)",
      type: "gauge",
      samples: [{ labels: { version, server_id: serverId, role: role ?? "none" }, value: 1 }],
    },
    {
      name: "menagerie_writable",
      help: "1 while the server accepts writes, 0 while it has no quorum",
      type: "gauge",
      samples: [{ value: role === null || role === "read-only" ? 0 : 1 }],
    },
    {
      name: "menagerie_safety_state",
      help: "1 while the member is halted, refuses to join or waits for a voter, and absent otherwise (labels: state, reason, server, next_step)",
      type: "gauge",
      samples: readings.safety === undefined ? [] : [{ labels: readings.safety, value: 1 }],
    },
  ];
}

/** The metrics that Apache does not have. Unlike summaries, histograms can be added up across servers. */
export function ownMetrics(readings: OwnReadings): ExportedMetric[] {
  const { highSequenceCounter, health, disks = [], wallMs } = readings;
  return [
    ...stateMetrics(readings),
    {
      name: "menagerie_clock_seconds",
      help: "Unix time by the server's clock",
      type: "gauge",
      samples: wallMs === undefined ? [] : [{ value: wallMs / 1000 }],
    },
    {
      name: "menagerie_finding",
      help: "1 for each warning of the doctor that depends on this server's settings (labels: condition, advice)",
      type: "gauge",
      samples: health?.findings.map((labels) => ({ labels, value: 1 })) ?? [],
    },
    {
      name: "menagerie_shared_setting",
      help: "1 for each setting that all members should share (labels: group, key, value)",
      type: "gauge",
      samples: health?.settings.map((labels) => ({ labels, value: 1 })) ?? [],
    },
    {
      name: "menagerie_last_zxid",
      help: "the zxid of the last applied txn",
      type: "gauge",
      samples: health === undefined ? [] : [{ value: health.lastZxid }],
    },
    {
      name: "menagerie_high_sequence_counter",
      help: "the highest sequence counter of any znode, or 0 while all are below 1,000,000,000",
      type: "gauge",
      samples: highSequenceCounter === null ? [] : [{ value: highSequenceCounter }],
    },
    {
      name: "menagerie_disk_free_bytes",
      help: "free space for dataDir and dataLogDir (label: directory)",
      type: "gauge",
      samples: disks.map(({ directory, free_bytes }) => ({ labels: { directory }, value: free_bytes })),
    },
    {
      name: "menagerie_disk_reclaimable_bytes",
      help: "history and set-aside files that the server deletes when it needs their space (label: directory)",
      type: "gauge",
      samples: disks.map(({ directory, reclaimable_bytes: value }) => ({ labels: { directory }, value })),
    },
    {
      name: "menagerie_disk_needed_bytes",
      help: "free and reclaimable space below which a disk is too full for the server's snapshots (label: directory)",
      type: "gauge",
      samples: disks.map(({ directory, needed_bytes: value }) => ({ labels: { directory }, value })),
    },
    {
      name: "menagerie_disk_size_bytes",
      help: "size of the file systems of dataDir and dataLogDir (label: directory)",
      type: "gauge",
      samples: disks.map(({ directory, total_bytes }) => ({ labels: { directory }, value: total_bytes })),
    },
    histogram("event_loop_lag_seconds", "delay of a timer that runs every 100 ms", MILLISECONDS, [
      [{}, readings.eventLoopLagMs],
    ]),
    histogram(
      "fsync_seconds",
      "duration of one fsync of the log, measured to the millisecond",
      MILLISECONDS,
      [[{}, readings.fsyncMs]],
    ),
    histogram("log_batch_txns", "transactions made durable by one fsync", COUNTS, [[{}, readings.batchTxns]]),
    histogram(
      "request_stage_seconds",
      "time from the previous stage to this one, sampled for one read and one write every 100 ms (labels: kind, stage)",
      MICROSECONDS,
      readings.stageTimesUs,
    ),
    ...(readings.holds === undefined ? [] : holdMetrics(readings.holds)),
    ...(readings.expiryWaits === undefined ? [] : [expiryWaitMetric(readings.expiryWaits)]),
  ];
}

function expiryWaitMetric(waits: Readonly<Record<string, number>>): ExportedMetric {
  return {
    name: "menagerie_session_expiry_waits_total",
    help: "times that this server, as the leader, kept sessions beyond their timeout",
    type: "counter",
    samples: Object.entries(waits).map(([reason, value]) => ({ labels: { reason }, value })),
  };
}

function holdMetrics({
  keptConnections,
  resubmittedWrites,
  abandoned,
  durationMs,
}: HoldReadings): ExportedMetric[] {
  return [
    counter(
      "hold_kept_connections_total",
      "client connections that stayed open during an election",
      keptConnections,
    ),
    counter(
      "hold_resubmitted_writes_total",
      "writes that were resubmitted to a new leader",
      resubmittedWrites,
    ),
    counter(
      "hold_abandoned_total",
      "waits for a new leader that ended with all client connections being closed",
      abandoned,
    ),
    histogram("hold_seconds", "time that clients waited for each new leader", MILLISECONDS, [
      [{}, durationMs],
    ]),
  ];
}

function counter(name: string, help: string, value: number): ExportedMetric {
  return { name: `menagerie_${name}`, help, type: "counter", samples: [{ value }] };
}

function histogram(
  name: string,
  help: string,
  buckets: Buckets,
  series: Iterable<readonly [Labels, Summary]>,
): ExportedMetric {
  const samples = [...series].flatMap(([labels, summary]) => [...histogramSamples(summary, labels, buckets)]);
  return { name: `menagerie_${name}`, help, type: "histogram", samples };
}

function* histogramSamples(
  summary: Summary,
  labels: Labels,
  { limits, perUnit }: Buckets,
): Iterable<PrometheusSample> {
  for (const limit of limits)
    yield {
      suffix: "_bucket",
      labels: { ...labels, le: limit / perUnit },
      value: summary.histogram.countUpTo(limit),
    };
  yield { suffix: "_bucket", labels: { ...labels, le: "+Inf" }, value: summary.count };
  yield { suffix: "_count", labels, value: summary.count };
  yield { suffix: "_sum", labels, value: summary.sum / perUnit };
}
