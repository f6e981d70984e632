import type { ClientConnection } from "../../transport/client-port/client-connection.ts";
import type { AssembledServer } from "../assembled-server.ts";
import type { ServicePorts } from "../host-ports.ts";
import { hasPendingRequests, releaseClients } from "./client-release.ts";

type DrainContext = Pick<AssembledServer, "config" | "gateway" | "machine" | "ensemble">;

/** The time between two releases. One slow processor keeps up with the reconnects at this pace. */
export const RELEASE_INTERVAL_MS = { plain: 1, tls: 7 } as const;
/** The last step of a shutdown spreads its releases over this time, so that many clients need no drain. */
export const UNDRAINED_MS = 500;
/** The share of the shutdown timeout that a drain may take. The rest is for the transfer and the last replies. */
export const DRAIN_SHARE = 0.75;
/** The fractional parts of its multiples are spread evenly, however many there are. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
/** A connection whose requests take longer is served again, because its further requests wait meanwhile. */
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
  const beganMs = clock.now().elapsedMs;
  await releaseClients(context, { clock, timer }, clients, {
    intervalMs: (client) => (intervalOf(client) * durationMs) / pacedMs,
    begin({ id }) {
      const isMovable = machine().connections.get(id)?.move?.isMovable === true;
      if (isMovable) gateway.announceStop(id);
      else gateway.setLeaving(id, true);
      return !isMovable;
    },
    verdict({ id }, waitedMs) {
      if (!hasPendingRequests(machine().connections.get(id))) return "release";
      return waitedMs < REPLIES_MS_MAX ? "wait" : "keep";
    },
    // Without a quorum the others admit nobody, and this server's restart may be what they are waiting for.
    isOver: (left) =>
      left === 0 || gateway.size === 0 || ensemble?.lacksQuorum() || ensemble?.holdsClients() || false,
  });
  return Math.min(clock.now().elapsedMs - beganMs, durationMs);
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
