import type { Client } from "../../client/index.ts";
import { CollisionBackoff } from "./collision-backoff.ts";
import type { Deadline } from "./deadline.ts";
import { Mutex } from "./mutex.ts";
import { PathMap } from "./path-map.ts";
import { RivalCount } from "./rival-count.ts";

/** The mutexes that are in use, by client and path. */
const mutexes = new PathMap<{ readonly mutex: Mutex; users: number; limitedUsers: number }>();

/** Runs the calls of one client for one path in turn, also if they come through different objects. */
export async function inTurn<T>(
  client: Client,
  path: string,
  deadline: Deadline,
  work: (delaysLimitedCall: () => boolean) => Promise<T>,
): Promise<T> {
  const entry = mutexes.getOrCreate(client, path, () => ({ mutex: new Mutex(), users: 0, limitedUsers: 0 }));
  const limited = Number(deadline.isLimited);
  entry.users++;
  entry.limitedUsers += limited;
  try {
    const unlock = await entry.mutex.lock(deadline);
    return await work(() => entry.limitedUsers > limited).finally(unlock);
  } finally {
    entry.limitedUsers -= limited;
    if (--entry.users === 0) mutexes.delete(client, path);
  }
}

/**
 * Repeats a read and a conditional write until `attempt` has a result. Only one of n simultaneous attempts can succeed,
 * so immediate retries would cost n * n requests. Instead, one client's calls take turns, and a client that conflicts
 * with another one backs off. After its read, `attempt` passes the number of updates so far to `onRead`.
 */
export function retryConflicts<T>(
  client: Client,
  path: string,
  deadline: Deadline,
  attempt: (onRead: (updates: number) => void) => Promise<T | undefined>,
): Promise<T> {
  return inTurn(client, path, deadline, async (delaysLimitedCall) => {
    const backoff = new CollisionBackoff();
    const rivals = new RivalCount(client);
    for (;;) {
      backoff.started();
      const result = await attempt(rivals.onRead);
      if (result !== undefined) return result;
      const count = rivals.afterConflict();
      // A rival that updates in a loop never backs off, so a growing delay would starve this call.
      if (rivals.areFew) backoff.reset();
      backoff.collided(count);
      await backoff.wait(deadline, () => delaysLimitedCall() || client.state === "closed");
    }
  });
}
