import { forEachPaced } from "../../base/pacing.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import {
  type Contender,
  contenderOf,
  heldLeases,
  semaphoreOfLease,
  semaphoreOfQueue,
  splitQueue,
} from "./contenders.ts";
import type { PathsBySession } from "./read-sessions.ts";

/** A lock or a semaphore that has waiters, with the ids of the sessions. */
export interface WaitQueue {
  readonly path: string;
  readonly holders: readonly string[];
  readonly waiters: readonly string[];
}

/** The queues in which each session holds, and those in which it waits. */
export interface Waits {
  readonly holding: Map<string, WaitQueue[]>;
  readonly waiting: Map<string, WaitQueue[]>;
  /** The elections of each session. A standby is not blocked, so it is in no queue. */
  readonly elections: Map<string, { readonly path: string; readonly isLeader: boolean }[]>;
}

/** Works out who waits for whom from the names of the ephemeral znodes. */
export async function waitsOf(ephemerals: PathsBySession): Promise<Waits> {
  const byParent = new Map<string, (Contender & { readonly session: string })[]>();
  const leasesByQueue = new Map<string, { readonly name: string; readonly session: string }[]>();
  await forEachPaced(flatten(ephemerals), ([session, path]) => {
    const name = nameOf(path);
    const [contender, semaphore] = [contenderOf(name), semaphoreOfLease(path)];
    if (contender !== undefined) append(byParent, parentOf(path)!, { ...contender, session });
    else if (semaphore !== undefined) append(leasesByQueue, semaphore.queue, { name, session });
  });
  const waits: Waits = { holding: new Map(), waiting: new Map(), elections: new Map() };
  const add = (queue: WaitQueue): void => {
    for (const id of queue.holders) append(waits.holding, id, queue);
    for (const id of queue.waiters) append(waits.waiting, id, queue);
  };
  await forEachPaced(byParent, ([path, contenders]) => {
    const split = splitQueue(contenders);
    const [semaphore, leases] = [semaphoreOfQueue(path), leasesByQueue.get(path)];
    if (semaphore !== undefined && leases !== undefined) {
      const waiters = sessionsOf([...split.holders, ...split.waiters]);
      const holders = sessionsOf(heldLeases(leases, ({ session }) => session === waiters[0]));
      return add({ path: semaphore.path, holders, waiters });
    }
    const holders = new Set(split.holders.map(({ session }) => session));
    if (contenders.every(({ kind }) => kind === "candidate")) {
      for (const id of sessionsOf(contenders))
        append(waits.elections, id, { path, isLeader: holders.has(id) });
      return;
    }
    const waiters = sessionsOf(split.waiters).filter((id) => !holders.has(id));
    if (waiters.length > 0) add({ path, holders: [...holders], waiters });
  });
  return waits;
}

function sessionsOf(znodes: readonly { readonly session: string }[]): string[] {
  return [...new Set(znodes.map(({ session }) => session))];
}

function* flatten(ephemerals: PathsBySession): Iterable<readonly [string, string]> {
  for (const [session, paths] of ephemerals) for (const path of paths) yield [session, path];
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}
