import type { BenchContext } from "../bench-context.ts";
import type { LoadResult } from "../load/jobs.ts";
import type { SubjectName } from "../options.ts";
import type { Pooled } from "../report.ts";
import { inTurns, warmUp } from "../rounds.ts";
import type { Measured, Workload } from "../workloads.ts";
import type { SteadyLoad } from "./loads.ts";

async function measure(context: BenchContext, steady: SteadyLoad, servers: number): Promise<Measured> {
  const { subjects, rounds, seconds, warmup } = context.options;
  const { load, metrics } = steady;
  const clusterOf = (name: SubjectName) => context.cluster(name, { servers });
  let isCold = false;
  let warmupsMax = 0;
  for (const name of subjects) {
    const cluster = await clusterOf(name);
    await context.load.run({ kind: "prepare", port: cluster.port });
    let warmups = 0;
    const run = (ms: number) => {
      warmupsMax = Math.max(warmupsMax, ++warmups);
      return context.load.measure(cluster, steady.warmupLoad ?? load, ms, 0);
    };
    if (!(await warmUp(cluster.pids, warmup, run))) isCold = true;
    // V8 compiles too, but it cannot be watched. So our side, which comes later, gets as long as the JVM needed.
    while (warmups < warmupsMax) await run(warmup * 1000);
    await cluster.settle();
  }
  const results: Record<SubjectName, LoadResult[]> = { apache: [], baseline: [], menagerie: [] };
  const figures = await inTurns(subjects, rounds, async (side) => {
    const cluster = await clusterOf(side);
    const result = await context.load.measure(cluster, load, seconds * 1000);
    await cluster.settle();
    results[side].push(result);
    return metrics.map((metric) => metric.of(result));
  });
  const pooled: Pooled = {};
  for (const name of subjects)
    pooled[name] = metrics.map((metric) => metric.ofAll?.(results[name]) ?? Number.NaN);
  const loadShares = Object.values(results)
    .flat()
    .map((each) => each.loadBusy / each.seconds);
  return { metrics, figures, pooled, isCold, loadCpuShare: Math.max(...loadShares) };
}

/** Returns the workload that puts a steady load on each side in turn, while the other side is idle. */
export function steadyWorkload(steady: SteadyLoad, servers: number): Workload {
  return {
    ...steady,
    fixture: `steady load on ${servers}`,
    run: (context) => measure(context, steady, servers),
  };
}
