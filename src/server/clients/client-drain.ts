import type { Connection } from "../../core/pipeline/connections/connection.ts";
import type { ClientConnection } from "../../transport/client-port/client-connection.ts";
import type { AssembledServer } from "../assembled-server.ts";
import type { ServicePorts } from "../host-ports.ts";
import { nextTurn, sleep } from "../timers.ts";

type DrainContext = Pick<AssembledServer, "config" | "gateway" | "machine" | "ensemble">;

/** The time between two releases. One slow processor keeps up with the reconnects at this pace. */
export const RELEASE_INTERVAL_MS = { plain: 1, tls: 7 } as const;
/** The last step of a shutdown spreads its releases over this time, so that many clients need no drain. */
export const UNDRAINED_MS = 500;
/** The share of the shutdown timeout that a drain may take. The rest is for the transfer and the last replies. */
export const DRAIN_SHARE = 0.75;
const PAUSE_MS = 20;
/** The fractional parts of its multiples are spread evenly, however many there are. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
/** A connection whose requests take longer is served again, because its pings are not read while it waits. */
export const REPLIES_MS_MAX = 500;

/** Whether a member has more clients than the other members can admit at once. */
export function needsDrain(context: DrainContext): boolean {
  if (context.ensemble === undefined || context.config.ensemble.hasApacheTiming) return false;
  return drainedClients(context).length > 0;
}

/**
 * Releases clients at a steady pace, while the member serves the others. The client ports must stay open: a client that
 * can reach no other server would otherwise lose its session before this one has even stopped.
 *
 * @returns how much of the shutdown timeout it has used
 */
export async function drainClients(
  context: DrainContext,
  { clock, timer, log }: ServicePorts,
  shutdownTimeoutMs: number,
): Promise<number> {
  const { ensemble, gateway, machine } = context;
  const clients = interleaved(drainedClients(context));
  const pacedMs = clients.reduce((sum, client) => sum + intervalOf(client), 0);
  const durationMs = Math.min(pacedMs, shutdownTimeoutMs * DRAIN_SHARE);
  if (durationMs === 0) return 0;
  log.info({ connections: clients.length, durationMs }, "releasing clients gradually before the stop");
  /** The connections that are no longer read, each with the deadline for its replies. */
  const leaving = new Map<ClientConnection, number>();
  const beganMs = clock.now().elapsedMs;
  let dueMs = beganMs;
  while (clients.length > 0 && gateway.size > 0) {
    await sleep(timer, PAUSE_MS);
    // Without a quorum the others admit nobody, and this server's restart may be what they are waiting for.
    if (ensemble?.lacksQuorum() || ensemble?.holdsClients()) break;
    const nowMs = clock.now().elapsedMs;
    const { connections } = machine();
    while (clients.length > 0 && dueMs <= nowMs) {
      const client = clients.pop()!;
      if (!client.isOpen) continue;
      dueMs += (intervalOf(client) * durationMs) / pacedMs;
      if (connections.get(client.id)?.move?.isMovable === true) gateway.announceStop(client.id);
      else leaving.set(client, nowMs + REPLIES_MS_MAX);
    }
    const finished: ClientConnection[] = [];
    for (const [client, deadlineMs] of leaving) {
      const connection = connections.get(client.id);
      const isFinished = connection === undefined || !hasPendingRequests(connection);
      if (isFinished) finished.push(client);
      if (isFinished || nowMs >= deadlineMs) leaving.delete(client);
      // The connections of an embedder's own `listen` port may lack both methods. The last step closes them.
      client.setLeaving?.(isFinished || nowMs < deadlineMs);
    }
    // The last replies are sent at the end of their turn.
    await nextTurn(timer);
    for (const client of finished) client.release?.();
  }
  return Math.min(clock.now().elapsedMs - beganMs, durationMs);
}

/** Requests that wait for a client limit or for their session are not counted yet, but can still take effect. */
export function hasPendingRequests({ outstanding, queue, isLimited, held }: Connection): boolean {
  return outstanding > 0 || queue.length > 0 || isLimited || held.length > 0;
}

function drainedClients({ gateway }: DrainContext): ClientConnection[] {
  let sumMs = 0;
  return [...gateway.connections()].filter((client) => (sumMs += intervalOf(client)) > UNDRAINED_MS);
}

/**
 * Clients that arrived together came from the same server, so most of them have the same next server in their lists.
 * In the order of arrival, one member would have to admit them all while the others wait.
 */
function interleaved(clients: readonly ClientConnection[]): ClientConnection[] {
  return clients
    .map((client, index) => ({ client, rank: (index * GOLDEN_RATIO) % 1 }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ client }) => client);
}

function intervalOf({ encryption }: ClientConnection): number {
  return RELEASE_INTERVAL_MS[encryption === undefined ? "plain" : "tls"];
}
