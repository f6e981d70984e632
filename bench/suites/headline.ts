import { FLUSH_DELAY_MS } from "../fleet/fleet.ts";
import { PRODUCTION } from "../fleet/serving.ts";
import type { PlanName } from "../load/jobs.ts";
import { CPU_COST, P50, P99, RATE, type Workload } from "../workloads.ts";
import { FAILOVER } from "./ensemble.ts";
import { DEEP } from "./loads.ts";
import { steadyWorkload } from "./steady.ts";

const METRICS = [RATE, P50, P99, CPU_COST];

function pipelined(plan: PlanName, servers: 1 | 3, warmups: number, roundFactor: number): Workload {
  const title = `pipelined ${plan}s, ${servers === 1 ? "one server" : "three servers"}`;
  const load = { kind: "throughput", plan, ...DEEP } as const;
  const name = `${servers === 1 ? "standalone" : "ensemble"}-${plan}`;
  return steadyWorkload({ name, title, load, metrics: METRICS, warmups, roundFactor }, servers);
}

function synchronous(connections: number, warmups: number): Workload {
  const title = `sets from ${connections} synchronous clients`;
  const load = { kind: "throughput", plan: "set", connections, depth: 1 } as const;
  const steady = { name: `sync-${connections}`, title, load, metrics: METRICS, warmups, roundFactor: 0.8 };
  return { ...steadyWorkload(steady, 3), flushDelayMs: FLUSH_DELAY_MS };
}

const inGroup = (group: string, ...workloads: Workload[]): Workload[] =>
  workloads.map((workload) => ({ ...workload, group, fixture: group }));

/**
 * The workloads behind the README's figures. Their warm-ups and rounds have fixed lengths, so that the duration of a run
 * is known. Those of a group share their servers, and each also warms them up for the next.
 */
export const HEADLINE_WORKLOADS: readonly Workload[] = [
  PRODUCTION,
  ...inGroup(
    "three-servers",
    pipelined("set", 3, 10, 1.6),
    synchronous(50, 4),
    synchronous(12, 1),
    synchronous(3, 1),
    FAILOVER,
  ),
  ...inGroup("one-server", pipelined("set", 1, 4, 0.8), pipelined("get", 1, 2, 0.5)),
];
