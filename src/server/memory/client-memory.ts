import type { Log } from "../../base/ports.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { ClientMemory } from "./memory-arbiter.ts";

/** An estimate for an idle connection with its session. */
export const CONNECTION_BYTES = 8 * 1024;

/** The parts of a server that hold the memory of its clients. */
export interface ClientsContext {
  readonly machine: () => ServerMachine;
  readonly gateway: Pick<Gateway, "connections" | "closeConnection" | "limitOutput">;
  readonly log: Log;
}

/** The watches of a server. Shedding closes the connections that have the most, and keeps their sessions. */
export function watchMemory({ machine, gateway, log }: ClientsContext): ClientMemory {
  return {
    isOnHeap: true,
    bytes: () => machine().watches.bytes,
    shed(bytes, reason) {
      const { watches } = machine();
      const watchers = [...gateway.connections()].map(({ id, peerAddress }) => ({
        id,
        peerAddress,
        count: watches.pathCountOf(id),
      }));
      const total = watchers.reduce((sum, { count }) => sum + count, 0);
      let left = (total * bytes) / watches.bytes;
      for (const { id, peerAddress, count } of watchers.sort((a, b) => b.count - a.count)) {
        if (left <= 0 || count === 0) return;
        left -= count;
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
