// Input: requests from `Throttle`.
// Output: requests of live sessions go to the next stage. Requests of a closing session are dropped without a reply
// (client-protocol 2.5).
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";

/** Restarts the session's timeout on each client request, and drops the request if the session has ended. */
export class CheckSession implements Stage {
  readonly #context: Context;
  readonly #next: Stage;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#next = next;
  }

  take(request: Request): void {
    const { leases, sessions, turn } = this.#context;
    const { session } = request;
    if (!request.isOfServer && (session === null || !sessions.touch(session, turn.elapsedMs))) return;
    if (session !== null && request.connection !== null) leases?.active(session);
    this.#next.take(request);
  }
}
