/** The first command-line argument. */
export type SuiteName =
  "headline" | "fleet" | "member" | "standalone" | "ensemble" | "bulk" | "proxy" | "features";

/** The servers that can be measured. `baseline` is another build of Menagerie. */
export type SubjectName = "apache" | "baseline" | "menagerie";

/** The options that a figure depends on, with their defaults. They are stored with each result. */
export const SIZES = {
  seconds: [5, "measured seconds per round"],
  warmup: [5, "seconds of load before the first round; repeated while a JVM is compiling"],
  rounds: [5, "rounds per workload, sides in turn"],
  znodes: [1_000_000, "znodes of the big tree"],
  sessions: [10_000, "sessions that idle or reconnect"],
  kills: [7, "failover: leaders killed on each side"],
  changes: [50, "ensemble: changes of our leader in each workload of the group leader; proxy: kills"],
  apacheChanges: [5, "ensemble, proxy: the same for Apache, whose servers restart slowly"],
  restarts: [20, "proxy: rolling restarts of our ensemble"],
  scale: [1, "features: the factor of the usual sizes"],
  seed: [1, "features: the seed of the generated trees"],
  flushDelay: [0, "ms to add to every flush"],
} as const;

export type Sizes = { readonly [Name in keyof typeof SIZES]: number };
export const SIZE_NAMES = Object.keys(SIZES) as (keyof Sizes)[];

/** The command line. `--help` explains each option. */
export interface BenchOptions extends Sizes {
  readonly suite: SuiteName;
  /** Names of workloads, in the order of the table. */
  readonly workloads: readonly string[];
  /** Whether the command line names a suite or a workload. */
  readonly isSelection: boolean;
  /** The sizes that the command line sets. */
  readonly givenSizes: Partial<Sizes>;
  readonly subjects: readonly SubjectName[];
  readonly directory: string | undefined;
  readonly cpuProfile: string | undefined;
  readonly baseline: string | undefined;
  readonly store: boolean;
  readonly check: boolean;
  readonly render: boolean;
}

/** Returns the flag that sets a size, such as `--flush-delay`. */
export const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, "-$&").toLowerCase()}`;
