import type { TimeInterval } from "../reports/time-chart.ts";
import type { InjectableFault } from "./faults.ts";

/** The settings of a run. */
export interface FaultRunOptions {
  /** The run injects every fault at least once, then repeats them until this time has elapsed. */
  readonly minutes: number;
  readonly clients: number;
  readonly seed: number;
  /** The pause between two requests of each busy client: `--interval-ms`, under its key in stored runs. */
  readonly beatMs: number;
  /** How long a fault lasts once it has taken effect, and how long the fault-free period after it lasts. */
  readonly holdMs: number;
}

/** The record of a run. It is stored as run.json, and the report is generated from it. */
export interface Recording {
  readonly options: FaultRunOptions;
  readonly network: "namespaces" | "proxies";
  /** Each lasts from its injection until all servers serve again. */
  readonly faults: (TimeInterval & Pick<InjectableFault, "kind" | "name">)[];
  /** When each write of the probes was acknowledged. */
  readonly acknowledgedAtMs: number[];
  /** The same for the client herd. A stall of its thread delays these times, so they do not measure availability. */
  herdAcknowledgedAtMs: number[];
  /** When the thread of the probes did not run, because the machine was busy. */
  readonly stalls: TimeInterval[];
  /** The findings by the name of the check. */
  readonly findings: Record<string, string[]>;
  durationMs: number;
  /** The writes of the mixed workload, by outcome. */
  writes: Record<string, number>;
}
