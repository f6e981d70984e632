import type { Log } from "../../base/ports.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { ClientMemory } from "./memory-arbiter.ts";

/** Estimates for an idle connection with its session, and for a watch on a path of its own. */
export const CONNECTION_BYTES = 8 * 1024;
export const WATCH_BYTES = 256;

/** The parts of a server that hold the memory of its clients. */
export interface ClientsContext {
  readonly machine: () => ServerMachine;
  readonly gateway: Pick<Gateway, "size" | "connections" | "closeConnection">;
  readonly log: Log;
}

/** The watches of a server. Shedding closes the connections that have the most, and keeps their sessions. */
export function watchMemory({ machine, gateway, log }: ClientsContext): ClientMemory {
  return {
    isOnHeap: true,
    bytes: () => machine().watches.watchCount * WATCH_BYTES,
    shed(bytes, reason) {
      const { watches } = machine();
      const watchers = [...gateway.connections()].map(({ id, peerAddress }) => ({
        id,
        peerAddress,
        count: watches.pathCountOf(id),
      }));
      let leftBytes = bytes;
      for (const { id, peerAddress, count } of watchers.sort((a, b) => b.count - a.count)) {
        if (leftBytes <= 0 || count === 0) return;
        leftBytes -= count * WATCH_BYTES;
        const advice = "Give the server more memory, or limit watches with clientLimits";
        log.warn(
          { peer: peerAddress },
          `closing a connection that watches ${count} paths: ${reason}. ${advice}`,
        );
        gateway.closeConnection(id);
      }
    },
  };
}
