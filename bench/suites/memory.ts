import type { BenchContext } from "../bench-context.ts";
import { LoadProcess } from "../load-process.ts";
import type { SubjectName } from "../options.ts";
import { counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, PEAK, RESIDENT, type Workload } from "../workloads.ts";
import { HERD_SETTINGS } from "./tails.ts";

/** Before each restart the 1,000 data znodes are set this many times, so that both sides replay the same log. */
const PASSES_BEFORE_RESTART = 10;
const SLOW_ROUNDS_MAX = 3;
const PINGS = 3;

async function startEmpty(context: BenchContext): Promise<Measured> {
  const { subjects, rounds } = context.options;
  const start = async (name: SubjectName): Promise<number[]> => {
    await using cluster = await context.start(name, { servers: 1 });
    await cluster.settle();
    return [cluster.startMs, cluster.residentMib];
  };
  // The first start of each side only fills the page cache.
  for (const name of subjects) await start(name);
  return { metrics: [cost("ready", "ms"), RESIDENT], figures: await inTurns(subjects, rounds * 2, start) };
}

async function restartSeconds(
  { load, options }: BenchContext,
  cluster: Cluster,
  how: "stop" | "kill",
): Promise<number> {
  const { port } = cluster;
  await load.run({ kind: "prepare", port, passes: PASSES_BEFORE_RESTART });
  await cluster.end(how);
  await cluster.startStopped();
  await load.run({ kind: "verifyTree", port, znodes: options.znodes });
  await cluster.settle();
  return cluster.startMs / 1000;
}

async function restart(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, znodes } = context.options;
  const figures = await inTurns(subjects, Math.min(rounds, SLOW_ROUNDS_MAX), async (name) => {
    const cluster = await context.cluster(name, { servers: 1, znodes });
    await cluster.settle();
    const afterKill = await restartSeconds(context, cluster, "kill");
    return [await restartSeconds(context, cluster, "stop"), afterKill, cluster.residentMib, cluster.peakMib];
  });
  const metrics = [cost("after a stop", "s"), cost("after a kill", "s"), RESIDENT, PEAK];
  return { title: `restart with ${counted(znodes)} znodes of 100 B`, metrics, figures };
}

async function idleSessions(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, sessions } = context.options;
  const figures = await inTurns(subjects, Math.min(rounds, SLOW_ROUNDS_MAX), async (name) => {
    await using cluster = await context.start(name, { servers: 1, settings: HERD_SETTINGS });
    using herd = new LoadProcess(false);
    await herd.run({ kind: "growHerd", ports: cluster.ports, sessions });
    for (let i = 0; i < PINGS; i++) await herd.run({ kind: "pingHerd" });
    return [cluster.peakMib];
  });
  return { title: `${counted(sessions)} idle sessions`, metrics: [PEAK], figures };
}

/** The workloads that measure the memory and startup time of a standalone server. Each uses new processes. */
export const MEMORY_WORKLOADS: readonly Workload[] = [
  { name: "start", group: "memory", title: "start on an empty directory", run: startEmpty },
  { name: "tree", group: "memory", title: "restart with the big tree", run: restart },
  { name: "sessions", group: "memory", title: "many idle sessions", run: idleSessions },
];
