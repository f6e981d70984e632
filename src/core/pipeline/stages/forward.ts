// Input: requests from `Enqueue`, on a follower or an observer.
// Output: writes and syncs are sent to the leader (`core/zab/learner/client-relay.ts` writes the REQUEST packet). Every
// request then goes to `AwaitTurn`.
import { invariant } from "../../../base/invariant.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { LeaderAccess } from "../machine-options.ts";
import type { Stage } from "../stage.ts";

/** Forwards writes and syncs to the leader, which orders the requests of all servers. */
export class Forward implements Stage {
  readonly #leader: LeaderAccess;
  readonly #stats: ServerStats;
  readonly #next: Stage;

  constructor({ provided, stats }: Context, next: Stage) {
    invariant(provided.leader !== undefined, "a learner without a leader");
    this.#leader = provided.leader;
    this.#stats = stats;
    this.#next = next;
  }

  take(request: Request): void {
    if (request.isPending) {
      this.#leader.forward(request);
      this.#stats.observer?.reached("forward", request);
    }
    this.#next.take(request);
  }
}
