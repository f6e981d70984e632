import { setTimeout as wait } from "node:timers/promises";
import { median } from "../../test/support/figures/statistics.ts";
import { COUNTS } from "../../test/support/probes/client-probes.ts";
import { type Disturbance, inAll, MovingClients } from "../../test/support/probes/moving-clients.ts";
import { processMemory } from "../../test/support/processes/proc.ts";
import { ProxyProcess } from "../../test/support/servers/proxy-process.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Load } from "../load/jobs.ts";
import { LoadProcess, type LoadTarget } from "../load-process.ts";
import type { SubjectName } from "../options.ts";
import type { Figures } from "../report.ts";
import { inTurns, shown, warmUp } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { DEEP } from "../suites/loads.ts";
import { CPU_COST, cost, type Measured, P50, RATE, RESIDENT, type Workload } from "../workloads.ts";

/** How long the load runs before each fault. */
const RUN_IN_MS = 1200;
const WARMUP_MS = 3000;
const SESSIONS = 1000;
const MIB = 1024 * 1024;

const addressesOf = ({ ports }: Cluster): string => ports.map((port) => `127.0.0.1:${port}`).join();

/** Ends and starts a server `count` times, and returns what the clients observed each time. */
async function disturb(
  context: BenchContext,
  name: SubjectName,
  how: "stop" | "kill",
  count: number,
): Promise<Disturbance[]> {
  await using cluster = await context.start(name, { servers: 3 });
  await using proxy = name === "menagerie" ? await ProxyProcess.start(addressesOf(cluster)) : undefined;
  await using clients = new MovingClients(context.scratch);
  await clients.open(addressesOf(cluster), proxy?.address);
  await wait(WARMUP_MS);
  const observed: Disturbance[] = [];
  let order: number[] = [];
  for (let i = 0; i < count; i++) {
    // Each round ends every server once. The leader of that moment comes last, as in the maintenance guide.
    if (order.length === 0) {
      const { port: leader } = await cluster.leader();
      order = [...cluster.ports.filter((port) => port !== leader), leader];
    }
    await wait(RUN_IN_MS);
    // A starting server takes the processors that it would have to itself on a machine of its own.
    const { counts, details } = await clients.observe();
    await cluster.processAt(order.shift()!)[how]();
    const each = inAll([{ pauseMs: 0, counts, details }, await clients.observe()]);
    await cluster.startStopped();
    observed.push(each);
    shown(name, [each.pauseMs, ...each.counts]);
  }
  observed.push(inAll([observed.pop()!, { ...(await clients.observe()), pauseMs: 0 }]));
  const { details } = inAll(observed);
  if (proxy !== undefined && details.length > 0) console.error([...details, proxy.log].join("\n"));
  return observed;
}

async function measureFaults(context: BenchContext, how: "stop" | "kill"): Promise<Measured> {
  const { subjects, restarts, changes, apacheChanges } = context.options;
  const [ours, theirs] = how === "stop" ? [restarts, Math.ceil(apacheChanges / 3)] : [changes, apacheChanges];
  const figures: Figures = {};
  for (const name of subjects) {
    const count = (name === "apache" ? theirs : ours) * (how === "stop" ? 3 : 1);
    const observed = await disturb(context, name, how, count);
    const { pauseMs, counts } = inAll(observed);
    figures[name] = [[pauseMs, median(observed.map((each) => each.pauseMs)), ...counts]];
  }
  const counts = COUNTS.map((name) => ({ ...cost(name, "in all"), isCount: true }));
  return {
    title: `${how === "stop" ? "rolling restarts" : "kills of any member"} behind the proxy: ${ours} (Apache: ${theirs})`,
    metrics: [cost("longest pause", "ms"), cost("median pause", "ms"), ...counts],
    figures,
  };
}

/** A standalone server of that side, and for ours also the way through a proxy. Both are warm for `load`. */
async function warmTargets(
  context: BenchContext,
  name: SubjectName,
  load: Load,
): Promise<{ direct: LoadTarget; measured: LoadTarget }> {
  const direct = await context.cluster(name, { servers: 1 });
  const proxy =
    name === "menagerie"
      ? await context.keep("proxy", () => ProxyProcess.start(addressesOf(direct)))
      : undefined;
  const measured = proxy === undefined ? direct : { ports: [proxy.port], pids: [proxy.pid, ...direct.pids] };
  await warmUp(measured.pids, context.options.warmup, (ms) => context.load.measure(measured, load, ms, 0));
  return { direct, measured };
}

async function measureSteady(context: BenchContext, shape: typeof DEEP): Promise<Measured> {
  const { subjects, rounds, seconds } = context.options;
  const load: Load = { kind: "throughput", plan: "get", ...shape };
  const targets = new Map<SubjectName, Awaited<ReturnType<typeof warmTargets>>>();
  for (const name of subjects) targets.set(name, await warmTargets(context, name, load));
  const run = (target: LoadTarget) => context.load.measure(target, load, seconds * 1000);
  const figures = await inTurns(subjects, rounds, async (name) => {
    const { direct, measured } = targets.get(name)!;
    const result = await run(measured);
    if (shape.depth > 1) return [RATE.of(result), CPU_COST.of(result)];
    return [P50.of(result), name === "apache" ? Number.NaN : P50.of(result) - P50.of(await run(direct))];
  });
  return { metrics: shape.depth > 1 ? [RATE, CPU_COST] : [P50, cost("added by the proxy", "ms")], figures };
}

async function measureMemory(context: BenchContext): Promise<Measured> {
  await using cluster = await context.startPrepared("menagerie", { servers: 3 });
  await using proxy = await ProxyProcess.start(addressesOf(cluster));
  const residentMib = (): number => processMemory(proxy.pid).rssBytes / MIB;
  let idleMib: number;
  {
    using herd = new LoadProcess(false);
    await herd.run({ kind: "growHerd", ports: [proxy.port], sessions: SESSIONS });
    await cluster.processes[0]!.stop();
    await cluster.startStopped();
    await wait(5000);
    await herd.run({ kind: "pingHerd" });
    idleMib = residentMib();
  }
  const load: Load = { kind: "throughput", plan: "mix", connections: SESSIONS, depth: 1 };
  await context.load.measure(
    { ports: [proxy.port], pids: [proxy.pid] },
    load,
    context.options.seconds * 1000,
    2000,
  );
  const figures = { menagerie: [shown("menagerie", [idleMib, processMemory(proxy.pid).peakRssBytes / MIB])] };
  const metrics = ["idle RSS", "busy peak RSS"];
  return { metrics: metrics.map((name) => ({ ...RESIDENT, name })), figures };
}

/** The workloads of `npm run bench -- proxy`. They compare our servers behind a proxy with Apache's without one. */
export const PROXY_WORKLOADS: readonly Workload[] = [
  {
    name: "restart",
    group: "faults",
    title: "rolling restarts",
    run: (context) => measureFaults(context, "stop"),
  },
  {
    name: "kill",
    group: "faults",
    title: "kills of any member",
    run: (context) => measureFaults(context, "kill"),
  },
  {
    name: "latency",
    group: "cost",
    fixture: "proxy",
    title: "get 1 KiB, 1 × 1",
    run: (context) => measureSteady(context, { connections: 1, depth: 1 }),
  },
  {
    name: "get-8x32",
    group: "cost",
    fixture: "proxy",
    title: "get 1 KiB, 8 × 32",
    run: (context) => measureSteady(context, DEEP),
  },
  { name: "memory", group: "cost", title: "the proxy with 1,000 sessions", run: measureMemory },
];
