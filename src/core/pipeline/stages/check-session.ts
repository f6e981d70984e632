// Input: requests from `Throttle`.
// Output: requests of live sessions go to the next stage. Requests of a closing session are dropped without a reply
// (client-protocol 2.5).
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";

/** Drops a client's request if its session has ended. */
export class CheckSession implements Stage {
  readonly #next: Stage;

  constructor(_context: Context, next: Stage) {
    this.#next = next;
  }

  take(request: Request): void {
    if (request.isOfServer || request.session?.isClosing === false) this.#next.take(request);
  }
}
