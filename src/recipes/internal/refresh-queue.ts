import type { Deadline } from "./deadline.ts";
import { retryPauseMs } from "./denials.ts";
import { Wakeup } from "./wakeup.ts";

type Refresh = (deadline: Deadline) => Promise<unknown>;

/** Runs the refreshes of a cache one after the other, in the order of their events, and retries those that fail. */
export class RefreshQueue {
  /** One refresh for each key is enough, because it reads the latest state. */
  readonly #pending = new Map<string, Refresh>();
  readonly #failed = new Map<string, Refresh>();
  readonly #wakeup = new Wakeup();
  readonly #onFailed: (error: unknown) => void;
  #onIdle: (() => void)[] = [];
  #isBusy = false;

  /** @param onFailed called once for each series of failures of a refresh */
  constructor(onFailed: (error: unknown) => void) {
    this.#onFailed = onFailed;
  }

  add(key: string, refresh: Refresh): void {
    this.#pending.set(key, refresh);
    this.#isBusy = true;
    this.#wakeup.notify();
  }

  /** Resolves once every refresh has run or failed, or the queue has stopped. */
  async settled(): Promise<void> {
    if (this.#isBusy) await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  /** Runs `load`, whose failure is final, and then the refreshes until `deadline` is aborted. */
  async run(load: Refresh, deadline: Deadline): Promise<void> {
    this.#isBusy = true;
    try {
      await load(deadline);
      for (let retries = 0, retryAtMs = 0; ; ) {
        for (const [key, refresh] of this.#pending) await this.#attempt(key, refresh, deadline);
        this.#becomeIdle();
        const [oldest] = this.#failed;
        if (oldest === undefined) {
          retries = 0;
          await this.#wakeup.wait(deadline);
        } else if (performance.now() < retryAtMs)
          await this.#wakeup.waitAtMost(retryAtMs - performance.now(), deadline);
        // A pause follows each failed retry, so that znodes which stay unreadable cost little and delay no others.
        else if (!(await this.#attempt(...oldest, deadline)))
          retryAtMs = performance.now() + retryPauseMs(retries++);
      }
    } finally {
      this.#pending.clear();
      this.#failed.clear();
      this.#becomeIdle();
    }
  }

  /** Resolves with whether the refresh succeeded. */
  async #attempt(key: string, refresh: Refresh, deadline: Deadline): Promise<boolean> {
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
    for (const resolve of this.#onIdle.splice(0)) resolve();
  }
}
