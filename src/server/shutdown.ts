import type { Timer } from "../base/ports.ts";
import type { AssembledServer } from "./assembled-server.ts";

type ShutdownContext = Pick<AssembledServer, "gateway" | "machine" | "ensemble">;

/** How long a shutdown waits for clients that do not read their responses, in ms. */
const CLOSE_MAX_MS = 2_000;
/** Clients are released in up to this many groups, so that they do not all reconnect at once. */
const RELEASE_GROUPS_MAX = 100;
/** The delay between two groups, and between two checks of the accepted requests. */
const PAUSE_MS = 5;

/**
 * Answers the accepted requests, hands over the leadership, and releases the clients. Reading must be paused. The
 * replies come first, so that they do not depend on the hand-over. They can delay it for only half of the limit,
 * because a client that does not read its replies would otherwise prevent it.
 *
 * @param limitMs the limit for the first two steps together
 */
export async function finishClients(context: ShutdownContext, timer: Timer, limitMs: number): Promise<void> {
  context.ensemble?.beginStop();
  let isOver = false;
  const answer = async (): Promise<void> => {
    await turnEnded(timer);
    while (!isOver && hasUnanswered(context)) await pause(timer);
  };
  const finish = async (): Promise<void> => {
    const answered = answer();
    await within(timer, limitMs / 2, answered);
    if (!isOver) await context.ensemble?.resign();
    await answered;
    // The last replies are sent at the end of their turn.
    await turnEnded(timer);
  };
  await within(timer, limitMs, finish());
  isOver = true;
  await releaseInGroups(context, timer);
  const areClosed = await within(timer, CLOSE_MAX_MS, context.gateway.closeAll());
  if (!areClosed) context.gateway.destroyAll();
}

function hasUnanswered({ machine, ensemble }: ShutdownContext): boolean {
  const { outstandingRequests, connections } = machine();
  if (outstandingRequests > 0 || ensemble?.holdsClients() === true) return true;
  // Requests that wait for a client limit or for their session are not counted yet, but can still take effect.
  for (const { isLimited, held } of connections.values()) if (isLimited || held.length > 0) return true;
  return false;
}

async function releaseInGroups({ gateway }: ShutdownContext, timer: Timer): Promise<void> {
  const connections = [...gateway.connections()];
  const groupSize = Math.ceil(connections.length / RELEASE_GROUPS_MAX);
  for (const [at, connection] of connections.entries()) {
    if (at > 0 && at % groupSize === 0) await pause(timer);
    // The connections of an embedder's own `listen` port may lack this method.
    if (connection.release === undefined) connection.close();
    else connection.release();
  }
}

function turnEnded(timer: Timer): Promise<void> {
  return new Promise((resolve) => timer.soon(resolve));
}

function pause(timer: Timer): Promise<void> {
  return new Promise((resolve) => timer.after(PAUSE_MS, resolve));
}

/** Waits up to `limitMs` for `work`, and returns whether it was done in time. */
export function within(timer: Timer, limitMs: number, work: Promise<void>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = timer.after(limitMs, () => resolve(false));
    work.then(() => {
      cancel();
      resolve(true);
    }, reject);
  });
}
