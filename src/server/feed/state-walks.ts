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
  /** When each walk was last read. The oldest walk comes first. */
  readonly #usedAtMs = new Map<StateWalk, number>();
  readonly #memory: WorkingMemory;
  readonly #claims = new Map<StateWalk, MemoryClaim>();

  constructor(clock: Clock, limits: FeedLimits, memory: WorkingMemory = UNLIMITED_MEMORY) {
    this.#memory = memory;
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Begins a walk. Returns undefined if there is no room for one yet. */
  begin(database: Database, scope: FeedScope, reason: string): StateWalk | undefined {
    const { elapsedMs, wallMs } = this.#clock.now();
    if (this.#usedAtMs.size >= this.#limits.walksMax) {
      const idle = [...this.#usedAtMs].find(([, atMs]) => elapsedMs - atMs >= this.#limits.walkIdleMs);
      if (idle === undefined) return undefined;
      this.end(idle[0]);
    }
    const claim = this.#memory.claim("change feed", () => this.end(walk));
    const walk: StateWalk = new StateWalk(database, scope, wallMs, reason, claim);
    this.#claims.set(walk, claim);
    this.#usedAtMs.set(walk, elapsedMs);
    return walk;
  }

  /** Notes that a walk is being read. Returns false if it has been ended. */
  use(walk: StateWalk): boolean {
    if (!this.#usedAtMs.has(walk)) return false;
    this.#usedAtMs.set(walk, this.#clock.now().elapsedMs);
    return true;
  }

  end(walk: StateWalk): void {
    walk.stop();
    this.#claims.get(walk)?.release();
    this.#claims.delete(walk);
    this.#usedAtMs.delete(walk);
  }

  /** Ends walks whose copies do not fit. Older walks are preferred, so that one of them gets to its end. */
  trim(): void {
    let bytes = 0;
    for (const walk of this.#usedAtMs.keys()) {
      if (bytes + walk.savedBytes > this.#limits.walkBytesMax) this.end(walk);
      else bytes += walk.savedBytes;
    }
  }
}
