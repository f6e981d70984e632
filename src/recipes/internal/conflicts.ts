import type { Client } from "../../client/index.ts";
import { CollisionBackoff } from "./collision-backoff.ts";
import type { Deadline } from "./deadline.ts";
import { Mutex } from "./mutex.ts";
import { PathMap } from "./path-map.ts";

/** The mutexes that are in use, by client and path. */
const mutexes = new PathMap<{ readonly mutex: Mutex; users: number }>();

/** Runs the calls of one client for one path in turn, also if they come through different objects. */
export async function inTurn<T>(
  client: Client,
  path: string,
  deadline: Deadline,
  work: () => Promise<T>,
): Promise<T> {
  const entry = mutexes.getOrCreate(client, path, () => ({ mutex: new Mutex(), users: 0 }));
  entry.users++;
  try {
    const unlock = await entry.mutex.lock(deadline);
    return await work().finally(unlock);
  } finally {
    if (--entry.users === 0) mutexes.delete(client, path);
  }
}

/**
 * Repeats a read and a conditional write until `attempt` has a result. Only one of n simultaneous attempts can succeed,
 * so immediate retries would cost n * n requests. Instead, one client's calls take turns, and a client that conflicts
 * with another one backs off.
 */
export function retryConflicts<T>(
  client: Client,
  path: string,
  deadline: Deadline,
  attempt: () => Promise<T | undefined>,
): Promise<T> {
  return inTurn(client, path, deadline, async () => {
    const backoff = new CollisionBackoff();
    for (;;) {
      backoff.started();
      const result = await attempt();
      if (result !== undefined) return result;
      backoff.collided();
      await backoff.wait(deadline);
    }
  });
}
