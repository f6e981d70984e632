import { type Client, type KeeperError, op, type Stat, type WriteOp, type Zxid } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { Hold } from "./hold.ts";
import { type Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import type { OwnedZnode } from "./internal/owned-znode.ts";
import { isInterrupted, outcomeOf } from "./internal/retry.ts";
import { readStat } from "./internal/znode-calls.ts";

/** An item as it was read after locking it. */
interface Entry<T> {
  readonly path: string;
  readonly data: Uint8Array;
  readonly value: T;
  readonly stat: Stat;
}

/** An item that this process has locked. `await using` returns it to the queue unless it was consumed. */
export class TakenItem<T = Uint8Array> implements AsyncDisposable {
  /** The item's data, which is empty if the znode has none. */
  readonly data: Uint8Array;
  /** The decoded item, or its data if the queue has no codec or schema. */
  readonly value: T;
  /** The item's znode. */
  readonly path: string;
  /** @internal The Stat of the item's znode when it was taken. */
  readonly stat: Stat;
  /** @internal When it was taken, by the servers' clock. */
  readonly takenAtMs: number;
  readonly #client: Client;
  readonly #hold: Hold;
  /** The version that a worker has written. A new item has another, even if it has this name after a deletion. */
  #version: number | undefined;

  /** @internal */
  constructor(client: Client, { path, data, value, stat }: Entry<T>, lock: OwnedZnode) {
    this.value = value;
    this.stat = stat;
    this.takenAtMs = lock.stat.ctime;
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
    return this.consumeWith([], startDeadline(`consuming ${this.path}`, options, "TakenItem.consume"));
  }

  /** @internal Like {@link consume}, with further operations in the same txn. */
  async consumeWith(operations: readonly WriteOp[], deadline: Deadline): Promise<boolean> {
    if (this.#hold.isDeleted) {
      await this.#hold.release();
      return false;
    }
    let unsure: unknown;
    for (;;) {
      // Our lock ended with its session. A lock znode with the same name now belongs to another consumer.
      if (!this.#hold.isOurSession) {
        if (unsure === undefined || (await this.#exists(deadline))) return false;
        throw unsure;
      }
      try {
        const deletion = this.#client.multi(
          [
            op.delete(this.#hold.path, { version: 0 }),
            op.delete(this.path, { version: this.#version }),
            ...operations,
          ],
          deadline.options,
        );
        await this.#hold.releaseBy(deletion);
        return true;
      } catch (error) {
        const isReplaced = isCode(error, "BADVERSION") && (error as KeeperError).index === 1;
        if (isReplaced || (isCode(error, "NONODE") && (error as KeeperError).index !== undefined)) {
          await this.#hold.release();
          // If an earlier reply was lost and the item is gone too, that earlier attempt succeeded.
          return unsure !== undefined && !(await this.#exists(deadline));
        }
        if (!isInterrupted(this.#client, error)) throw error;
        if (outcomeOf(error) === "unknown") unsure = error;
      }
    }
  }

  /** @internal Increments the version of the item's znode. Resolves with false if the item is no longer ours. */
  async incrementVersion(): Promise<boolean> {
    const operations = [
      op.check(this.#hold.path),
      op.set(this.path, this.data, { version: this.stat.version }),
    ];
    // Any loss of the connection ends the hold, so a write whose reply was lost is not repeated.
    if (!this.#hold.isHeld) return false;
    try {
      await this.#client.multi(operations, { deadlineMs: Number.POSITIVE_INFINITY });
      this.#version = this.stat.version + 1;
      return this.#hold.isHeld;
    } catch (error) {
      if (isCode(error, "NONODE", "BADVERSION") || isInterrupted(this.#client, error)) return false;
      throw error;
    }
  }

  async #exists(deadline: Deadline): Promise<boolean> {
    return (await readStat(this.#client, this.path, deadline)) !== null;
  }

  /** Unlocks the item without removing it, so that another consumer can take it. */
  release(): Promise<void> {
    return this.#hold.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
