import { ZooKeeperError } from "../../src/client/index.ts";
import type { Drill } from "./drill.ts";
import { countWrites, writesInFiles } from "./load/ledger.ts";
import { Operator } from "./operator.ts";
import { type DrillOutcome, INTERVENTIONS, type Intervention } from "./results/outcome.ts";
import type { DrillServer } from "./site/drill-server.ts";
import { awaitService, isServing, within } from "./site/service.ts";
import { type RunSettings, Site } from "./site/site.ts";

const FIRST_START_MS = 120_000;
const HALT = /stopped serving to protect data/;

/** Runs a drill on one product. Its clients stay open, so the process should exit afterwards. */
export async function runDrill(drill: Drill, settings: RunSettings): Promise<DrillOutcome> {
  const site = new Site(drill, settings);
  const op = new Operator(site);
  try {
    await install(op, drill);
    let error: string | undefined;
    try {
      await drill.run(op);
    } catch (cause) {
      op.note((cause as Error).stack ?? String(cause));
      error = (cause as Error).message;
    }
    return { ...(await assess(op)), ...(error === undefined ? {} : { error }) };
  } finally {
    await site.close();
  }
}

async function install(op: Operator, { voters = 3, observers = 0, startsStopped }: Drill): Promise<void> {
  for (let id = 1; id <= voters + observers; id++) {
    const server = await op.site.add(id);
    if (id > voters) server.role = "observer";
  }
  if (op.ids.length > 1) for (const id of op.ids) op.listServers(id);
  if (startsStopped) return;

  // The highest voter wins against any bare quorum, so both products begin with the same leader.
  for (const servers of [op.members.slice(Math.floor((voters - 1) / 2), voters), op.members]) {
    for (const server of servers) server.launch();
    if (!(await awaitService(op.members, servers, FIRST_START_MS)))
      throw new Error("the new ensemble does not serve");
  }
  await op.startClients();
}

/** Lets the product recover by itself, and then takes the results. */
async function assess(op: Operator): Promise<DrillOutcome> {
  const { patienceMs } = op.site.settings;
  op.heal();
  op.resumeLoad();
  await op.settle();
  const hasService = await op.attempt((client) => op.ledger.write(client, "load"));
  const reconnecting = (): number => sum(op.groups.map((group) => group.reconnecting));
  if (hasService) await within(patienceMs, () => reconnecting() === 0);
  const sessionsLost = reconnecting() + sum(op.groups.map(({ lost }) => lost));
  await op.pauseLoad();

  const members = op.members.filter(({ isWanted }) => isWanted);
  const trees = await Promise.all(members.map((server) => servedWrites(op, server)));
  const served = trees.filter((tree) => tree !== undefined);
  const out = members.filter((_, index) => trees[index] === undefined);
  const acknowledged = [...op.ledger.acknowledged];
  const unserved = acknowledged.filter(
    (name) => served.length === 0 || served.some((tree) => !tree.has(name)),
  );
  const isDivided = unserved.some((name) => served.some((tree) => tree.has(name)));
  const left: Intervention = !hasService
    ? "the service"
    : out.length > 0 || isDivided
      ? "a member"
      : "nothing";
  op.note(
    `out: ${out.map(({ id }) => id).join() || "none"}; unserved: ${unserved.slice(0, 10).join(" ") || "none"}`,
  );

  await op.site.close();
  const servers = [...op.site.servers.values()];
  const stored = unserved.length === 0 ? new Set() : writesInFiles(servers.map(({ disk }) => disk));
  return {
    acknowledged: countWrites(acknowledged),
    unserved: countWrites(unserved),
    destroyed: countWrites(unserved.filter((name) => !stored.has(name))),
    sessions: sum(op.groups.map(({ clients }) => clients.length)),
    sessionsLost,
    longestOutageMs: Math.round(op.load.longestOutageMs),
    foreignVoteOutageMs: Math.round(op.load.longestOutageMs - op.load.longestUnexcusedOutageMs),
    intervention: INTERVENTIONS.findLast((each) => each === left || each === op.intervention)!,
    hasHalted:
      servers.some((server) => HALT.test(server.log())) &&
      !servers.some((server) => HALT.test(server.foreignLog())),
    areOnlyForeignOut: out.length > 0 && !isDivided && out.every(({ isForeign }) => isForeign),
    figures: op.figures,
    unmet: op.unmet,
  };
}

/** The children of the root on one server, or undefined if it does not serve. */
async function servedWrites(op: Operator, server: DrillServer): Promise<Set<string> | undefined> {
  const read = async (): Promise<Set<string> | "out" | undefined> => {
    const mode = await server.mode();
    if (!server.isRunning || mode === "none") return "out";
    if (!isServing(mode)) return undefined;
    try {
      return await op.withClient(server.id, async (client) => {
        await client.sync();
        return new Set((await client.children("/")).children);
      });
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error;
      return undefined;
    }
  };
  const tree = await within(op.site.settings.patienceMs, read);
  return tree === "out" ? undefined : tree;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
