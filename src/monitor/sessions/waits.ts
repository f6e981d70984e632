import { forEachPaced } from "../../base/pacing.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import { type Contender, contenderOf, splitQueue } from "./contenders.ts";
import type { PathsBySession } from "./read-sessions.ts";

/** A lock that has waiters, with the ids of the sessions. */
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
  await forEachPaced(flatten(ephemerals), ([session, path]) => {
    const contender = contenderOf(nameOf(path));
    if (contender !== undefined) append(byParent, parentOf(path)!, { ...contender, session });
  });
  const waits: Waits = { holding: new Map(), waiting: new Map(), elections: new Map() };
  await forEachPaced(byParent, ([path, contenders]) => {
    const split = splitQueue(contenders);
    const holders = new Set(split.holders.map(({ session }) => session));
    if (contenders.every(({ kind }) => kind === "candidate")) {
      for (const id of new Set(contenders.map(({ session }) => session)))
        append(waits.elections, id, { path, isLeader: holders.has(id) });
      return;
    }
    const waiters = new Set(split.waiters.map(({ session }) => session).filter((id) => !holders.has(id)));
    if (waiters.size === 0) return;
    const queue = { path, holders: [...holders], waiters: [...waiters] };
    for (const id of holders) append(waits.holding, id, queue);
    for (const id of waiters) append(waits.waiting, id, queue);
  });
  return waits;
}

function* flatten(ephemerals: PathsBySession): Iterable<readonly [string, string]> {
  for (const [session, paths] of ephemerals) for (const path of paths) yield [session, path];
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}
