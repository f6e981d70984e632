import { setTimeout as wait } from "node:timers/promises";
import { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { processCpuSeconds, processMemory } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import type { BenchContext } from "../bench-context.ts";
import { fillInMultis, verifyTree } from "../load/populate.ts";
import { SetupClient } from "../load/setup-client.ts";
import { setTemplate } from "../load/templates.ts";
import type { SubjectName } from "../options.ts";
import { counted } from "../report.ts";
import { inTurns, shown } from "../rounds.ts";
import { discard, STOP_TIMEOUT_MS } from "../servers/process-probes.ts";
import { awaitHandshake } from "../servers/ready-probe.ts";
import { sideOf } from "../servers/sides.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";

/** The large tree has this many times the znodes of `--znodes`. */
const FACTOR = 20;
/** After this many txns every server has begun a snapshot. The multis of the fill stay below half of it. */
const SNAP_COUNT = 50_000;
const TIMEOUT_MS = 600_000;
const STEPS = ["fill", "snapshot", "restart", "follower sync"];

/** The limits of the sample configuration, so that a sync has to work with the usual `initLimit`. */
const CONFIG = {
  initLimit: 10,
  syncLimit: 5,
  clientPortAddress: "127.0.0.1",
  snapCount: SNAP_COUNT,
  snapSizeLimitInKb: 1_000_000_000,
};

/** Waits until a summary of `mntr` has a value, and returns its last maximum. */
async function awaitMs(server: ServerProcess, summary: string): Promise<number> {
  for (const end = performance.now() + TIMEOUT_MS; performance.now() < end && server.isRunning; ) {
    const ms = Number(await server.monitored(`zk_max_${summary}`).catch(() => 0));
    if (ms > 0) return ms;
    await wait(200);
  }
  throw new Error(`no ${summary}:\n${server.log().slice(-3000)}`);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

async function causeSnapshot(port: number): Promise<void> {
  const client = await SetupClient.connect(port);
  await forEachIndex(SNAP_COUNT, 256, () => client.demand(setTemplate("/tree", 0, 4).frame, "set /tree"));
  await client.close();
}

/** Returns, for each znode: the µs of each step, the µs of CPU time of the fill and the restart, and the peak bytes. */
async function lifeOf(context: BenchContext, name: SubjectName, znodes: number): Promise<number[]> {
  const { options, scratch } = context;
  const members = await Promise.all(
    [1, 2].map(() => sideOf(name, options, { servers: 1, znodes: options.znodes * FACTOR })),
  );
  await using ensemble = await EnsembleProcesses.create({ members, baseConfig: CONFIG, scratch });
  const [first, second] = ensemble.members as [ServerProcess, ServerProcess];
  // The first server fills its tree as a standalone server.
  first.configure({}, /^server\./);
  first.launch();
  await awaitHandshake(first.port, () => first.isRunning);
  const ms = [await timed(() => fillInMultis(first.port, znodes))];
  const cpuSeconds = [processCpuSeconds(first.pid)];
  await causeSnapshot(first.port);
  ms.push(await awaitMs(first, "snapshottime"));
  const peaks = [processMemory(first.pid).peakRssBytes];
  await first.stop(STOP_TIMEOUT_MS);

  first.configure(Object.fromEntries(ensemble.members.map((each) => each.serverLine().split("="))));
  first.launch();
  // A member answers four-letter words as soon as it has loaded its data.
  const isLoaded = () => first.sendCommand("mntr").then(Boolean, () => !first.isRunning);
  ms.push(
    await timed(async () => {
      while (!(await isLoaded())) await wait(20);
    }),
  );
  cpuSeconds.push(processCpuSeconds(first.pid));
  second.launch();
  ms.push(await awaitMs(second, "follower_sync_time"));
  await verifyTree({ kind: "verifyTree", port: second.port, znodes });
  peaks.push(...[first, second].map(({ pid }) => processMemory(pid).peakRssBytes));
  await Promise.all(ensemble.members.map(discard));
  const totals = [
    ...ms.map((each) => each * 1e3),
    ...cpuSeconds.map((each) => each * 1e6),
    Math.max(...peaks),
  ];
  return shown(
    `${counted(znodes)} znodes`,
    totals.map((total) => total / znodes),
  );
}

async function scale(context: BenchContext): Promise<Measured> {
  const { subjects, znodes } = context.options;
  const figures = await inTurns(subjects, 1, async (name) => {
    const small = await lifeOf(context, name, znodes);
    const large = await lifeOf(context, name, znodes * FACTOR);
    return [...large, ...large.map((each, at) => each / small[at]!)];
  });
  const costs = [...STEPS, "fill CPU", "restart CPU"].map((step) => cost(step, "µs/znode"));
  costs.push(cost("peak RSS", "B/znode"));
  const growths = costs.map(({ name }) => cost(`${name} growth`, "×"));
  const title = `${counted(znodes * FACTOR)} znodes of 100 B, and the cost of one against ${counted(znodes)}`;
  return { title, metrics: [...costs, ...growths], figures };
}

/** Fills, snapshots, restarts and copies a large tree. It needs about 9 GiB, so it runs only when it is named. */
export const SCALE_WORKLOADS: readonly Workload[] = [
  { name: "life", title: "a very large tree", run: scale },
];
