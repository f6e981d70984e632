// The steps of generated drills. Their arguments are plain data, and each is allowed in any state, so that any part of a
// sequence can run. A step that changes files or configuration first stops the servers concerned, and leaves them stopped.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Operator } from "../operator.ts";
import { copyFiles, type DrillServer, USUAL_DIRECTORY } from "../site/drill-server.ts";
import { hasActiveMajority } from "../site/service.ts";

export type RestartOrder = "leader last" | "leader first" | number[];

/** The files that Apache and our first release do not write. */
const OWN_FILES = /^safety\./;

/** The servers of these ids that exist, because the step that adds one may have been shrunk away. */
const known = (op: Operator, ids: number[]): number[] =>
  ids.filter((id) => op.site.members.some(({ sid }) => sid === id));

async function onKnown(op: Operator, ids: number[], step: (ids: number[]) => unknown): Promise<void> {
  if (known(op, ids).length > 0) await step(known(op, ids));
}

async function change(op: Operator, ids: number[], edit: (server: DrillServer) => unknown): Promise<void> {
  await stop(op, ids);
  for (const id of known(op, ids)) await edit(op.server(id));
}

export const start = (op: Operator, ids: number[]): Promise<void> =>
  onKnown(op, ids, (each) => op.start(...each));
export const stop = (op: Operator, ids: number[]): Promise<void> =>
  onKnown(op, ids, (each) => op.stop(...each));
export const kill = (op: Operator, ids: number[]): Promise<void> =>
  onKnown(op, ids, (each) => op.kill(...each));
export const freeze = (op: Operator, ids: number[]): Promise<void> =>
  onKnown(op, ids, (each) => op.freeze(...each));
export const pauseLoad = (op: Operator): Promise<void> => op.pauseLoad();
export const endEpisode = (op: Operator): Promise<unknown> => op.episodes.end();
export const wait = (op: Operator, ms: number): Promise<void> => op.wait(ms);

export async function failDuringWrite(op: Operator): Promise<void> {
  if (!hasActiveMajority(op.members)) await op.start();
  await op.failDuringWrite();
}

export async function heal(op: Operator): Promise<void> {
  op.heal();
  await op.settle();
}

/** Writes if a majority is running. The time that this takes counts as an outage even while the load is paused. */
export async function write(op: Operator): Promise<void> {
  if (!hasActiveMajority(op.members)) return;
  const wasPaused = !op.load.isRunning;
  op.resumeLoad();
  await op.write(10);
  if (wasPaused) await op.pauseLoad();
}

/** Starts the members other than the one that led last. */
export const startAllButLeader = (op: Operator): Promise<void> =>
  start(
    op,
    op.ids.filter((id) => id !== op.lastLeader),
  );

export async function restartLeader(op: Operator): Promise<void> {
  const leader = await op.findLeader();
  if (leader !== undefined) await op.restart(leader);
}

function roll(op: Operator, order: RestartOrder, edit?: (server: DrillServer) => unknown): Promise<void> {
  return op.rollingRestart(edit, typeof order === "string" ? order : known(op, order));
}

export const rollingRestart = (op: Operator, order: RestartOrder): Promise<void> => roll(op, order);

export const rollingSwitch = (op: Operator, product: string, order: RestartOrder): Promise<void> =>
  roll(op, order, ({ id }) => op.use(product, id));

/** Restores the right `dataDir`, `myid` and server list. */
export const rollingCorrection = (op: Operator, order: RestartOrder): Promise<void> =>
  roll(op, order, (server) => {
    server.useDirectory(USUAL_DIRECTORY);
    server.writeMyid(server.id);
    op.listServers(server.id);
  });

export const use = (op: Operator, ids: number[], product: string): Promise<void> =>
  change(op, ids, ({ id }) => op.use(product, id));

export const wrongDataDir = (op: Operator, ids: number[]): Promise<void> =>
  change(op, ids, (server) => server.useDirectory("mistaken"));

export const wrongMyid = (op: Operator, ids: number[], myid: number): Promise<void> =>
  change(op, ids, (server) => server.writeMyid(myid));

export const emptyDirectory = (op: Operator, ids: number[]): Promise<void> =>
  change(op, ids, (server) => server.empty());

export const deleteEpochFiles = (op: Operator, ids: number[]): Promise<void> =>
  change(op, ids, (server) => server.deleteFiles(/^(accepted|current)Epoch$/));

export const deleteOwnFiles = (op: Operator, ids: number[]): Promise<void> =>
  change(op, ids, (server) => server.deleteFiles(OWN_FILES));

