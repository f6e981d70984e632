// The waits of a service that is shutting down. A supervisor kills a process that takes too long, so each has a limit.
import type { Client } from "../../client/index.ts";
import { Deadline } from "./deadline.ts";
import { waitWhileConnected } from "./writes.ts";

/** Long enough to reach another server, and well below the usual limits of a shutdown. */
const RECONNECT_WAIT_MS = 2000;

/** Resolves with true when `work` settles, or with false after `limitMs`. */
export function settlesWithin(work: Promise<unknown>, limitMs: number): Promise<boolean> {
  return new Deadline("waiting", { deadlineMs: limitMs }).until(Promise.allSettled([work])).then(
    () => true,
    () => false,
  );
}

/** Waits for a cleanup, but only briefly once the client is disconnected. It then continues in the background. */
export async function awaitCleanup(client: Client, cleanup: Promise<unknown>): Promise<void> {
  const hasSettled =
    (await waitWhileConnected(client, cleanup, client.session?.timeoutMs)) ||
    (await settlesWithin(cleanup, RECONNECT_WAIT_MS));
  if (hasSettled) await cleanup;
}
