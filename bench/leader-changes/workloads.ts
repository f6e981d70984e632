import { setTimeout as wait } from "node:timers/promises";
import { transferCommand, WITH_ADMIN_SERVER } from "../../test/support/ensemble/transfer-command.ts";
import { median } from "../../test/support/figures/statistics.ts";
import { ClientProbes, COUNTS, type ProbeReport } from "../../test/support/probes/client-probes.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Metric } from "../metric.ts";
import type { SubjectName } from "../options.ts";
import type { Figures } from "../report.ts";
import { shown } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";

type Change = "kill" | "stop" | "transfer";

const SESSIONS_PER_LIBRARY = 2;
/** How long the load runs before each change. */
const RUN_IN_MS = 200;

const count = (name: string): Metric => ({ ...cost(name, "in all"), isCount: true });
const totals = (sessions: readonly ProbeReport[]): number[] =>
  COUNTS.map((_, i) => sessions.reduce((sum, { counts }) => sum + counts[i]!, 0));
const longestPause = (sessions: readonly ProbeReport[]): number =>
  Math.max(...sessions.map(({ pauseMs }) => pauseMs));

async function prepare(context: BenchContext, name: SubjectName): Promise<[Cluster, ClientProbes]> {
  const shape = { servers: 3, settings: name === "menagerie" ? WITH_ADMIN_SERVER : {} };
  return [
    await context.keep(name, () => context.start(name, shape)),
    await context.keep("probes", async () => new ClientProbes(context.scratch)),
  ];
}

/** Our servers guarantee that these sessions are undisturbed, so print the logs if one was not. */
function explain(cluster: Cluster, sessions: readonly ProbeReport[]): void {
  const affected = sessions.filter(({ counts }) => counts.some((each) => each > 0));
  if (affected.length === 0) return;
  for (const { library, ports, counts } of affected)
    console.error(`  ${library} on ${ports}: ${COUNTS.map((name, i) => `${counts[i]} ${name}`).join(", ")}`);
  for (const server of cluster.processes) console.error(server.log().slice(-3000));
}

async function changeLeader(
  context: BenchContext,
  name: SubjectName,
  change: Change,
): Promise<ProbeReport[]> {
  const [cluster, probes] = await prepare(context, name);
  const { port } = await cluster.leader();
  const survivors = cluster.ports.filter((each) => change === "transfer" || each !== port);
  for (let i = 0; i < SESSIONS_PER_LIBRARY; i++) await probes.open(survivors);
  await wait(RUN_IN_MS);
  // The first calls of a session are slow for other reasons, so only their counts are kept.
  const before = (await probes.report()).map((each) => ({ ...each, pauseMs: 0 }));
  if (change === "transfer") {
    const { exitCode, text } = await transferCommand({ address: `127.0.0.1:${port}` });
    if (exitCode !== 0) throw new Error(text);
  } else await cluster.processAt(port)[change]();
  const sessions = [...before, ...(await probes.report())];
  if (name === "menagerie") explain(cluster, sessions);
  await probes.closeSessions();
  await cluster.startStopped();
  shown(name, [longestPause(sessions), ...totals(sessions)]);
  return sessions;
}

async function measureChanges(context: BenchContext, change: Change, title: string): Promise<Measured> {
  const { subjects, changes, apacheChanges } = context.options;
  const figures: Figures = {};
  for (const name of subjects) {
    const rounds: ProbeReport[][] = [];
    const how = name === "apache" && change === "transfer" ? "stop" : change;
    while (rounds.length < (name === "apache" ? apacheChanges : changes))
      rounds.push(await changeLeader(context, name, how));
    const pauses = rounds.map(longestPause);
    figures[name] = [[Math.max(...pauses), median(pauses), ...totals(rounds.flat())]];
    await (await prepare(context, name))[0].settle();
  }
  const metrics = [cost("longest pause", "ms"), cost("median pause", "ms"), ...COUNTS.map(count)];
  return { title: `${title}, ${changes} times (Apache: ${apacheChanges})`, metrics, figures };
}

/** Restarts each server once, the leader first. Each has one session of each library that uses no other server. */
async function restartAll(context: BenchContext, name: SubjectName): Promise<number[]> {
  const [cluster, probes] = await prepare(context, name);
  const { port: leader } = await cluster.leader();
  for (const port of cluster.ports) await probes.open([port]);
  const own: ProbeReport[] = [];
  const others: ProbeReport[] = [];
  for (const port of [leader, ...cluster.ports.filter((each) => each !== leader)]) {
    await wait(RUN_IN_MS);
    await cluster.processAt(port).stop();
    await cluster.startStopped();
    const sessions = await probes.report();
    const bystanders = sessions.filter(({ ports }) => !ports.includes(port));
    if (name === "menagerie") explain(cluster, bystanders);
    others.push(...bystanders);
    own.push(...sessions.filter(({ ports }) => ports.includes(port)));
  }
  await probes.closeSessions();
  // When its server restarts, a session loses its connection and pending calls, but never a write or an event.
  const firstAlwaysCounted = COUNTS.indexOf("lost or doubled writes");
  const counts = totals(others).map((sum, i) => sum + (i < firstAlwaysCounted ? 0 : totals(own)[i]!));
  return shown(name, [...counts, totals(own)[0]!]);
}

const ROLLING_RESTART: Workload = {
  name: "rolling-restart",
  group: "leader",
  fixture: "leader changes",
  title: "rolling restart, 12 sessions: effects of the other servers' stops",
  async run(context) {
    const figures: Figures = {};
    for (const name of context.options.subjects) figures[name] = [await restartAll(context, name)];
    return { metrics: [...COUNTS.map(count), count("disconnects by the own server's stop")], figures };
  },
};

const workload = (change: Change, title: string): Workload => ({
  name: `leader-${change}`,
  group: "leader",
  fixture: "leader changes",
  title,
  run: (context) => measureChanges(context, change, title),
});

/** The workloads that count what four client libraries observe during a leader change. */
export const LEADER_CHANGE_WORKLOADS: readonly Workload[] = [
  workload("kill", "SIGKILL of the leader"),
  workload("stop", "SIGTERM of the leader"),
  workload("transfer", "leader transfer, against SIGTERM of Apache's leader"),
  ROLLING_RESTART,
];
