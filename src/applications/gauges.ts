import type { Configuration } from "./configurations.ts";
import type { Application } from "./types.ts";

/** The result of a search, as far as the gauges need it. */
export interface Measured {
  readonly root: string;
  /** Tells the series of several ensembles apart. */
  readonly ensemble?: string | undefined;
  readonly timeMs: number;
  readonly isComplete: boolean;
  readonly applications: readonly Application[];
  readonly configurations?: readonly Configuration[];
}

type Gauge = readonly [
  name: string,
  help: string,
  measure: (each: Application, nowMs: number) => number | undefined,
];

function gaugeOf<Kind extends Application["kind"]>(
  kind: Kind,
  name: string,
  help: string,
  measure: (application: Extract<Application, { kind: Kind }>, nowMs: number) => number | undefined,
): Gauge {
  return [name, help, (each, nowMs) => (each.kind === kind ? measure(each as never, nowMs) : undefined)];
}

const ageOf = (sinceMs: number, nowMs: number): number => Math.max(0, nowMs - sinceMs) / 1000;

const GAUGES: readonly Gauge[] = [
  ["problems", "The problems of the application.", ({ problems }) => problems.length],
  gaugeOf("queue", "queue_taken_jobs", "The jobs that are being worked on.", ({ taken }) => taken),
  gaugeOf("queue", "queue_waiting_jobs", "The jobs that are due and not taken.", ({ waiting }) => waiting),
  gaugeOf("queue", "queue_retrying_jobs", "The jobs that wait for a retry.", ({ retrying }) => retrying),
  gaugeOf("queue", "queue_delayed_jobs", "The jobs that are not due yet.", ({ delayed }) => delayed),
  gaugeOf("queue", "queue_dead_letters", "The dead letters.", ({ deadLetters }) => deadLetters),
  gaugeOf("queue", "queue_paused", "1 if the queue is paused.", ({ paused }) => +(paused !== null)),
  gaugeOf(
    "queue",
    "queue_oldest_waiting_age_seconds",
    "The age of the oldest waiting job, or 0.",
    (queue, nowMs) => ageOf(queue.oldestWaitingSinceMs ?? nowMs, nowMs),
  ),
  gaugeOf(
    "queue",
    "queue_oldest_taken_age_seconds",
    "The longest time for which a job has been taken, or 0.",
    (queue, nowMs) => ageOf(queue.oldestTakenSinceMs ?? nowMs, nowMs),
  ),
  gaugeOf("partitions", "group_workers", "The workers.", ({ workers }) => workers),
  gaugeOf(
    "partitions",
    "group_failing_workers",
    "The workers with a failing handler.",
    (g) => g.failingWorkers,
  ),
  gaugeOf("partitions", "group_partitions", "The partitions.", ({ partitions }) => partitions),
  gaugeOf("partitions", "group_unowned_partitions", "The partitions without an owner.", (g) => g.unowned),
  gaugeOf(
    "job",
    "job_last_run_failed",
    "1 if the last run failed or was lost.",
    (job) => job.problems.length,
  ),
  gaugeOf("job", "job_last_run_age_seconds", "The time since the last run started.", ({ lastRun }, nowMs) =>
    lastRun === null ? undefined : ageOf(lastRun.startedAtMs, nowMs),
  ),
  gaugeOf(
    "job",
    "job_overrunning",
    "1 if the current run has made a due time skip.",
    (job) => +job.isOverrunning,
  ),
  gaugeOf("service", "service_instances", "The registered instances.", ({ instances }) => instances),
  gaugeOf("service", "service_disabled_instances", "The disabled instances.", ({ disabled }) => disabled),
];

/** The gauges in Prometheus's text format, without timestamps, which node_exporter's text files must not have. */
export function formatGauges({
  root,
  ensemble,
  timeMs,
  isComplete,
  applications,
  configurations = [],
}: Measured): string {
  const family = (name: string, help: string, samples: readonly string[]): string[] =>
    samples.length === 0
      ? []
      : [`# HELP ${name} ${help}`, `# TYPE ${name} gauge`, ...samples.map((sample) => name + sample)];
  const origin = `root=${quoted(root)}${ensemble === undefined ? "" : `,ensemble=${quoted(ensemble)}`}`;
  const search = (value: number): string[] => [`{${origin}} ${value}`];
  const labelsOf = ({ kind, path }: Application): string => `${origin},kind="${kind}",path=${quoted(path)}`;
  // Two kinds of queues can share a path, but a file must have each series once.
  const byLabels = new Map<string, Application[]>();
  for (const application of applications) {
    const labels = `{${labelsOf(application)}}`;
    byLabels.getOrInsert(labels, []).push(application);
  }
  const lines = [
    family(
      "menagerie_apps_search_complete",
      "0 if the search was cut short, denied or failed.",
      search(+isComplete),
    ),
    family("menagerie_apps_search_timestamp_seconds", "When the search ended.", search(timeMs / 1000)),
    ...GAUGES.map(([name, help, measure]) => {
      const samples = [...byLabels].flatMap(([labels, sharing]) => {
        const values = sharing.flatMap((each) => measure(each, timeMs) ?? []);
        if (values.length === 0) return [];
        const value = name.endsWith("_age_seconds") ? Math.max(...values) : values.reduce((a, b) => a + b);
        // A zero of an application that is partly unreadable would state something that is not known.
        return value === 0 && sharing.some((each) => !each.isComplete) ? [] : `${labels} ${value}`;
      });
      return family(`menagerie_app_${name}`, help, samples);
    }),
    family(
      "menagerie_app_queue_pause_timestamp_seconds",
      "When the queue was paused, and by whom.",
      applications.flatMap((each) =>
        each.kind === "queue" && each.paused !== null
          ? `{${labelsOf(each)},by=${quoted(each.paused.pausedBy)}} ${each.paused.pausedAtMs / 1000}`
          : [],
      ),
    ),
    family(
      "menagerie_app_configuration_invalid",
      "1 if the value violates its JSON Schema, or cannot be checked against it.",
      configurations.map(
        ({ path, problem }) => `{${origin},kind="configuration",path=${quoted(path)}} ${+(problem !== null)}`,
      ),
    ),
  ];
  return `${lines.flat().join("\n")}\n`;
}

/** Whether a text in this format has the gauges of a search below `root`, on any ensemble. */
export function hasGaugesOf(text: string, root: string): boolean {
  return text.includes(`\nmenagerie_apps_search_complete{root=${quoted(root)}`);
}

function quoted(value: string): string {
  return `"${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}
