import { setTimeout as wait } from "node:timers/promises";
import type { BenchContext } from "../bench-context.ts";
import type { LoadResult } from "../load/jobs.ts";
import { LoadProcess } from "../load-process.ts";
import type { SubjectName } from "../options.ts";
import { counted, type Figures, type Pooled } from "../report.ts";
import { inTurns, warmUp } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import type { ClusterShape } from "../servers/cluster-shape.ts";
import { takeStallMs } from "../servers/process-probes.ts";
import { cost, type Measured, P99, P999, type Workload } from "../workloads.ts";

const TRICKLE = { kind: "throughput", plan: "set", connections: 6, depth: 1000, rate: 200 } as const;
/** At 200 requests a second, the JIT compilers would take minutes to notice the hot code. */
const WARMUP_LOAD = { ...TRICKLE, depth: 32, rate: 4000 };
/** A round is this many times longer than `--seconds`, because a p99.9 needs a thousand requests. */
const ROUND_FACTOR = 4;
const METRICS = [P99, P999, cost("longest stall", "ms")];
/** With Java's default backlog of 50, a connection storm would wait for TCP retransmissions rather than for Apache. */
export const HERD_SETTINGS = { clientPortListenBacklog: 4096 };

async function warm(context: BenchContext, cluster: Cluster): Promise<boolean> {
  const isWarm = await warmUp(cluster.pids, context.options.warmup, (ms) =>
    context.load.measure(cluster, WARMUP_LOAD, ms, 0),
  );
  await cluster.settle();
  return isWarm;
}

/** The rounds of one workload. A round has too few requests for a p99.9, so the figures are those of all rounds. */
class Trickles {
  /** For each side, the percentiles of all its requests and its longest stall. */
  readonly pooled: Pooled = {};
  readonly #context: BenchContext;
  readonly #rounds: Record<SubjectName, (LoadResult & { stallMs: number })[]> = {
    apache: [],
    baseline: [],
    menagerie: [],
  };

  constructor(context: BenchContext) {
    this.#context = context;
  }

  /** Measures the trickle of sets, and the stalls of the event loop, for as long as `disturbance` takes. */
  async during(name: SubjectName, cluster: Cluster, disturbance: () => Promise<unknown>): Promise<number[]> {
    const takeStall = async () => Math.max(...(await Promise.all(cluster.processes.map(takeStallMs))));
    let stallMs = Number.NaN;
    const result = await this.#context.load.measureDuring(cluster, TRICKLE, async () => {
      await takeStall();
      await disturbance();
      stallMs = await takeStall();
    });
    const all = this.#rounds[name];
    all.push({ ...result, stallMs });
    this.pooled[name] = [P99.ofAll(all), P999.ofAll(all), Math.max(...all.map((each) => each.stallMs))];
    return [P99.of(result), P999.of(result), stallMs];
  }
}

/** Measures rounds of a fixed length. With `needsSnapshot`, the servers must write one in every round. */
async function timedRounds(
  context: BenchContext,
  shape: ClusterShape,
  needsSnapshot = false,
): Promise<Measured> {
  const { subjects, rounds, seconds } = context.options;
  let isCold = false;
  for (const name of subjects) if (!(await warm(context, await context.cluster(name, shape)))) isCold = true;
  const trickles = new Trickles(context);
  const figures = await inTurns(subjects, rounds, async (name) => {
    const cluster = await context.cluster(name, shape);
    const filesBefore = cluster.snapshotCount;
    const round = await trickles.during(name, cluster, () => wait(seconds * ROUND_FACTOR * 1000));
    await cluster.settle();
    if (needsSnapshot && cluster.snapshotCount === filesBefore)
      throw new Error(`${name} finished no snapshot in a round; raise --seconds`);
    return round;
  });
  return { metrics: METRICS, figures, pooled: trickles.pooled, isCold };
}

/** Sets `snapCount` so that each server rolls its log and starts a snapshot at least `perRound` times in a round. */
function whileRolling(
  context: BenchContext,
  servers: number,
  znodes: number,
  perRound: number,
): Promise<Measured> {
  const settings = {
    snapCount: Math.ceil((context.options.seconds * ROUND_FACTOR * TRICKLE.rate) / perRound),
  };
  return timedRounds(context, { servers, znodes, settings, hasStallProbe: true }, true);
}

/** Servers that never roll their log or write a snapshot, so that the client herd is the only disturbance. */
const steadyShape = (servers: number): ClusterShape => ({
  servers,
  settings: { ...HERD_SETTINGS, snapCount: 100_000_000 },
  hasStallProbe: true,
});

/** One side runs all its rounds before the other starts, because the pings of its idle herd would disturb the other. */
async function whileReconnecting(context: BenchContext, servers: number): Promise<Measured> {
  const { subjects, rounds, sessions } = context.options;
  const figures: Figures = {};
  const trickles = new Trickles(context);
  let isCold = false;
  for (const name of subjects) {
    const cluster = await context.cluster(name, steadyShape(servers));
    using herd = new LoadProcess(false);
    if (!(await warm(context, cluster))) isCold = true;
    await herd.run({ kind: "growHerd", ports: cluster.ports, sessions });
    let seconds = 0;
    const reconnect = async (): Promise<void> => {
      const startedAt = performance.now();
      await herd.run({ kind: "reconnectHerd" });
      seconds = (performance.now() - startedAt) / 1000;
    };
    await reconnect(); // a warm-up
    Object.assign(
      figures,
      await inTurns([name], rounds, async () => [
        ...(await trickles.during(name, cluster, reconnect)),
        seconds,
      ]),
    );
    // The herd's sessions would expire during the other side's rounds.
    await context.drop(name);
  }
  const title = `200 sets a second while ${counted(sessions)} clients reconnect`;
  return {
    title,
    metrics: [...METRICS, cost("all reconnected", "s")],
    figures,
    pooled: trickles.pooled,
    isCold,
  };
}

/** Returns the workloads that measure the tail latency of a light write load while the servers have other work. */
export function tailWorkloads(servers: number): Workload[] {
  const duringSnapshots = async (context: BenchContext): Promise<Measured> => ({
    ...(await whileRolling(context, servers, context.options.znodes, servers === 1 ? 2 : 1)),
    title: `200 sets a second during snapshots of ${counted(context.options.znodes)} znodes`,
  });
  return [
    {
      name: "tail-snapshot",
      group: "tail",
      title: "200 sets a second during snapshots of the big tree",
      run: duringSnapshots,
    },
    {
      name: "tail-floor",
      fixture: `no faults ${servers}`,
      group: "tail",
      title: "200 sets a second and nothing else (the floor)",
      run: (context) => timedRounds(context, steadyShape(servers)),
    },
    {
      name: "tail-reconnect",
      fixture: `no faults ${servers}`,
      group: "tail",
      title: "200 sets a second while many clients reconnect",
      run: (context) => whileReconnecting(context, servers),
    },
  ];
}
