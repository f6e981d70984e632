import type { Deadline } from "../shared/deadline.ts";
import { retryPauseMs } from "../shared/denials.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { STEP_ZNODES } from "./cache-reads.ts";

type Key = string | symbol;
export type Refresh = (deadline: Deadline) => Promise<unknown>;
/** Reads several znodes together. For each that it could read, it returns a refresh that only applies the result. */
export type BulkRead = (paths: string[], deadline: Deadline) => Promise<ReadonlyMap<string, Refresh>>;

/** The key of the refresh that follows a reconnect. */
export const REPAIR = "repair";

/**
 * Runs the refreshes of a cache one after the other, in the order of their events, and retries those that fail. A key
 * that is a path stands for a read of that znode. Consecutive reads share a request, so that a burst costs few round
 * trips.
 */
export class RefreshQueue {
  /** One refresh for each key is enough, because it reads the latest state. */
  readonly #pending = new Map<Key, Refresh>();
  readonly #failed = new Map<Key, Refresh>();
  readonly #wakeup = new Wakeup();
  readonly #onFailed: (error: unknown) => void;
  readonly #bulkRead: BulkRead | undefined;
  readonly #waiters = new Set<() => void>();
  #isBusy = false;
  #retries = 0;
  #retryAtMs = 0;

  /** @param onFailed called once for each series of failures of a refresh */
  constructor(onFailed: (error: unknown) => void, bulkRead?: BulkRead) {
    this.#bulkRead = bulkRead;
    this.#onFailed = onFailed;
  }

  add(key: string, refresh: Refresh): void {
    this.#pending.set(key, refresh);
    this.#isBusy = true;
    this.#wakeup.notify();
  }

  /**
   * Resolves once the refreshes added so far have run or failed, or the queue has stopped. It does not wait for later
   * ones, because the queue of a busy tree is never empty.
   */
  async settled(): Promise<void> {
    if (!this.#isBusy) return;
    await new Promise<void>((resolve) => {
      this.#waiters.add(resolve);
      const key = Symbol("settled");
      const end = async (): Promise<void> => {
        // The wait has spanned an outage, whose events only the repair makes up for.
        if (this.#pending.has(REPAIR)) this.#pending.set(key, end);
        else if (this.#waiters.delete(resolve)) resolve();
      };
      this.#pending.set(key, end);
    });
  }

  /** Runs `load`, whose failure is final, and then the refreshes until `deadline` is aborted. */
  async run(load: Refresh, deadline: Deadline): Promise<void> {
    this.#isBusy = true;
    try {
      await load(deadline);
      for (;;) {
        // The pending refreshes of a busy tree never end, so the retries run between them.
        while (this.#pending.size > 0) {
          await this.#attemptNext(deadline);
          if (this.#isRetryDue && this.#pending.size > 0) await this.#retry(deadline);
        }
        this.#becomeIdle();
        if (this.#failed.size === 0) {
          this.#retries = 0;
          await this.#wakeup.wait(deadline);
        } else if (this.#isRetryDue) await this.#retry(deadline);
        else await this.#wakeup.waitAtMost(this.#retryAtMs - performance.now(), deadline);
      }
    } finally {
      this.#pending.clear();
      this.#failed.clear();
      this.#becomeIdle();
    }
  }

  /** Runs the first refresh, together with the reads that follow it if it is one. */
  async #attemptNext(deadline: Deadline): Promise<void> {
    const reads = new Map<string, Refresh>();
    for (const [key, refresh] of this.#pending) {
      if (typeof key !== "string" || !key.startsWith("/") || reads.size === STEP_ZNODES) break;
      reads.set(key, refresh);
    }
    if (reads.size < 2 || this.#bulkRead === undefined) {
      const [first] = this.#pending;
      return void (await this.#attempt(...first!, deadline));
    }
    // An event that arrives from now on may be newer than the read, and needs another one.
    for (const path of reads.keys()) this.#pending.delete(path);
    const results = await this.#bulkRead([...reads.keys()], deadline);
    for (const [path, refresh] of reads) await this.#run(path, refresh, deadline, results.get(path));
  }

  get #isRetryDue(): boolean {
    return this.#failed.size > 0 && performance.now() >= this.#retryAtMs;
  }

  /** A pause follows each failed retry, so that znodes which stay unreadable cost little and delay no others. */
  async #retry(deadline: Deadline): Promise<void> {
    const [oldest] = this.#failed;
    if (!(await this.#attempt(...oldest!, deadline)))
      this.#retryAtMs = performance.now() + retryPauseMs(this.#retries++);
  }

  /** Resolves with whether the refresh succeeded. */
  #attempt(key: Key, refresh: Refresh, deadline: Deadline): Promise<boolean> {
    this.#pending.delete(key);
    return this.#run(key, refresh, deadline);
  }

  /** @param prepared runs in place of `refresh`, which is kept for a retry */
  async #run(key: Key, refresh: Refresh, deadline: Deadline, prepared = refresh): Promise<boolean> {
    const hadFailed = this.#failed.delete(key);
    try {
      await prepared(deadline);
      return true;
    } catch (error) {
      deadline.check();
      if (!hadFailed) this.#onFailed(error);
      this.#failed.set(key, refresh);
      return false;
    }
  }

  #becomeIdle(): void {
    this.#isBusy = false;
    for (const resolve of this.#waiters) resolve();
    this.#waiters.clear();
  }
}
