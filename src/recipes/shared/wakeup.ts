import { TIMEOUT_MS_MAX } from "../../base/real-time.ts";
import type { Client, Watch, WatchEvent } from "../../client/index.ts";
import { type Deadline, withRollback } from "./deadline.ts";
import { resumeAfterDenial } from "./denials.ts";
import { retryAcrossSessions } from "./retry.ts";

/**
 * Wakes a loop that waits for a condition. A `notify` is remembered until the next `wait`, so an event between checking
 * the condition and waiting is not missed.
 */
export class Wakeup {
  /** Called with each event of the watches that were set with {@link at}. */
  onEvent: ((event: WatchEvent) => void) | undefined;
  /** The paths passed to {@link at}, whose watches have to be removed at the end. */
  readonly #paths = new Set<string>();
  /** The paths whose watches have neither fired nor ended with the session. */
  readonly #unchanged = new Set<string>();
  readonly #watches: Watch[] = [];
  readonly #onNotified: (() => void) | undefined;
  #isNotified = false;
  #resolve: (() => void) | undefined;

  constructor(onNotified?: () => void) {
    this.#onNotified = onNotified;
  }

  /** Adds persistent watches that notify, unless it has done so before. Resolves with whether it has added them. */
  async follow(client: Client, paths: readonly string[], deadline: Deadline): Promise<boolean> {
    if (this.#watches.length === paths.length) return false;
    while (this.#watches.length < paths.length) {
      const path = paths.find((each) => !this.#watches.some((watch) => watch.path === each))!;
      const watch = await retryAcrossSessions(
        client,
        () => client.watch(path, { mode: "persistent", ...deadline.options }),
        deadline,
      );
      watch.on(this.notify);
      // The next call adds all of them again.
      watch.onEnded = () => {
        for (const each of this.#watches.splice(0)) void each.close();
        this.notify();
      };
      this.#watches.push(watch);
    }
    return true;
  }

  /** Returns a watch callback that notifies, and records `path` for the cleanup function of {@link notifyOnEnd}. */
  at(path: string): (event: WatchEvent) => void {
    this.#paths.add(path);
    this.#unchanged.add(path);
    return this.#onEvent;
  }

  /** Whether the result of the last successful read with {@link at} still holds. */
  isUnchanged(path: string): boolean {
    return this.#unchanged.has(path);
  }

  readonly #onEvent = (event: WatchEvent): void => {
    this.#unchanged.delete(event.path);
    this.onEvent?.(event);
    this.notify();
  };

  readonly notify = (): void => {
    this.#isNotified = true;
    this.#resolve?.();
    this.#onNotified?.();
  };

  /** Resolves at the next notification, or immediately if there has been one since the last wait. */
  async wait(deadline: Deadline): Promise<void> {
    deadline.hasWaited = true;
    if (!this.#isNotified) {
      try {
        await deadline.until(
          new Promise<void>((resolve) => {
            this.#resolve = resolve;
          }),
        );
      } finally {
        this.#resolve = undefined;
      }
    }
    this.#isNotified = false;
  }

  /** Like {@link wait}, for at most `timeoutMs` or the longest delay of a timer. Resolves with whether it was notified. */
  async waitAtMost(timeoutMs: number, deadline: Deadline): Promise<boolean> {
    if (timeoutMs <= 0 && !this.#isNotified) return false;
    let isLate = false;
    const timeOut = (): void => {
      isLate = true;
      this.#resolve?.();
    };
    const timer = setTimeout(timeOut, Math.max(0, Math.min(timeoutMs, TIMEOUT_MS_MAX)));
    await this.wait(deadline).finally(() => clearTimeout(timer));
    return !isLate;
  }

  /**
   * Also notifies when the session or the client ends, because the awaited event may then never arrive. Returns a
   * cleanup function that removes this listener and all watches that have not fired.
   */
  notifyOnEnd(client: Client): () => void {
    const off = client.on("state", (state) => {
      if (state !== "expired" && state !== "closed" && state !== "authFailed") return;
      this.#unchanged.clear();
      this.notify();
    });
    return () => {
      off();
      for (const path of this.#paths) client.unwatch(path, this.#onEvent);
      this.#paths.clear();
      for (const watch of this.#watches.splice(0)) void watch.close();
    };
  }
}

/** Calls `probe`, and again after each notification, until it has a result. Then removes the watches that it has set. */
export async function waitFor<T>(
  client: Client,
  deadline: Deadline,
  probe: (wakeup: Wakeup) => Promise<T | undefined>,
): Promise<T> {
  const wakeup = new Wakeup();
  const stop = wakeup.notifyOnEnd(client);
  try {
    let result = await probe(wakeup);
    while (result === undefined) {
      await wakeup.wait(deadline);
      result = await resumeAfterDenial(client, deadline, () => probe(wakeup));
    }
    return result;
  } catch (error) {
    throw withRollback(client, error);
  } finally {
    stop();
  }
}

/** Like {@link waitFor}, for a condition without a result. */
export async function waitUntil(
  client: Client,
  deadline: Deadline,
  isDone: (wakeup: Wakeup) => Promise<boolean>,
): Promise<void> {
  await waitFor(client, deadline, async (wakeup) => (await isDone(wakeup)) || undefined);
}
