// A worker queue's pause is the data of its `taken` znode. A worker checks that znode's version in the txn that starts
// an attempt, so the servers decide whether the attempt or the pause comes first. If a byte quota has no room for
// the pause, it is stored without changing the size: as null data with an odd version.
import { integer, nonEmptyString, options } from "../../base/arguments/index.ts";
import { type Client, type GetResult, op, type WriteOp } from "../../client/index.ts";
import { PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Deadline } from "../shared/deadline.ts";
import { parseStored } from "../shared/stored-json.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { ensurePersistent, readIfExists, readLatest } from "../shared/znode-calls.ts";
import { lockingPaths } from "./lock-item.ts";

/** Who has paused a queue, and when by that client's clock. The znode's mtime would not survive an import. */
export interface StoredPause {
  readonly pausedBy: string;
  readonly pausedAtMs: number;
}

const PAUSE = options({ pausedBy: nonEmptyString.required(), pausedAtMs: integer({ from: 0 }).required() });

/** Stands for the name in a pause that had no room for one. */
const UNNAMED = "an unknown client (a full quota)";

/** Returns undefined if this `taken` znode has no pause. */
export function pauseOf(stored: Pick<GetResult, "data" | "stat"> | undefined): StoredPause | undefined {
  // An undo of a pause can restore null data too, but then with an even version.
  if (stored?.data === null && stored.stat.version % 2 === 1)
    return { pausedBy: UNNAMED, pausedAtMs: stored.stat.mtime };
  return parseStored(PAUSE, stored?.data);
}

export function isSamePause(one: StoredPause, other: StoredPause): boolean {
  return one.pausedBy === other.pausedBy && one.pausedAtMs === other.pausedAtMs;
}

/**
 * Stores a pause, or with undefined ends it. An existing pause is kept.
 * @param only the pause that may be ended. Any other is kept.
 * @returns the pause that the queue had before, which after a lost reply may be this call's own
 */
export function storePause(
  client: Client,
  queue: string,
  pause: StoredPause | undefined,
  deadline: Deadline,
  only?: StoredPause,
): Promise<StoredPause | undefined> {
  const { items, locks } = lockingPaths(queue);
  const text = pause === undefined ? "" : JSON.stringify(pause);
  let isFull = false;
  return retryWrite(client, deadline, async () => {
    for (;;) {
      client[PREFETCH_OFFER]();
      // A server that is behind could show the wanted state after another client has ended it.
      const stored = await readLatest(client, locks, deadline);
      const before = pauseOf(stored);
      if ((before === undefined) === (pause === undefined)) return before;
      if (before !== undefined && only !== undefined && !isSamePause(before, only)) return before;
      if (stored === undefined) {
        for (const path of [items, locks]) await ensurePersistent(client, path, deadline);
        continue;
      }
      // While a quota is exceeded, the servers also refuse smaller data, so blanks keep the size.
      const blanks = stored.stat.dataLength - Buffer.byteLength(text);
      const data = !isFull ? text : blanks >= 0 ? text + " ".repeat(blanks) : null;
      try {
        const { version } = await sendWrite(client, deadline, (call) =>
          client[SET_IF_UNCHANGED](locks, data, stored.stat, call),
        );
        if (data !== null || version % 2 === 1) return before;
      } catch (error) {
        if (isCode(error, "QUOTAEXCEEDED") && !isFull) isFull = true;
        else if (!isCode(error, "BADVERSION", "NONODE")) throw error;
      }
    }
  });
}

/** One worker's knowledge of its queue's pause. */
export class PauseWatch {
  readonly #client: Client;
  readonly #path: string;
  readonly #wakeup: Wakeup;
  readonly close: () => void;
  #read: { readonly version: number; readonly isPaused: boolean } | undefined;

  /** @param notify called when the queue may have been paused or resumed */
  constructor(client: Client, queue: string, notify: () => void) {
    this.#client = client;
    this.#path = lockingPaths(queue).locks;
    this.#wakeup = new Wakeup(notify);
    this.close = this.#wakeup.notifyOnEnd(client);
  }

  /** Resolves once the queue is not paused. It sends a request only after a change. */
  async resumed(deadline: Deadline): Promise<void> {
    while (await this.#isPaused(deadline)) await this.#wakeup.wait(deadline);
  }

  async #isPaused(deadline: Deadline): Promise<boolean> {
    while (this.#read === undefined || !this.#wakeup.isUnchanged(this.#path)) {
      this.#read = undefined;
      const stored = await readIfExists(this.#client, this.#path, deadline, this.#wakeup);
      if (stored === undefined) await ensurePersistent(this.#client, this.#path, deadline);
      else this.#read = { version: stored.stat.version, isPaused: pauseOf(stored) !== undefined };
    }
    return this.#read.isPaused;
  }

  /** Makes the next call of {@link resumed} read the pause again. */
  invalidate(): void {
    this.#read = undefined;
  }

  /** The operation that fails if the queue is paused after the last read, or undefined if it may be paused already. */
  get check(): WriteOp | undefined {
    // A znode that has been deleted and restored can have the same version with other data.
    if (this.#read?.isPaused !== false || !this.#wakeup.isUnchanged(this.#path)) return undefined;
    return op.check(this.#path, { version: this.#read.version });
  }
}
