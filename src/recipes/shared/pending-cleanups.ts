import type { Client } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import { PathMap } from "./path-map.ts";

/** Neither promise rejects. They differ only if the servers deny the cleanup, which can last indefinitely. */
interface Cleanup {
  readonly attempted: Promise<unknown>;
  readonly ended: Promise<unknown>;
}

/** The cleanups after rejected calls, by the parent of their znodes. */
const cleanups = new PathMap<Set<Cleanup>>();

export function recordCleanup(client: Client, path: string, cleanup: Cleanup): void {
  const parent = parentOf(path)!;
  const pending = cleanups.getOrCreate(client, parent, () => new Set()).add(cleanup);
  void cleanup.ended.then(() => {
    pending.delete(cleanup);
    if (pending.size === 0) cleanups.delete(client, parent);
  });
}

/**
 * A program often repeats a rejected call at once, and would then see what that call has left. Returns a promise for the
 * cleanups below `parent`, or undefined if there are none.
 */
export function pendingCleanups(
  client: Client,
  parent: string,
  until: keyof Cleanup = "attempted",
): Promise<unknown> | undefined {
  const pending = cleanups.get(client, parent);
  return pending && Promise.all(Array.from(pending, (cleanup) => cleanup[until]));
}
