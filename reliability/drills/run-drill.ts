import type { Drill } from "./drill.ts";
import type { WriteAudit } from "./episodes.ts";
import { countWrites, writesInFiles } from "./load/ledger.ts";
import { Operator } from "./operator.ts";
import { type DrillOutcome, INTERVENTIONS, type Intervention } from "./results/outcome.ts";
import type { DrillServer } from "./site/drill-server.ts";
import { awaitService, within } from "./site/service.ts";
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
  op.site.initFiles?.add(op.members);
  if (op.ids.length > 1) for (const id of op.ids) op.listServers(id);
  if (startsStopped) return;

  // The highest voter wins against any bare quorum, so both products begin with the same leader.
  for (const servers of [op.members.slice(Math.floor((voters - 1) / 2), voters), op.members]) {
    for (const server of servers) server.launch();
    if (!(await awaitService(op.members, servers, FIRST_START_MS)))
      throw new Error("the new ensemble does not serve");
  }
  await op.startClients();
  // Otherwise the first step would meet a varying number of clients that are still connecting.
  if (!(await within(FIRST_START_MS, () => op.load.hasReachedAll)))
    throw new Error("a member of the new ensemble accepts no writes");
}

/** Lets the product recover by itself, and then takes the results. */
async function assess(op: Operator): Promise<DrillOutcome> {
  op.heal();
  op.resumeLoad();
  await op.settle();
  const hasService = await op.attempt((client) => op.ledger.write(client, "load"));
  if (hasService) await op.awaitSessions();
  const sessionsLost = sum(op.groups.map(({ lost, reconnecting }) => lost + reconnecting));
  const sessionsExcused = sum(op.groups.map(({ excused }) => excused));
  op.note(
    `sessions lost: ${op.groups.map(({ lost, timeoutMs }) => `${lost} of ${timeoutMs} ms`).join(", ")}`,
  );
  await op.pauseLoad();

  const { out, served, unserved, destroyed } = await op.episodes.end();
  const isDivided = unserved.some((name) => served.some((tree) => tree.has(name)));
  const left: Intervention = !hasService
    ? "the service"
    : out.length > 0 || isDivided
      ? "a member"
      : "nothing";
  op.note(
    `out: ${out.map(({ id }) => id).join() || "none"}; unserved: ${unserved.slice(0, 10).join(" ") || "none"}`,
  );

  const nowMs = performance.now();
  const hasOwnHalt =
    op.episodes.withHalt.size > 0 && !op.site.members.some((server) => HALT.test(server.foreignLog()));
  return {
    acknowledged: countWrites(op.ledger.acknowledged),
    unserved: countWrites(unserved),
    destroyed: countWrites(destroyed),
    episodesWithLoss: [...op.episodes.withLoss],
    sessions: sum(op.groups.map(({ clients }) => clients.length)),
    sessionsLost,
    ...op.load.outages.read(nowMs),
    hasService,
    membersOut: out.map(({ id }) => id),
    intervention: INTERVENTIONS.findLast((each) => each === left || each === op.intervention)!,
    withoutForeign: op.load.withoutForeign.read(nowMs),
    areOnlyForeignOut:
      out.length > 0 && !isDivided && out.every((server) => server.isForeign || hasOtherData(server, served)),
    ...(hasOwnHalt && {
      halt: {
        episodes: [...op.episodes.withHalt],
        isCurrent: op.episodes.isHalted,
        otherwise: { ...op.load.withoutHalt.read(nowMs), sessionsLost: sessionsLost - sessionsExcused },
      },
    }),
    ...(op.episodes.hasWaited && {
      wait: {
        isCurrent: op.episodes.isWaiting,
        otherwise: { ...op.load.withoutWait.read(nowMs), sessionsLost: sessionsLost - sessionsExcused },
      },
    }),
    figures: op.figures,
    allowances: op.allowances,
    unmet: op.unmet,
  };
}

/** To a majority that began again with empty directories, the member with the original data is the foreign one. */
function hasOtherData(server: DrillServer, served: WriteAudit["served"]): boolean {
  const own = [...writesInFiles([server.dataDir])];
  return own.length > 0 && served.length > 0 && !own.some((name) => served.some((tree) => tree.has(name)));
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
