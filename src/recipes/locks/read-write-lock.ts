import { type Complete, checkNoSurplus, type Schema, typed } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import { Contention, type ContentionRules, contenderPrefix, nextLower } from "../holds/contention.ts";
import { isContender } from "../holds/election-rules.ts";
import { Hold } from "../holds/hold.ts";
import { LostError } from "../holds/lost-error.ts";
import { createOwned } from "../holds/owned-znode.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { Deadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { resumeAfterDenial } from "../shared/denials.ts";
import { clientName } from "../shared/process-name.ts";
import { retry, retryOverload } from "../shared/retry.ts";
import { LOCK, type LockOptions } from "./lock.ts";

const MARKERS = {
  curator: { read: "__READ__", write: "__WRIT__" },
  kazoo: { read: "__rlock__", write: "__lock__" },
} as const;

const READER = /(?:__READ__|__rlock__)-?\d{10}$/;
const SEQUENCE = /-?\d{10}$/;

const aHold: Schema<Hold> = typed("the Hold returned by acquireWrite", (value) => value instanceof Hold);

/**
 * A distributed lock for many readers or one writer. It is granted in the order of the requests, so a reader that
 * arrives after a waiting writer also waits.
 *
 * Layout: ephemeral sequential znodes `<path>/_c_<uuid>-__READ__<seq>` and `…-__WRIT__<seq>` (Curator's
 * InterProcessReadWriteLock), or `<path>/<32 hex>__rlock__<seq>` and `…__lock__<seq>` (kazoo's ReadLock and WriteLock).
 * A writer watches its predecessor, and a reader watches the nearest writer ahead of it.
 * @example
 * ```ts
 * const lock = new ReadWriteLock(zk, "/locks/catalogue");
 * await using hold = await lock.acquireRead();
 * ```
 */
export class ReadWriteLock {
  /** The parent path of the lock's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof LOCK.fields>;

  constructor(client: Client, path: string, options: LockOptions = {}) {
    checkNoSurplus("ReadWriteLock", arguments, 3);
    checkClientAndPath("ReadWriteLock", client, path);
    this.path = path;
    this.#client = client;
    this.#options = LOCK.read(options, "ReadWriteLock");
  }

  /** Acquires the read lock. Resolves with a {@link Hold} once no writer is ahead in the queue. */
  async acquireRead(options: WaitOptions = {}): Promise<Hold> {
    checkNoSurplus("ReadWriteLock.acquireRead", arguments, 1);
    return this.#acquireRead(WAIT.validate(options, "ReadWriteLock.acquireRead"));
  }

  /** Acquires the write lock. Resolves with a {@link Hold} once no reader or writer is ahead in the queue. */
  async acquireWrite(options: WaitOptions = {}): Promise<Hold> {
    checkNoSurplus("ReadWriteLock.acquireWrite", arguments, 1);
    return this.#acquire("write", nextLower, WAIT.validate(options, "ReadWriteLock.acquireWrite"));
  }

  /**
   * Acquires the read lock while holding the write lock, and resolves with the read hold. Release `write` afterwards to
   * complete the downgrade.
   * @throws LostError if the write lock was lost
   */
  async downgrade(write: Hold, options: WaitOptions = {}): Promise<Hold> {
    checkNoSurplus("ReadWriteLock.downgrade", arguments, 2);
    aHold.check(write, "ReadWriteLock.downgrade", "write");
    const provided = WAIT.validate(options, "ReadWriteLock.downgrade");
    write.signal.throwIfAborted();
    if (!write.isHeld || parentOf(write.path) !== this.path) return this.#acquireRead(provided);
    const { layout, data = clientName(this.#client), onSuspended } = this.#options;
    const deadline = new Deadline(`the read lock ${this.path}`, provided);
    // The reader takes the writer's sequence number. At the end of the queue it would wait for other writers, which
    // in turn wait for `write`.
    const prefix = contenderPrefix(layout, MARKERS[layout].read) + SEQUENCE.exec(write.path)![0];
    const create = () => createOwned(this.#client, this.path, { prefix, mode: "ephemeral", data }, deadline);
    const place = await retryOverload(create, deadline);
    // It keeps the writer's fencing token too, because the tokens of those who wait must be higher.
    const read = new Hold(this.#client, place, { onSuspended }, write.fencingToken);
    try {
      // If the writer's znode was deleted before the reader's was created, the next writer may already have the lock.
      const writer = await retry(() => this.#client.exists(write.path, deadline.options), deadline);
      if (writer === null) throw new LostError(write.path, "deleted");
      return read;
    } catch (error) {
      read.abandon();
      throw error;
    }
  }

  #acquireRead(options: WaitOptions): Promise<Hold> {
    return this.#acquire("read", (own, sorted) => this.#lowerWriter(own, sorted), options);
  }

  #lowerWriter(own: string, sorted: readonly string[]): string | undefined {
    const lower = sorted.slice(0, sorted.indexOf(own));
    return lower.findLast((name) => !READER.test(name));
  }

  async #acquire(
    kind: "read" | "write",
    blockerOf: ContentionRules["blockerOf"],
    options: WaitOptions,
  ): Promise<Hold> {
    const { layout, data = clientName(this.#client), onSuspended } = this.#options;
    const rules = { layout, marker: MARKERS[layout][kind], blockerOf, isContender };
    const contention = new Contention(this.#client, this.path, rules, data);
    const deadline = new Deadline(`the ${kind} lock ${this.path}`, options);
    const place = await resumeAfterDenial(this.#client, deadline, () => contention.acquire(deadline));
    return new Hold(this.#client, place, { onSuspended });
  }
}
