import type { Log } from "../../base/ports.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { ClientMemory } from "./memory-arbiter.ts";

/** An estimate of the memory that an idle connection takes with its session. */
export const CONNECTION_BYTES = 8 * 1024;

/** The parts of a server that hold the memory of its clients. */
export interface ClientsContext {
  readonly machine: () => ServerMachine;
  readonly gateway: Pick<Gateway, "connections" | "closeConnection" | "limitOutput">;
  readonly log: Log;
}

/**
 * Lets the `MemoryArbiter` free the memory of a server's watches when the process is about to run out. `shed` closes
 * the connections that watch the most paths. Their sessions stay open.
 */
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
      // The bytes to free are converted into a number of watched paths, at the average size of one.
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
