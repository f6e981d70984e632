import type { BenchContext } from "../bench-context.ts";
import { LEADER_CHANGE_WORKLOADS } from "../leader-changes/workloads.ts";
import type { SubjectName } from "../options.ts";
import { inTurns } from "../rounds.ts";
import { CPU_COST, cost, P50, P99, P999, type Workload } from "../workloads.ts";
import { type SteadyLoad, steadyLoads } from "./loads.ts";
import { steadyWorkload } from "./steady.ts";
import { tailWorkloads } from "./tails.ts";

const SERVERS = 3;
/** The load on an ensemble when its leader is killed. */
const FAILOVER_LOAD = { connections: 12, depth: 4, warmupMs: 1000 };

/** The rate is well below either side's capacity, so this shows the write latency of an unsaturated ensemble. */
const PACED: SteadyLoad = {
  name: "paced-set",
  title: "5,000 sets a second",
  load: { kind: "throughput", plan: "set", connections: 48, depth: 64, rate: 5000 },
  metrics: [P50, P99, P999, CPU_COST],
};

async function killLeader(context: BenchContext, name: SubjectName): Promise<number[]> {
  const cluster = await context.cluster(name, { servers: SERVERS });
  const leader = await cluster.leader();
  const result = await context.load.failover({
    kind: "failover",
    ports: cluster.ports,
    leader: { port: leader.port, pid: leader.pid },
    ...FAILOVER_LOAD,
  });
  await cluster.startStopped();
  await cluster.settle();
  return [result.firstWriteMs, result.allServedMs];
}

export const FAILOVER: Workload = {
  name: "failover",
  title: "kill -9 of the leader under load",
  async run(context) {
    const { subjects, kills } = context.options;
    // The first kill of each side is its warm-up.
    for (const name of subjects) await killLeader(context, name);
    const figures = await inTurns(subjects, kills, (name) => killLeader(context, name));
    return { metrics: [cost("first write", "ms"), cost("all served", "ms")], figures };
  },
};

/** The workloads of `npm run bench -- ensemble`. */
export const ENSEMBLE_WORKLOADS: readonly Workload[] = [
  ...[...steadyLoads(SERVERS), PACED].map((load) => steadyWorkload(load, SERVERS)),
  ...LEADER_CHANGE_WORKLOADS,
  ...tailWorkloads(SERVERS),
];
