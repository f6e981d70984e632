import type { Load, PlanName } from "../load/jobs.ts";
import { CPU_COST, type LoadMetric, P50, P99, P999, RATE } from "../workloads.ts";

/** A steady load and what is measured under it. */
export interface SteadyLoad {
  readonly name: string;
  readonly group?: string;
  readonly title: string;
  readonly load: Load;
  /** The load of the warm-up, if `load` is too light to get the code compiled in time. */
  readonly warmupLoad?: Load;
  /** A fixed length of the JVM's warm-up, in multiples of `--warmup`. */
  readonly warmups?: number;
  /** The length of a round, in multiples of `--seconds`. */
  readonly roundFactor?: number;
  readonly metrics: readonly LoadMetric[];
}

const MANY = { connections: 50, depth: 1 };
export const DEEP = { connections: 8, depth: 32 };

function throughput(name: string, what: string, plan: PlanName, shape: typeof MANY): SteadyLoad {
  const title = `${what}, ${shape.connections} × ${shape.depth}`;
  return {
    name,
    group: plan,
    title,
    load: { kind: "throughput", plan, ...shape },
    metrics: [RATE, P99, CPU_COST],
  };
}

function latency(plan: PlanName, servers: number): SteadyLoad {
  return {
    name: `latency-${plan}`,
    group: "latency",
    title: `${plan} 1 KiB, ${servers} × 1`,
    load: { kind: "throughput", plan, connections: servers, depth: 1 },
    metrics: [P50, P99, P999],
  };
}

/** Returns the loads that run on a standalone server and on an ensemble alike. */
export function steadyLoads(servers: number): SteadyLoad[] {
  return [
    throughput("get-50x1", "get 1 KiB", "get", MANY),
    throughput("get-8x32", "get 1 KiB", "get", DEEP),
    throughput("set-50x1", "set 1 KiB", "set", MANY),
    throughput("set-8x32", "set 1 KiB", "set", DEEP),
    throughput("mix-8x32", "90 % get, 10 % set", "mix", DEEP),
    throughput("create-delete", "create and delete", "createDelete", DEEP),
    throughput("multi", "multi of 10 sets", "multi", DEEP),
    latency("get", servers),
    latency("set", servers),
    {
      name: "single-set",
      title: "set 1 KiB, one at a time, 200 a second",
      load: { kind: "throughput", plan: "set", connections: 1, depth: 1, rate: 200 },
      warmupLoad: { kind: "throughput", plan: "set", connections: 1, depth: 1 },
      metrics: [P50, P99],
    },
    {
      name: "watchers",
      title: "one write to 1,000 watchers",
      load: { kind: "watchers", watchers: 1000 },
      metrics: [P50, P99],
    },
    {
      name: "connect",
      title: "connect and close, 50 at a time",
      load: { kind: "connect", concurrency: 50 },
      metrics: [RATE, P99, CPU_COST],
    },
    {
      name: "ordinary",
      title: "2,000 requests a second, 90 % get, 32 connections",
      load: { kind: "throughput", plan: "mix", connections: 32, depth: 64, rate: 2000 },
      warmupLoad: { kind: "throughput", plan: "mix", connections: 32, depth: 1 },
      metrics: [P99, P50, P999, CPU_COST],
    },
  ];
}
