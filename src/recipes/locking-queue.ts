import { type OptionsOf, options } from "../base/arguments/index.ts";
import type { Client, GetResult } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { type Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { ItemStore, PUT } from "./internal/item-store.ts";
import { type Item, ItemValues } from "./internal/item-values.ts";
import { type OwnedZnode, tryCreateOwned } from "./internal/owned-znode.ts";
import { kazooPriorities, kazooQueue } from "./internal/queue-layout.ts";
import { deleteEphemeral, isSessionRenewed, retry } from "./internal/retry.ts";
import { OPTIONAL_VALUES, type ValueOptions } from "./internal/value-format.ts";
import { waitFor } from "./internal/wakeup.ts";
import { childrenEnsured } from "./internal/znode-calls.ts";
import { hexGuid } from "./internal/znode-path.ts";
import { TakenItem } from "./taken-item.ts";

export const LOCKING_QUEUE_PUT = options({
  /** The item's priority. Lower numbers are taken first. Default: 100. */
  priority: kazooPriorities.default(100),
  ...PUT.fields,
});
/** Options for {@link LockingQueue.put}. */
export interface LockingQueuePutOptions extends OptionsOf<typeof LOCKING_QUEUE_PUT> {}

/**
 * A queue that keeps each item until it has been processed. Taking an item locks it. If the consumer dies, the item
 * becomes available again.
 *
 * Layout (kazoo's LockingQueue): items are persistent sequential znodes `<path>/entries/entry-<ppp>-<seq>`. Locks are
 * ephemeral znodes `<path>/taken/<entry>`, with the consumer's id (32 hex digits) as data.
 */
export class LockingQueue<T = Uint8Array> {
  /** The parent path of the queue's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #entries: string;
  readonly #taken: string;
  readonly #values: ItemValues<T>;
  readonly #items: ItemStore<T>;

  constructor(client: Client, path: string, options: ValueOptions<T> = {}) {
    checkClientAndPath("LockingQueue", client, path);
    this.#values = new ItemValues(path, OPTIONAL_VALUES.validate(options, "LockingQueue"));
    this.path = path;
    this.#client = client;
    this.#entries = childOf(path, "entries");
    this.#taken = childOf(path, "taken");
    this.#items = new ItemStore(client, this.#entries, kazooQueue, this.#values);
  }

  /** Adds an item; resolves with its path. */
  async put(data: Item<T>, options: LockingQueuePutOptions = {}): Promise<string> {
    const { priority, ...put } = LOCKING_QUEUE_PUT.read(options, "LockingQueue.put");
    return this.#items.put("LockingQueue.put", data, priority, put);
  }

  /** Locks the first available item and resolves with it, waiting for one if there is none. */
  async take(options: WaitOptions = {}): Promise<TakenItem<T>> {
    const deadline = startDeadline(`taking from ${this.path}`, options, "LockingQueue.take");
    return waitFor(this.#client, deadline, async (wakeup) => {
      const names = await this.#items.namesToTake(deadline, wakeup);
      const isTaken = new Set(await childrenEnsured(this.#client, this.#taken, deadline, wakeup));
      for (const name of names) {
        const item = isTaken.has(name) ? undefined : await this.#lock(name, deadline);
        if (item !== undefined) return item;
      }
      return undefined;
    });
  }

  /** Resolves with the number of items, including those that are locked. */
  async size(options: WaitOptions = {}): Promise<number> {
    return this.#items.size("LockingQueue.size", this.path, options);
  }

  /** Resolves once every item has been consumed. */
  async drained(options: WaitOptions = {}): Promise<void> {
    return this.#items.drained(startDeadline(`draining ${this.path}`, options, "LockingQueue.drained"));
  }

  async #lock(name: string, deadline: Deadline): Promise<TakenItem<T> | undefined> {
    const path = childOf(this.#entries, name);
    const read = (): Promise<GetResult> => retry(() => this.#client.get(path, deadline.options));
    let lock: OwnedZnode | undefined;
    try {
      // Locking and unlocking an invalid item would wake every consumer, again and again.
      if (this.#values.isTyped && (await this.#decode(path, await read())) === undefined) return undefined;
      lock = await tryCreateOwned(this.#client, childOf(this.#taken, name), hexGuid(), deadline);
      if (lock === undefined) return undefined;
      const stored = await read();
      const data = stored.data ?? new Uint8Array(0);
      const values = this.#values.isTyped ? await this.#decode(path, stored) : [data as T];
      if (values !== undefined)
        return new TakenItem(this.#client, { path, data, value: values[0]!, stat: stored.stat }, lock);
      await deleteEphemeral(this.#client, lock.path, lock.stat.ephemeralOwner);
      return undefined;
    } catch (error) {
      if (lock !== undefined) await deleteEphemeral(this.#client, lock.path, lock.stat.ephemeralOwner);
      // Another consumer finished the item after we listed it, or our session expired and took the lock with it.
      if (isCode(error, "NONODE") || isSessionRenewed(this.#client, error)) return undefined;
      throw error;
    }
  }

  #decode(path: string, { data, stat }: GetResult): Promise<T[] | undefined> {
    return this.#values.read(path, stat.mzxid, () => [data ?? new Uint8Array(0)]);
  }
}
