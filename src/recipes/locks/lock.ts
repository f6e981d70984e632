import { aFunction, anything, checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { Contention } from "../holds/contention.ts";
import { electionRules, exclusiveRules } from "../holds/election-rules.ts";
import { awaitQuorum } from "../holds/grace.ts";
import { HOLD, Hold, type HoldOptions } from "../holds/hold.ts";
import { checkClientAndPath, layout } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { resumeAfterDenial } from "../shared/denials.ts";
import { clientName } from "../shared/process-name.ts";
import { REPORTS } from "../shared/report.ts";
import { retryAcrossSessions, retryOverload } from "../shared/retry.ts";
import { readStat } from "../shared/znode-calls.ts";

/** @internal A symbol keeps the method out of the public names of a lock. */
export const ACQUIRE_AS_STEP: unique symbol = Symbol("acquire as step");

export const LOCK = options({
  /** Whether to name the znodes as Curator or as kazoo does, to interoperate with that library. Default: "curator". */
  layout,
  /** The data to store in this contender's znode, typically a readable name. Default: the client's name. */
  data: znodeData.defaultText("the client's name"),
  ...HOLD.fields,
  ...REPORTS.fields,
});
/** Options for {@link Lock}, `ReadWriteLock` and `MultiLock`. */
export interface LockOptions extends OptionsOf<typeof LOCK> {}

export const ACQUIRE = options({
  /**
   * Any value that identifies the caller and makes the lock reentrant: while an owner holds the lock, acquiring it
   * again with the same value succeeds immediately. Default: not reentrant.
   */
  owner: anything.defaultText("not reentrant"),
  ...WAIT.fields,
});
/** Options for {@link Lock.acquire} and {@link Lock.run}. */
export interface AcquireOptions extends OptionsOf<typeof ACQUIRE> {}

/**
 * A distributed exclusive lock, granted in the order of the requests. Two tasks in one process exclude each other just
 * as two processes do, unless they pass the same `owner`.
 *
 * Layout: ephemeral sequential znodes `<path>/_c_<uuid>-lock-<seq>` (Curator) or `<path>/<32 hex>__lock__<seq>`
 * (kazoo). The contender with the lowest number holds the lock, and each other one watches its predecessor. Both kinds
 * of name are recognised, regardless of `layout`.
 *
 * A missing `<path>` is created as a container in Curator's layout, and as a persistent znode in kazoo's. kazoo fails
 * if the path disappears, so create it beforehand if kazoo (with `extra_lock_patterns=["-lock-"]`) shares a lock that
 * uses Curator's layout.
 *
 * @example
 * ```ts
 * await using hold = await new Lock(zk, "/locks/billing").acquire({ deadlineMs: 10_000 });
 * await work({ signal: hold.signal, token: hold.fencingToken });
 * ```
 */
export class Lock {
  /** The parent path of the lock's znodes. */
  readonly path: string;
  readonly #client: Client;
  #contention: Contention;
  readonly #hold: HoldOptions;
  readonly #owned = new Map<unknown, { hold: Promise<Hold> }>();

  constructor(client: Client, path: string, options: LockOptions = {}) {
    checkNoSurplus("Lock", arguments, 3);
    checkClientAndPath("Lock", client, path);
    const { layout, data = clientName(client), onSuspended } = LOCK.read(options, "Lock");
    this.path = path;
    this.#client = client;
    this.#hold = { onSuspended };
    this.#contention = new Contention(client, path, exclusiveRules(layout), data);
  }

  /** @internal Returns a lock that takes part in an election, and reports a mixture with a `LeaderLatch`. */
  static forElection(
    client: Client,
    path: string,
    id: string,
    onMixture: (error: Error) => void,
    options: HoldOptions = {},
  ): Lock {
    const lock = new Lock(client, path, options);
    lock.#contention = new Contention(client, path, electionRules("curator", onMixture), id);
    return lock;
  }

  /**
   * Waits for the lock and resolves with a {@link Hold}, which the caller must release.
   * @throws DeadlineError, AbortedError, or the error that ended the client
   */
  async acquire(options: AcquireOptions = {}): Promise<Hold> {
    checkNoSurplus("Lock.acquire", arguments, 1);
    const { owner, ...wait } = ACQUIRE.validate(options, "Lock.acquire");
    const deadline = new Deadline(`the lock ${this.path}`, wait);
    return owner === undefined ? this.#acquire(deadline) : this.#reenter(owner, deadline);
  }

  /** @internal Acquires the lock for a longer call. Once any of its steps has waited, all of them outlast a denial. */
  async [ACQUIRE_AS_STEP](call: Deadline): Promise<Hold> {
    const deadline = new Deadline(`the lock ${this.path}`, call.options);
    deadline.hasWaited = call.hasWaited;
    try {
      return await this.#acquire(deadline);
    } finally {
      call.hasWaited = deadline.hasWaited;
    }
  }

  async #reenter(owner: unknown, deadline: Deadline): Promise<Hold> {
    for (let entry = this.#owned.get(owner); entry !== undefined; entry = this.#owned.get(owner)) {
      const hold = await deadline.until(entry.hold.catch(() => undefined));
      if (hold?.isHeld) return hold.reenter();
      // A broken connection ends the hold, but not its znode. A new contender would wait for that znode for ever.
      if (hold !== undefined && (await this.#hasSurvived(hold, deadline)) && !hold.isReleased) {
        const renewed = hold.renew();
        entry.hold = Promise.resolve(renewed);
        return renewed;
      }
      if (this.#owned.get(owner) === entry) this.#owned.delete(owner);
    }
    const entry = { hold: this.#acquire(deadline) };
    this.#owned.set(owner, entry);
    // There may be a new owner for every task, so remove the entry on release to avoid a memory leak.
    const forget = (): void => {
      if (this.#owned.get(owner) === entry) this.#owned.delete(owner);
    };
    try {
      const hold = await entry.hold;
      hold.onReleased = forget;
      return hold;
    } catch (error) {
      forget();
      throw error;
    }
  }

  async #hasSurvived(hold: Hold, deadline: Deadline): Promise<boolean> {
    if (this.#hold.onSuspended === "grace" && hold.isOurSession)
      await retryAcrossSessions(this.#client, () => awaitQuorum(this.#client, hold.path, deadline), deadline);
    return (await readStat(this.#client, hold.path, deadline)) !== null && hold.isOurSession;
  }

  async #acquire(deadline: Deadline): Promise<Hold> {
    const place = await resumeAfterDenial(this.#client, deadline, () => this.#contention.acquire(deadline));
    return new Hold(this.#client, place, this.#hold);
  }

  /** Acquires the lock if it is free. Resolves with undefined if another contender holds it or is waiting for it. */
  async tryAcquire(options: WaitOptions = {}): Promise<Hold | undefined> {
    checkNoSurplus("Lock.tryAcquire", arguments, 1);
    const deadline = startDeadline(`the lock ${this.path}`, options, "Lock.tryAcquire");
    const place = await retryOverload(() => this.#contention.tryAcquire(deadline), deadline);
    return place === undefined ? undefined : new Hold(this.#client, place, this.#hold);
  }

  /**
   * Acquires the lock, calls `work`, and releases the lock even if `work` throws. Resolves with the result of `work`,
   * which must stop when `hold.signal` is aborted.
   * @throws the error of `work`, or else LostError if the lock was lost before `work` returned
   */
  async run<T>(work: (hold: Hold) => Promise<T> | T, options: AcquireOptions = {}): Promise<T> {
    checkNoSurplus("Lock.run", arguments, 2);
    aFunction.check(work, "Lock.run", "work");
    const hold = await this.acquire(ACQUIRE.validate(options, "Lock.run"));
    let result: T;
    try {
      result = await work(hold);
      // After a pause of the process, only this check notices the loss.
      void hold.isHeld;
    } finally {
      await hold.release();
    }
    const { loss } = hold;
    if (loss !== undefined) throw loss;
    return result;
  }

  /** Resolves with each contender's `data` as a string: first the holder's, then the waiters' in order. */
  async contenders(options: WaitOptions = {}): Promise<string[]> {
    checkNoSurplus("Lock.contenders", arguments, 1);
    const deadline = startDeadline(`the contenders of ${this.path}`, options, "Lock.contenders");
    return this.#contention.contenderTexts(deadline);
  }
}
