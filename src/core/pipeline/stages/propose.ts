// Input: requests from `Prepare`.
// Output: each txn goes to the log and, on a leader, to the followers (`txns/quorum-of-one.ts`,
// `core/zab/leader/proposals.ts`). Every request then goes to `AwaitTurn`.
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";
import type { Broadcast } from "../txns/broadcast.ts";

/** How much larger than its request a log entry is expected to be: the header, the digest and extra txn fields. */
const ENTRY_BYTES_EXTRA = 128;

/** Proposes each txn, in the order of zxids. */
export class Propose implements Stage {
  readonly #broadcast: Broadcast;
  readonly #stats: ServerStats;
  readonly #next: Stage;

  constructor({ broadcast, stats }: Context, next: Stage) {
    this.#broadcast = broadcast;
    this.#stats = stats;
    this.#next = next;
  }

  take(request: Request): void {
    if (request.txn !== null) {
      request.entry = this.#broadcast.propose(request.txn, request.frame.length + ENTRY_BYTES_EXTRA);
      this.#stats.observer?.proposed(request.entry);
    }
    this.#next.take(request);
  }
}
