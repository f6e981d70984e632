import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";
import { importClients, type KeptClients } from "./client-state.ts";

/**
 * Lets a new role take over the clients that were held, and submits their pending requests again, in order. The
 * caller must know that no earlier submission of these requests can still be committed.
 *
 * @param next the stage after `CheckSession`, which these requests have passed already
 * @returns the number of writes among them
 */
export function resubmit(context: Context, state: KeptClients, next: Stage): number {
  const { inboxes, connections, leases } = context;
  importClients(context, state);
  let writes = 0;
  for (const connection of state.connections) {
    const { session } = connection;
    const requests = connection.queue.drain();
    if (state.offersBulkWrites && reliesOnMissingFeature(context, connection)) {
      connections.close(connection);
      continue;
    }
    if (session !== null) leases?.kept(session);
    for (const request of requests) {
      if (connection.phase === "closed") break;
      if (request.isPending && request.operation.kind === "write") writes++;
      request.isPending = false;
      request.queue = null;
      next.take(request);
    }
    inboxes.update(connection);
  }
  return writes;
}

/**
 * ClickHouse queries the bulk operations once for each connection, so it must reconnect to learn that they are gone.
 */
function reliesOnMissingFeature({ offersBulkWrites }: Context, { dialect }: Connection): boolean {
  return dialect.kind === "keeper" && !offersBulkWrites;
}
