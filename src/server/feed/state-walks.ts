import type { Clock } from "../../base/ports.ts";
import { type MemoryClaim, UNLIMITED_MEMORY, type WorkingMemory } from "../../base/working-memory.ts";
import { StateWalk } from "../../core/feed/state-walk.ts";
import type { Database } from "../../core/tree/database.ts";
import type { FeedScope } from "../../protocol/feed.ts";
import type { FeedLimits } from "./limits.ts";

/** Bounds the number and the memory of the states that are being sent. */
export class StateWalks {
  readonly #clock: Clock;
  readonly #limits: FeedLimits;
  readonly #memory: WorkingMemory;
  /** Each walk with the time at which it was last read. The oldest walk comes first. */
  readonly #walks = new Map<StateWalk, { readonly claim: MemoryClaim; usedAtMs: number }>();

  constructor(clock: Clock, limits: FeedLimits, memory: WorkingMemory = UNLIMITED_MEMORY) {
    this.#memory = memory;
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Begins a walk. Returns undefined if there is no room for one yet. */
  begin(database: Database, scope: FeedScope, reason: string): StateWalk | undefined {
    const { elapsedMs, wallMs } = this.#clock.now();
    if (this.#walks.size >= this.#limits.walksMax) {
      const idle = [...this.#walks].find(
        ([, { usedAtMs }]) => elapsedMs - usedAtMs >= this.#limits.walkIdleMs,
      );
      if (idle === undefined) return undefined;
      this.end(idle[0]);
    }
    const claim = this.#memory.claim("change feed", () => this.end(walk));
    const walk: StateWalk = new StateWalk(database, scope, wallMs, reason, claim);
    this.#walks.set(walk, { claim, usedAtMs: elapsedMs });
    return walk;
  }

  /** Notes that a walk is being read. Returns false if it has been ended. */
  use(walk: StateWalk): boolean {
    const known = this.#walks.get(walk);
    if (known !== undefined) known.usedAtMs = this.#clock.now().elapsedMs;
    return known !== undefined;
  }

  end(walk: StateWalk): void {
    walk.stop();
    this.#walks.get(walk)?.claim.release();
    this.#walks.delete(walk);
  }

  /** Ends walks whose copies do not fit. Older walks are preferred, so that one of them gets to its end. */
  trim(): void {
    let bytes = 0;
    for (const walk of this.#walks.keys()) {
      if (bytes + walk.savedBytes > this.#limits.walkBytesMax) this.end(walk);
      else bytes += walk.savedBytes;
    }
  }
}
