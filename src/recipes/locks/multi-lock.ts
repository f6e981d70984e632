import { checkNoSurplus, listOf, type Schema } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import type { Hold } from "../holds/hold.ts";
import { selfCheckingSignal } from "../holds/self-checking-signal.ts";
import { aClient } from "../shared/argument-schemas.ts";
import { type Deadline, startDeadline, type WaitOptions, withRollback } from "../shared/deadline.ts";
import { ACQUIRE_AS_STEP, LOCK, Lock, type LockOptions } from "./lock.ts";

const paths: Schema<readonly string[]> = listOf(znodePath, "paths such as /name/name");

/**
 * Acquires several locks together: either all or none. The locks are always acquired in sorted path order, so two
 * multi-locks with paths in common cannot deadlock.
 *
 * Layout: one {@link Lock} per path.
 */
export class MultiLock {
  readonly #client: Client;
  readonly #locks: readonly Lock[];

  constructor(client: Client, lockPaths: readonly string[], options: LockOptions = {}) {
    checkNoSurplus("MultiLock", arguments, 3);
    aClient.check(client, "MultiLock", "client");
    paths.check(lockPaths, "MultiLock", "paths");
    LOCK.validate(options, "MultiLock");
    this.#client = client;
    this.#locks = [...new Set(lockPaths)].sort().map((path) => new Lock(client, path, options));
  }

  /** Resolves with a {@link MultiHold} once all locks are held. On failure, the locks acquired so far are released. */
  async acquire(options: WaitOptions = {}): Promise<MultiHold> {
    checkNoSurplus("MultiLock.acquire", arguments, 1);
    const deadline = startDeadline("the multi-lock", options, "MultiLock.acquire");
    return (await this.#acquireAll((lock) => lock[ACQUIRE_AS_STEP](deadline), deadline))!;
  }

  /** Acquires all locks if all are free. Otherwise resolves with undefined, without waiting. */
  async tryAcquire(options: WaitOptions = {}): Promise<MultiHold | undefined> {
    checkNoSurplus("MultiLock.tryAcquire", arguments, 1);
    const deadline = startDeadline("the multi-lock", options, "MultiLock.tryAcquire");
    return this.#acquireAll((lock) => lock.tryAcquire(deadline.options), deadline);
  }

  async #acquireAll(
    acquire: (lock: Lock) => Promise<Hold | undefined>,
    deadline: Deadline,
  ): Promise<MultiHold | undefined> {
    for (;;) {
      const holds: Hold[] = [];
      try {
        for (const lock of this.#locks) {
          const hold = await acquire(lock);
          if (hold === undefined) break;
          holds.push(hold);
        }
      } catch (error) {
        for (const hold of holds) hold.abandon();
        throw error;
      }
      const hasAll = holds.length === this.#locks.length;
      if (hasAll && holds.every((hold) => hold.isHeld)) return new MultiHold(holds);
      // Either a lock is taken, or one was lost while we acquired a later one, in which case we start over.
      await deadline
        .until(releaseAll(holds))
        .catch((error) => Promise.reject(withRollback(this.#client, error)));
      if (!hasAll) return undefined;
    }
  }
}

/** Several holds that are released together. */
export class MultiHold implements AsyncDisposable {
  /** The individual holds, sorted by lock path. */
  readonly holds: readonly Hold[];
  /** Aborted when any of the holds is lost. */
  readonly signal: AbortSignal;

  /** @internal */
  constructor(holds: readonly Hold[]) {
    this.holds = holds;
    // Node.js never frees the result of `AbortSignal.any` while it has a listener, and a release does not abort it.
    const any = new AbortController();
    for (const { signal } of holds) {
      if (signal.aborted) any.abort(signal.reason);
      else signal.addEventListener("abort", () => any.abort(signal.reason));
    }
    this.signal = selfCheckingSignal(any.signal, () => void this.isHeld);
  }

  /** Whether all locks are still held. */
  get isHeld(): boolean {
    return this.holds.every((hold) => hold.isHeld);
  }

  /** Releases all locks and resolves once their znodes are deleted. */
  async release(): Promise<void> {
    await releaseAll(this.holds);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

async function releaseAll(holds: readonly Hold[]): Promise<void> {
  await Promise.all(holds.toReversed().map((hold) => hold.release()));
}