export const foreignDirectory = (op: Operator, ids: number[], elections: number): Promise<void> =>
  change(op, ids, ({ id }) => op.giveForeignFiles(id, elections));

const oldCopy = (op: Operator, id: number): string => join(op.site.settings.directory, `old-${id}`);

/** Copies the files of all members, frozen for that moment as in a snapshot of their virtual machines. */
export async function saveCopies(op: Operator): Promise<void> {
  const running = op.members.filter(({ isRunning, isPaused }) => isRunning && !isPaused);
  for (const server of running) server.pause();
  for (const { id, files } of op.members) {
    rmSync(oldCopy(op, id), { recursive: true, force: true });
    copyFiles(files, oldCopy(op, id));
  }
  for (const server of running) server.resume();
}

/** Puts back what {@link saveCopies} saved. */
export const oldDirectory = (op: Operator, ids: number[]): Promise<void> =>
  change(
    op,
    ids,
    (server) => existsSync(oldCopy(op, server.id)) && server.replaceFiles(oldCopy(op, server.id)),
  );

/** Exchanges the files of two servers, with or without their `myid`. */
export async function swapDirectories(op: Operator, a: number, b: number, withMyid: boolean): Promise<void> {
  if (known(op, [a, b]).length < 2) return;
  await op.stop(a, b);
  const [first, second] = op.servers(a, b) as [DrillServer, DrillServer];
  const copy = op.saveFiles(a, "swapped");
  const wereForeign = [first.isForeign, second.isForeign] as const;
  first.replaceFiles(second.files);
  second.replaceFiles(copy);
  [second.isForeign, first.isForeign] = wereForeign;
  rmSync(copy, { recursive: true });
  if (!withMyid) return;
  first.writeMyid(b);
  second.writeMyid(a);
}

/** Gives servers another list of servers. An empty one makes each a standalone server, which the operator confirms. */
export const listServers = (op: Operator, ids: number[], listed: number[]): Promise<void> =>
  change(op, ids, (server) => {
    const servers = known(op, listed);
    op.listServers(server.id, servers);
    if (servers.length < 2) server.deleteFiles(/^safety\.committed$/);
  });

/** Adds a voter, by reconfig if that is enabled, and otherwise by a rolling restart. */
export async function addVoter(op: Operator, id: number): Promise<void> {
  if (op.site.members.some(({ sid }) => sid === id)) return;
  const server = await op.addServer(id);
  await op.start(id);
  if (op.site.setup.reconfig) {
    await op.reconfig({ add: [id] });
    return;
  }
  server.isMember = true;
  await roll(op, "leader last", (each) => op.listServers(each.id));
}

/** Removes a member in the same way, and forgets to stop it. */
export async function removeMember(op: Operator, id: number): Promise<void> {
  if (!op.ids.includes(id)) return;
  if (op.site.setup.reconfig) {
    await op.reconfig({ remove: [id] });
    return;
  }
  op.server(id).isMember = false;
  await roll(op, "leader last", (each) => op.listServers(each.id));
}

export const isolate = (op: Operator, ids: number[]): Promise<void> =>
  onKnown(op, ids, (each) => op.hazards.isolate(...each));

export async function slowLink(
  op: Operator,
  from: number,
  to: number,
  bytesPerSecond: number,
): Promise<void> {
  if (known(op, [from, to]).length < 2) return;
  op.hazards.slowLink(from, to, bytesPerSecond);
  // Enough for a backlog of four seconds.
  if (hasActiveMajority(op.members)) await op.write(8, Buffer.alloc(bytesPerSecond / 2));
}

export const slowReader = (op: Operator, id: number): Promise<void> =>
  onKnown(op, [id], () => op.slowReader(id));

export const slowDisk = (op: Operator, id: number, delayMs: number): Promise<void> =>
  onKnown(op, [id], () => op.hazards.slowDisk(id, delayMs));

/** Fills a disk, and uses up the space that the log has preallocated. */
export const fillDisk = (op: Operator, id: number): Promise<void> =>
  onKnown(op, [id], async () => {
    op.hazards.fillDisk(id);
    if (hasActiveMajority(op.members)) await op.write(4, Buffer.alloc(40_000));
  });

export const stepClock = (op: Operator, id: number, offsetSeconds: number): Promise<void> =>
  onKnown(op, [id], () => op.hazards.stepClock(id, offsetSeconds));

export async function breakNameService(op: Operator, how: "failing" | "hanging"): Promise<void> {
  op.hazards.breakNameService(how);
}
