import { setTimeout as wait } from "node:timers/promises";
import type { BenchContext } from "../bench-context.ts";
import { LISTED_CHILDREN } from "../load/greedy.ts";
import type { Load, LoadResult } from "../load/jobs.ts";
import { LoadProcess } from "../load-process.ts";
import { canPin } from "../machine.ts";
import { counted, type Pooled } from "../report.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, P50, P99, RATE, type Workload } from "../workloads.ts";

/** The other client. Its latency counts from the time at which a read was due. The flood changes its versions. */
const BYSTANDER = {
  kind: "throughput",
  plan: "get",
  connections: 1,
  depth: 1000,
  rate: 500,
  isUnverified: true,
} as const;
/** A snapshot would be a second disturbance, which the group `tail` measures. */
const SHAPE = { servers: 1, settings: { snapCount: 100_000_000 } };
/** How long the greedy client runs before and after the other one is measured. */
const MARGIN_MS = 300;

const METRICS = [
  cost("p99", "ms"),
  cost("p50", "ms"),
  cost("undisturbed p99", "ms"),
  { ...RATE, name: "greedy rate" },
  { ...RATE, name: "greedy rate alone" },
];

async function beside(context: BenchContext, greed: Load): Promise<Measured> {
  const { subjects, rounds, seconds, warmup } = context.options;
  const ms = seconds * 1000;
  // Both clients share a processor. At equal priority, the small reads would wait for the greedy client's time slice.
  using greedy = new LoadProcess(canPin(), true);
  const together = async (cluster: Cluster, load: Load & { kind: "throughput" }, measureMs: number) => {
    const [greedyResult, small] = await Promise.all([
      greedy.measure(cluster, greed, measureMs + MARGIN_MS, MARGIN_MS),
      wait(MARGIN_MS).then(() => context.load.measure(cluster, load, measureMs)),
    ]);
    return { greedyResult, small };
  };
  for (const name of subjects) {
    const cluster = await context.cluster(name, SHAPE);
    // The first run creates the greedy client's znodes.
    await greedy.measure(cluster, greed, 1);
    await together(cluster, { ...BYSTANDER, rate: 10_000 }, warmup * 1000);
  }
  const smallReads = new Map(
    subjects.map((name) => [name, { quiet: [] as LoadResult[], small: [] as LoadResult[] }]),
  );
  const figures = await inTurns(subjects, rounds, async (name) => {
    const cluster = await context.cluster(name, SHAPE);
    const quiet: LoadResult = await context.load.measure(cluster, BYSTANDER, ms / 2);
    const alone = await greedy.measure(cluster, greed, ms / 2);
    const { greedyResult, small } = await together(cluster, BYSTANDER, ms);
    smallReads.get(name)!.quiet.push(quiet);
    smallReads.get(name)!.small.push(small);
    return [P99.of(small), P50.of(small), P99.of(quiet), RATE.of(greedyResult), RATE.of(alone)];
  });
  // One round has too few reads for a steady p99.
  const pooled: Pooled = {};
  for (const [name, { quiet, small }] of smallReads)
    pooled[name] = [P99.ofAll(small), P50.ofAll(small), P99.ofAll(quiet)];
  return { metrics: METRICS, figures, pooled };
}

const workload = (name: string, what: string, greed: Load): Workload => ({
  name: `fair-${name}`,
  group: "fair",
  fixture: "fair",
  title: `500 small reads a second beside a client that ${what}`,
  run: (context) => beside(context, greed),
});

/** The workloads that measure how much one greedy client delays another. */
export const FAIRNESS_WORKLOADS: readonly Workload[] = [
  workload("list", `lists ${counted(LISTED_CHILDREN)} changing children`, {
    kind: "greedy",
    requestsFor: "list",
  }),
  workload("large", "pipelines 1 MiB reads", { kind: "greedy", requestsFor: "data" }),
  workload("flood", "floods writes", { kind: "throughput", plan: "set", connections: 1, depth: 2000 }),
];
