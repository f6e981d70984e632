import { type OptionsOf, options } from "../base/arguments/index.ts";
import { type Client, type KeeperError, op, type Zxid } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { Hold } from "./hold.ts";
import { checkClientAndPath, checkNoOptions } from "./internal/argument-schemas.ts";
import { Deadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { ItemStore, itemData, PUT } from "./internal/item-store.ts";
import { ensurePersistent, type OwnedZnode } from "./internal/owned-znode.ts";
import { tryCreateOwned } from "./internal/ownership-state.ts";
import { kazooPriorities, kazooQueue } from "./internal/queue-layout.ts";
import {
  deleteEphemeral,
  isConnectionLost,
  isSessionRenewed,
  outcomeOf,
  retry,
  retryAcrossSessions,
} from "./internal/retry.ts";
import { Wakeup } from "./internal/wakeup.ts";
import { hexGuid } from "./internal/znode-path.ts";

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
export class LockingQueue {
  /** The parent path of the queue's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #entries: string;
  readonly #taken: string;
  readonly #items: ItemStore;

  constructor(client: Client, path: string, ...none: readonly never[]) {
    checkClientAndPath("LockingQueue", client, path);
    checkNoOptions("LockingQueue", none);
    this.path = path;
    this.#client = client;
    this.#entries = childOf(path, "entries");
    this.#taken = childOf(path, "taken");
    this.#items = new ItemStore(client, this.#entries, kazooQueue);
  }

  /** Adds an item; resolves with its path. */
  async put(data: Uint8Array | string, options: LockingQueuePutOptions = {}): Promise<string> {
    itemData.check(data, "LockingQueue.put", "data");
    const { priority, ...put } = LOCKING_QUEUE_PUT.read(options, "LockingQueue.put");
    return this.#items.put(data, priority, put);
  }

  /** Locks the first available item and resolves with it, waiting for one if there is none. */
  async take(options: WaitOptions = {}): Promise<TakenItem> {
    const deadline = new Deadline(`taking from ${this.path}`, WAIT.given(options, "LockingQueue.take"));
    await ensurePersistent(this.#client, this.#taken, deadline);
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(this.#client);
    try {
      for (;;) {
        const names = await this.#items.namesToTake(deadline, wakeup);
        const call = { watch: wakeup.at(this.#taken), ...deadline.options };
        const list = () => this.#client.children(this.#taken, call);
        const { children } = await retryAcrossSessions(this.#client, list);
        const isTaken = new Set(children);
        for (const name of names) {
          const item = isTaken.has(name) ? undefined : await this.#lock(name, deadline);
          if (item !== undefined) return item;
        }
        await wakeup.wait(deadline);
      }
    } finally {
      stop();
    }
  }

  /** Resolves with the number of items, including those that are locked. */
  async size(options: WaitOptions = {}): Promise<number> {
    const deadline = new Deadline(`the size of ${this.path}`, WAIT.given(options, "LockingQueue.size"));
    return (await this.#items.names(deadline)).length;
  }

  async #lock(name: string, deadline: Deadline): Promise<TakenItem | undefined> {
    let lock: OwnedZnode | undefined;
    try {
      lock = await tryCreateOwned(this.#client, childOf(this.#taken, name), hexGuid(), deadline);
      if (lock === undefined) return undefined;
      const entry = childOf(this.#entries, name);
      const { data } = await retry(() => this.#client.get(entry, deadline.options));
      return new TakenItem(this.#client, entry, lock, data ?? new Uint8Array(0));
    } catch (error) {
      if (lock !== undefined) await deleteEphemeral(this.#client, lock.path, lock.stat.ephemeralOwner);
      // Another consumer finished the item after we listed it, or our session expired and took the lock with it.
      if (isCode(error, "NONODE") || isSessionRenewed(this.#client, error)) return undefined;
      throw error;
    }
  }
}

/** An item that this process has locked. `await using` returns it to the queue unless it was consumed. */
export class TakenItem implements AsyncDisposable {
  /** The item's data, which is empty if the znode has none. */
  readonly data: Uint8Array;
  /** The item's znode. */
  readonly path: string;
  readonly #client: Client;
  readonly #hold: Hold;

  /** @internal */
  constructor(client: Client, path: string, lock: OwnedZnode, data: Uint8Array) {
    this.data = data;
    this.path = path;
    this.#client = client;
    this.#hold = new Hold(client, lock);
  }

  /** Aborted with a `LostError` when the lock may have been lost, so that another consumer could take the item. */
  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  /** A number that increases each time this item is taken. See {@link Hold.fencingToken}. */
  get fencingToken(): Zxid {
    return this.#hold.fencingToken;
  }

  /**
   * Marks the item as processed by removing it from the queue, and resolves with true. Resolves with false if the lock
   * was deleted or lost with the session, in which case another consumer may process the item or have done so already.
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost, the session has ended and the item is
   *   gone. Either this call or another consumer removed it.
   */
  async consume(options: WaitOptions = {}): Promise<boolean> {
    const deadline = new Deadline(`consuming ${this.path}`, WAIT.given(options, "TakenItem.consume"));
    if (this.#hold.isDeleted) {
      await this.#hold.release();
      return false;
    }
    let unsure: unknown;
    for (;;) {
      // Our lock ended with its session. A lock znode with the same name now belongs to another consumer.
      if (!this.#hold.isOurSession) {
        if (unsure === undefined || (await this.#isThere(deadline))) return false;
        throw unsure;
      }
      try {
        await this.#client.multi(
          [op.delete(this.#hold.path, { version: 0 }), op.delete(this.path)],
          deadline.options,
        );
        await this.#hold.release();
        return true;
      } catch (error) {
        if (isCode(error, "NONODE") && (error as KeeperError).index !== undefined) {
          await this.#hold.release();
          // If an earlier reply was lost and the item is gone too, that earlier attempt succeeded.
          return unsure !== undefined && !(await this.#isThere(deadline));
        }
        if (!isConnectionLost(error) && !isSessionRenewed(this.#client, error)) throw error;
        if (outcomeOf(error) === "unknown") unsure = error;
      }
    }
  }

  async #isThere(deadline: Deadline): Promise<boolean> {
    const probe = () => this.#client.exists(this.path, deadline.options);
    return (await retryAcrossSessions(this.#client, probe)) !== null;
  }

  /** Unlocks the item without removing it, so that another consumer can take it. */
  release(): Promise<void> {
    return this.#hold.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
