// Input: requests from `Enqueue`, on a leader.
// Output: requests go to `Prepare`. If the epoch has run out of zxids or is being changed, writes are held until the
// next epoch begins.
import { Fifo } from "../../../base/fifo.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { EpochGuard } from "../machine-options.ts";
import type { Stage } from "../stage.ts";
import type { Broadcast } from "../txns/broadcast.ts";

/** Holds writes during an epoch change or a leader transfer (`epoch-roll.ts`, `outgoing-transfer.ts` in `core/zab`). */
export class AwaitEpoch implements Stage {
  readonly #epochs: EpochGuard | undefined;
  readonly #broadcast: Broadcast;
  readonly #next: Stage;
  readonly #held = new Fifo<Request>();

  constructor({ broadcast, provided }: Context, next: Stage) {
    this.#epochs = provided.epochs;
    this.#broadcast = broadcast;
    this.#next = next;
  }

  take(request: Request): void {
    if (request.isPending && this.#mustWait()) this.#held.push(request);
    else this.#next.take(request);
  }

  /** Releases held writes into the new epoch, stopping if that epoch runs out of zxids too. */
  epochBegun(): void {
    while (this.#held.length > 0 && !this.#mustWait()) this.#next.take(this.#held.shift()!);
  }

  #mustWait(): boolean {
    return this.#epochs?.mustWait(this.#broadcast.proposed) ?? false;
  }
}
