import { setTimeout as wait } from "node:timers/promises";
import { LoadProcess } from "../load-process.ts";
import type { SubjectName } from "../options.ts";
import { counted, type Figures } from "../report.ts";
import { inTurns, warmUp } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import type { Stage } from "../stage.ts";
import { cost, type Measured, P99, P999, type Workload } from "../workloads.ts";

const TRICKLE = { kind: "throughput", plan: "set", connections: 6, depth: 1000, rate: 200 } as const;
/** At 200 requests a second, the JIT compilers would take minutes to notice the hot code. */
const WARMUP_LOAD = { ...TRICKLE, depth: 32, rate: 4000 };
/** A round is this many times longer than `--seconds`, because a p99.9 needs a thousand requests. */
const ROUND_FACTOR = 4;
const METRICS = [P99, P999, cost("longest stall", "ms")];
/** With Java's default backlog of 50, a crowd's connections would wait for TCP's retransmissions, not for Apache. */
export const CROWD_SETTINGS = { clientPortListenBacklog: 4096 };

async function warm(stage: Stage, cluster: Cluster): Promise<boolean> {
  const isWarm = await warmUp(cluster.pids, stage.options.warmup, (ms) =>
    stage.load.measure(cluster, WARMUP_LOAD, ms, 0),
  );
  await cluster.settle();
  return isWarm;
}

/** Measures the trickle of sets, and the stalls of the event loop, for as long as `disturbance` takes. */
async function during(
  stage: Stage,
  cluster: Cluster,
  disturbance: () => Promise<unknown>,
): Promise<number[]> {
  const takeStall = async () =>
    Math.max(...(await Promise.all(cluster.processes.map((each) => each.takeStallMs()))));
  let stallMs = Number.NaN;
  const result = await stage.load.measureDuring(cluster, TRICKLE, async () => {
    await takeStall();
    await disturbance();
    stallMs = await takeStall();
  });
  return [P99.of(result), P999.of(result), stallMs];
}

/** Sets `snapCount` so that each server rolls its log and starts a snapshot at least `perRound` times in a round. */
async function whileRolling(
  stage: Stage,
  servers: number,
  znodes: number,
  perRound: number,
): Promise<Measured> {
  const { subjects, rounds, seconds } = stage.options;
  const roundSeconds = seconds * ROUND_FACTOR;
  const settings = { snapCount: Math.ceil((roundSeconds * TRICKLE.rate) / perRound) };
  const clusterOf = (name: SubjectName) =>
    stage.cluster(name, { servers, znodes, settings, hasStallProbe: true });
  const kind = znodes > 0 ? "snapshot" : "log";
  let isCold = false;
  for (const name of subjects) if (!(await warm(stage, await clusterOf(name)))) isCold = true;
  const countFiles = () =>
    Promise.all(subjects.map(async (name) => (await clusterOf(name)).countFiles(kind)));
  const filesBefore = await countFiles();
  const figures = await inTurns(subjects, rounds, async (name) => {
    const cluster = await clusterOf(name);
    const round = await during(stage, cluster, () => wait(roundSeconds * 1000));
    await cluster.settle();
    return round;
  });
  const idle = (await countFiles()).findIndex((count, i) => count === filesBefore[i]);
  if (idle >= 0)
    throw new Error(`${subjects[idle]} finished no ${kind} while it was measured; raise --seconds`);
  return { metrics: METRICS, figures, isCold };
}

/** One side runs all its rounds before the other starts, because the pings of an idle crowd would disturb the other. */
async function whileReconnecting(stage: Stage, servers: number): Promise<Measured> {
  const { subjects, rounds, sessions } = stage.options;
  const figures: Figures = {};
  let isCold = false;
  for (const name of subjects) {
    await using cluster = await stage.startPrepared(name, {
      servers,
      settings: CROWD_SETTINGS,
      hasStallProbe: true,
    });
    using crowd = new LoadProcess(false);
    if (!(await warm(stage, cluster))) isCold = true;
    await crowd.run({ kind: "growCrowd", ports: cluster.ports, sessions });
    let seconds = 0;
    const reconnect = async (): Promise<void> => {
      const startedAt = performance.now();
      await crowd.run({ kind: "reconnectCrowd" });
      seconds = (performance.now() - startedAt) / 1000;
    };
    await reconnect(); // a warm-up
    Object.assign(
      figures,
      await inTurns([name], rounds, async () => [...(await during(stage, cluster, reconnect)), seconds]),
    );
  }
  const title = `200 sets a second while ${counted(sessions)} clients reconnect`;
  return { title, metrics: [...METRICS, cost("all reconnected", "s")], figures, isCold };
}

/** Returns the workloads that measure the slowest of a few writes while the servers have other work. */
export function tailWorkloads(servers: number): Workload[] {
  const duringSnapshots = async (stage: Stage): Promise<Measured> => ({
    ...(await whileRolling(stage, servers, stage.options.znodes, servers === 1 ? 2 : 1)),
    title: `200 sets a second during snapshots of ${counted(stage.options.znodes)} znodes`,
  });
  return [
    {
      name: "tail-snapshot",
      group: "tail",
      title: "200 sets a second during snapshots of the big tree",
      run: duringSnapshots,
    },
    {
      name: "tail-roll",
      group: "tail",
      title: "200 sets a second while the log rolls",
      run: (stage) => whileRolling(stage, servers, 0, 3),
    },
    {
      name: "tail-reconnect",
      group: "tail",
      title: "200 sets a second while many clients reconnect",
      run: (stage) => whileReconnecting(stage, servers),
    },
  ];
}
