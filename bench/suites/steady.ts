import type { BenchContext } from "../bench-context.ts";
import { Ceiling } from "../ceiling/ceiling.ts";
import { batchCounter, diskRate } from "../ceiling/disk-rate.ts";
import type { LoadResult } from "../load/jobs.ts";
import { planTemplates } from "../load/plans.ts";
import type { SubjectName } from "../options.ts";
import type { Figures, Pooled } from "../report.ts";
import { inTurns, warmUp } from "../rounds.ts";
import { type Measured, RATE, type Workload } from "../workloads.ts";
import type { SteadyLoad } from "./loads.ts";

/** For a load of writes, measures the disk alone with batches of the size that our server has just written. */
async function measureDisk(
  { options, scratch }: BenchContext,
  { load, metrics }: SteadyLoad,
  batchTxns: number,
): Promise<Figures> {
  if (load.kind !== "throughput" || metrics[0] !== RATE) return {};
  const requests = planTemplates(load.plan, 0);
  if (!requests.every(({ isWrite }) => isWrite)) return {};
  const requestBytes = requests.reduce((sum, { frame }) => sum + frame.length, 0) / requests.length;
  return inTurns(["disk"], options.rounds, async () => [diskRate(scratch, batchTxns, requestBytes)]);
}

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
    // V8 compiles too, but it cannot be watched. So our side, which comes second, gets as long as the JVM needed.
    while (warmups < warmupsMax) await run(warmup * 1000);
    await cluster.settle();
  }
  const hasCeiling = context.options.ceiling && subjects.includes("menagerie");
  const ceiling = hasCeiling
    ? await context.keep("ceiling", () => Ceiling.start(context, servers))
    : undefined;
  await ceiling?.tune(load);
  const meanBatch =
    ceiling && servers === 1 ? await batchCounter((await clusterOf("menagerie")).port) : undefined;
  const results: Record<SubjectName, LoadResult[]> = { apache: [], menagerie: [] };
  const figures = await inTurns(
    ceiling ? [...subjects, "ceiling" as const] : subjects,
    rounds,
    async (side) => {
      if (side === "ceiling") return [metrics[0]!.of(await ceiling!.measure(load, seconds * 500))];
      const cluster = await clusterOf(side);
      const result = await context.load.measure(cluster, load, seconds * 1000);
      await cluster.settle();
      results[side].push(result);
      return metrics.map((metric) => metric.of(result));
    },
  );
  const disk = meanBatch && (await measureDisk(context, steady, await meanBatch()));
  const pooled: Pooled = {};
  for (const name of subjects)
    pooled[name] = metrics.map((metric) => metric.ofAll?.(results[name]) ?? Number.NaN);
  const loadShares = Object.values(results)
    .flat()
    .map((each) => each.loadBusy / each.seconds);
  return { metrics, figures: { ...figures, ...disk }, pooled, isCold, loadCpuShare: Math.max(...loadShares) };
}

/** Returns the workload that puts a steady load on each side in turn, while the other side is idle. */
export function steadyWorkload(steady: SteadyLoad, servers: number): Workload {
  return {
    ...steady,
    fixture: `steady load on ${servers}`,
    run: (context) => measure(context, steady, servers),
  };
}
