import type { Deadline } from "../shared/deadline.ts";
import { retryPauseMs } from "../shared/denials.ts";
import { Wakeup } from "../shared/wakeup.ts";

type Key = string | symbol;
type Refresh = (deadline: Deadline) => Promise<unknown>;

/** The key of the refresh that follows a reconnect. */
export const REPAIR = "repair";

/** Runs the refreshes of a cache one after the other, in the order of their events, and retries those that fail. */
export class RefreshQueue {
  /** One refresh for each key is enough, because it reads the latest state. */
  readonly #pending = new Map<Key, Refresh>();
  readonly #failed = new Map<Key, Refresh>();
  readonly #wakeup = new Wakeup();
  readonly #onFailed: (error: unknown) => void;
  readonly #waiters = new Set<() => void>();
  #isBusy = false;
  #retries = 0;
  #retryAtMs = 0;

  /** @param onFailed called once for each series of failures of a refresh */
  constructor(onFailed: (error: unknown) => void) {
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
        for (const [key, refresh] of this.#pending) {
          await this.#attempt(key, refresh, deadline);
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
  async #attempt(key: Key, refresh: Refresh, deadline: Deadline): Promise<boolean> {
    this.#pending.delete(key);
    const hadFailed = this.#failed.delete(key);
    try {
      await refresh(deadline);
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
