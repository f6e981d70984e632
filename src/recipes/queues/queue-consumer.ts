import type { Client } from "../../client/index.ts";
import { CollisionBackoff } from "../shared/collision-backoff.ts";
import type { Deadline } from "../shared/deadline.ts";
import { Mutex } from "../shared/mutex.ts";
import { creationCount } from "../shared/sequence-end.ts";
import type { Wakeup } from "../shared/wakeup.ts";
import { QueueIndex } from "./queue-index.ts";
import { itemsToTake, type QueueLayout } from "./queue-layout.ts";
import { type QueuePaths, QueueReads } from "./queue-reads.ts";

/** `missed` means that another consumer was faster, and `skipped` that this one cannot use the item. */
export type Claim<R> = { readonly item: R } | "missed" | "skipped";

/** `deferred` leaves the item first in the queue, and ends the search as if none were available. */
export type Claimer<R> = (name: string, wasSkipped: boolean) => Promise<Claim<R> | "deferred">;

/** Up to these lengths, a listing is the cheapest way to find an item, and to wait for one. */
const LISTED_TO_TAKE_MAX = 16;
const LISTED_TO_WAIT_MAX = 200;
/** After this many misses the consumer updates its index again. */
const MISSES_MAX = 2;
/** Adding and removing the watches of a long queue takes as many requests as this many updates of its index. */
const DEFERRALS_TO_WATCH = 4;
/** A listing drops the names of deleted items, and finds cached skipped items that have been repaired. */
const INDEX_AGE_MS_MAX = 300_000;

/** Claims the first available item of a queue, at a cost that does not grow with the queue's length. */
export class QueueConsumer {
  readonly #reads: QueueReads;
  readonly #path: string;
  readonly #layout: QueueLayout;
  readonly #mutex = new Mutex();
  readonly #backoff = new CollisionBackoff();
  readonly #cachesSkipped: boolean;
  /** The calls that have found no item and are waiting. */
  readonly #waiting = new WeakSet<Wakeup>();
  #skipped = new Set<string>();
  #index: QueueIndex | undefined;
  #listedMs = 0;
  /** The number of consecutive searches that were deferred. */
  #deferrals = 0;

  /** With `cachesSkipped`, a skipped item of a long queue is not read again for each claim. */
  constructor(client: Client, paths: QueuePaths, layout: QueueLayout, { cachesSkipped = false } = {}) {
    this.#cachesSkipped = cachesSkipped;
    this.#reads = new QueueReads(client, paths);
    this.#path = paths.items;
    this.#layout = layout;
  }

  /** Returns the first `count` items that were available at the last search. */
  peek(count: number): string[] {
    return this.#index?.first(count, this.#skipped) ?? [];
  }

  /** Resolves with undefined if no item is available. `wakeup` is then notified when that may have changed. */
  async claim<R>(claimer: Claimer<R>, deadline: Deadline, wakeup?: Wakeup): Promise<R | undefined> {
    for (;;) {
      await this.#backoff.wait(deadline);
      const unlock = await this.#mutex.lock(deadline);
      try {
        const result = await this.#attempt(claimer, deadline, wakeup);
        if (result === "deferred") return undefined;
        if (result !== "missed") return result?.item;
      } finally {
        unlock();
      }
    }
  }

  async #attempt<R>(claimer: Claimer<R>, deadline: Deadline, wakeup?: Wakeup): Promise<Found<R>> {
    const createdBefore = this.#createdCount;
    this.#backoff.started();
    const result = await this.#search(claimer, deadline, wakeup);
    this.#deferrals = result === "deferred" ? this.#deferrals + 1 : 0;
    if (result === undefined && wakeup !== undefined) {
      // Another consumer took the new item that woke this one, or is working through items that this one skips.
      const isWasted = this.#createdCount > createdBefore || this.#skipped.size > LISTED_TO_TAKE_MAX;
      if (this.#waiting.has(wakeup) && isWasted) this.#backoff.collided();
      this.#waiting.add(wakeup);
    }
    return result;
  }

  get #createdCount(): number {
    return this.#index === undefined ? 0 : creationCount(this.#index.stat);
  }

  async #search<R>(claimer: Claimer<R>, deadline: Deadline, wakeup?: Wakeup): Promise<Found<R>> {
    const index = this.#index;
    const isRecent = performance.now() < this.#listedMs + INDEX_AGE_MS_MAX;
    const isIndexed = index !== undefined && isRecent && index.stat.numChildren > LISTED_TO_TAKE_MAX;
    while (isIndexed) {
      const update = await index.update(this.#skipped, deadline);
      if (update === "stale") break;
      const result = await this.#claimFrom(index, claimer, this.#skipped, update === "contended");
      if (result === "deferred" && wakeup !== undefined) {
        const wasWatched =
          this.#deferrals >= DEFERRALS_TO_WATCH && !(await this.#reads.watch(deadline, wakeup));
        if (!wasWatched) wakeup.notify();
      }
      if (result !== undefined) return result;
      if (wakeup === undefined || index.stat.numChildren <= LISTED_TO_WAIT_MAX) break;
      if (!(await this.#reads.watch(deadline, wakeup))) return undefined;
    }
    const [listed, locked] = await Promise.all([
      this.#reads.items(deadline, wakeup),
      this.#reads.locks(deadline, wakeup),
    ]);
    this.#index = undefined;
    if (listed === undefined) return undefined;
    const names = itemsToTake(this.#layout, this.#path, listed.children);
    const wasSkipped = this.#skipped;
    const keepsSkipped =
      isIndexed && index.stat.czxid === listed.stat.czxid && wasSkipped.size > LISTED_TO_TAKE_MAX;
    this.#skipped = new Set(keepsSkipped ? names.filter((name) => wasSkipped.has(name)) : []);
    if (!keepsSkipped) this.#listedMs = performance.now();
    this.#index = new QueueIndex(this.#reads, listed.stat, names, locked);
    return this.#claimFrom(this.#index, claimer, wasSkipped);
  }

  async #claimFrom<R>(
    index: QueueIndex,
    claimer: Claimer<R>,
    wasSkipped: ReadonlySet<string>,
    isContended = false,
  ): Promise<Found<R>> {
    let result: Found<R>;
    let misses = 0;
    for (const name of index.candidates()) {
      const isCached = this.#cachesSkipped && this.#skipped.has(name);
      const claim = isCached ? "skipped" : await claimer(name, wasSkipped.has(name));
      if (claim === "deferred") return claim;
      if (claim === "skipped") {
        this.#skipped.add(name);
        continue;
      }
      this.#skipped.delete(name);
      index.markClaimed(name);
      result = claim;
      if (claim !== "missed" || ++misses === MISSES_MAX) break;
    }
    if (misses > 0 || isContended) this.#backoff.collided();
    else if (result !== undefined) this.#backoff.succeeded();
    return result;
  }
}

type Found<R> = Exclude<Claim<R>, "skipped"> | "deferred" | undefined;
