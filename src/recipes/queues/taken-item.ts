import { checkNoSurplus } from "../../base/arguments/index.ts";
import {
  type CallOptions,
  type Client,
  type KeeperError,
  op,
  type Stat,
  type WriteOp,
  type Zxid,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { Hold, type HoldOptions } from "../holds/hold.ts";
import { type Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import type { OwnedZnode } from "../shared/deletion.ts";
import { outcomeOf } from "../shared/retry.ts";
import { identify, keepOutcomeOf, writeTo } from "../shared/writes.ts";

/** An item as it was when it was locked. */
interface Entry<T> {
  readonly path: string;
  readonly data: Uint8Array;
  readonly value: T;
  readonly stat: Stat;
  /** Whether the txn that created the lock has also incremented the item's version. */
  readonly isCounted?: boolean;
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
  readonly #version: number | undefined;
  /** The error of an attempt to consume that may have been applied, until a call has found out. */
  #unanswered: unknown;
  #isIdle: boolean;

  /** @internal */
  constructor(client: Client, entry: Entry<T>, lock: OwnedZnode, options: HoldOptions) {
    const { path, data, value, stat, isCounted } = entry;
    if (isCounted) this.#version = stat.version + 1;
    this.#isIdle = lock.stat.version > 0;
    this.value = value;
    this.stat = stat;
    this.takenAtMs = lock.stat.ctime;
    this.data = data;
    this.path = path;
    this.#client = client;
    this.#hold = new Hold(client, lock, options);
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
   * was released, deleted or lost with the session. Another consumer may then process the item, or have done so.
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost, the session has ended and the item is
   *   gone. Either this call or another consumer removed it.
   */
  async consume(options: WaitOptions = {}): Promise<boolean> {
    checkNoSurplus("TakenItem.consume", arguments, 1);
    return this.consumeWith([], startDeadline(`consuming ${this.path}`, options, "TakenItem.consume"));
  }

  /** @internal Like {@link consume}, with further operations in the same txn. */
  async consumeWith(operations: readonly WriteOp[], deadline: Deadline): Promise<boolean> {
    const hold = this.#hold;
    if (hold.isReleased || (hold.isDeleted && this.#unanswered === undefined)) {
      hold.detach();
      return false;
    }
    const txn = [
      op.delete(hold.path, { version: hold.znode.stat.version }),
      op.delete(this.path, { version: this.#version }),
      ...operations,
    ];
    const send = (call: CallOptions): Promise<void> =>
      hold.releaseBy(this.#client.multi(txn, call)).catch((error) => {
        if (outcomeOf(error) === "unknown") this.#unanswered = error;
        throw error;
      });
    const guard = { isCurrent: hold.isHeld, session: hold.znode.stat.ephemeralOwner };
    try {
      if ((await writeTo(this.#client, hold.znode, guard, deadline, send)) === "written") return true;
    } catch (error) {
      const isReplaced = isCode(error, "BADVERSION") && (error as KeeperError).index === 1;
      if (!isReplaced) throw error;
    }
    const hadSession = hold.isOurSession;
    const unanswered = this.#unanswered;
    const item =
      unanswered === undefined
        ? this
        : await identify(this.#client, this.path, deadline).catch(keepOutcomeOf(unanswered));
    if (hadSession) await deadline.until(hold.release()).catch(() => {});
    if (item?.stat.czxid === this.stat.czxid) return false;
    // The item is gone. While our session and its lock lasted, no other consumer can have removed it.
    if (hadSession) return true;
    throw unanswered;
  }

  /**
   * @internal Sets the lock's version to 1, which tells `cancel` that no attempt will run under this lock. If the write
   * fails, the job only cannot be cancelled until it is unlocked.
   */
  markIdle(): void {
    if (this.#isIdle || !this.#hold.isHeld) return;
    this.#isIdle = true;
    // A retry could reach the next consumer's lock.
    this.#client.set(this.#hold.path, "", { version: 0, retry: false }).catch(() => {});
  }

  /** Unlocks the item without removing it, so that another consumer can take it. */
  release(): Promise<void> {
    return this.#hold.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
