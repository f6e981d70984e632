import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { BenchContext } from "../bench-context.ts";
import type { LoadResult } from "../load/jobs.ts";
import type { SubjectName } from "../options.ts";
import type { Pooled } from "../report.ts";
import { inTurns, V8_WARMUP_SHARE, warmUp } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import type { ClusterShape } from "../servers/cluster-shape.ts";
import { cost, type LoadMetric, type Measured, RESIDENT, type Workload } from "../workloads.ts";
import type { SteadyLoad } from "./loads.ts";

const SNAPSHOTS = { ...cost("snapshots", "in all"), isCount: true };

type Clusters = ReadonlyMap<SubjectName, Cluster>;

/** Returns whether every side became warm. */
async function warmAll(
  { load, options }: BenchContext,
  steady: SteadyLoad,
  clusters: Clusters,
): Promise<boolean> {
  let isWarm = true;
  let jvmRuns = steady.warmups;
  for (const [name, cluster] of clusters) {
    await load.run({ kind: "prepare", port: cluster.port });
    let runs = 0;
    const run = async (ms: number): Promise<void> => {
      const { count, seconds } = await load.measure(cluster, steady.warmupLoad ?? steady.load, ms, 0);
      console.error(`  ${name}, warm-up ${++runs}: ${Math.round(count / seconds)}`);
    };
    const fixedRuns = name === "apache" ? jvmRuns : jvmRuns && Math.ceil(jvmRuns * V8_WARMUP_SHARE);
    if (!(await warmUp(cluster.pids, options.warmup, run, fixedRuns))) isWarm = false;
    if (name === "apache") jvmRuns = runs;
    await cluster.settle();
  }
  return isWarm;
}

/** Puts a steady load on each side in turn, while the other side is idle. */
export async function measureSteady(
  context: BenchContext,
  steady: SteadyLoad,
  shape: ClusterShape,
): Promise<Measured> {
  const { subjects, rounds, seconds } = context.options;
  const { load, metrics, roundFactor = 1 } = steady;
  const clusters = new Map<SubjectName, Cluster>();
  for (const name of subjects) clusters.set(name, await context.cluster(name, shape));
  const isWarm = await warmAll(context, steady, clusters);
  const measured = await measureRounds(clusters, rounds, metrics, (side) =>
    context.load.measure(clusters.get(side)!, load, seconds * roundFactor * 1000),
  );
  return { ...measured, isCold: !isWarm };
}

/** Runs the rounds of warm servers, and adds their memory and snapshots to the metrics. */
export async function measureRounds(
  clusters: Clusters,
  rounds: number,
  metrics: readonly LoadMetric[],
  measure: (side: SubjectName) => Promise<LoadResult>,
): Promise<Measured> {
  const subjects = [...clusters.keys()];
  const results: (LoadResult & { side: SubjectName; snapshots: number; idleCpu: number })[] = [];
  const figures = await inTurns(subjects, rounds, async (side) => {
    const cluster = clusters.get(side)!;
    const idlePids = [...clusters.values()].flatMap((each) => (each === cluster ? [] : each.pids));
    const idleCpuNow = (): number => idlePids.reduce((sum, pid) => sum + processCpuSeconds(pid), 0);
    const snapshotsBefore = cluster.snapshotCount;
    const idleCpuBefore = idleCpuNow();
    const result = await measure(side);
    const idleCpu = idleCpuNow() - idleCpuBefore;
    const residentMib = cluster.residentMib / cluster.pids.length;
    await cluster.settle();
    const snapshots = cluster.snapshotCount - snapshotsBefore;
    results.push({ ...result, side, snapshots, idleCpu });
    return [...metrics.map((metric) => metric.of(result)), residentMib, snapshots];
  });
  const pooled: Pooled = {};
  for (const name of subjects) {
    const own = results.filter(({ side }) => side === name);
    const snapshots = own.reduce((sum, each) => sum + each.snapshots, 0);
    pooled[name] = [...metrics.map((metric) => metric.ofAll?.(own) ?? Number.NaN), Number.NaN, snapshots];
  }
  return {
    metrics: [...metrics, RESIDENT, SNAPSHOTS],
    figures,
    pooled,
    loadCpuShare: Math.max(...results.map((each) => each.loadBusy / each.seconds)),
    idleCpuShare: Math.max(...results.map((each) => each.idleCpu / each.seconds)),
  };
}

/** Returns a steady load on bare servers, which it shares with the steady loads next to it. */
export function steadyWorkload(steady: SteadyLoad, servers: number): Workload {
  return {
    ...steady,
    fixture: `steady load on ${servers}`,
    run: (context) => measureSteady(context, steady, { servers }),
  };
}
