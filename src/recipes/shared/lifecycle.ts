import { setMaxListeners } from "node:events";
import { onAbort } from "../../base/on-abort.ts";
import {
  AbortedError,
  type Client,
  ClosedError,
  MisuseError,
  type Outcome,
  ZooKeeperError,
} from "../../client/index.ts";
import { Deadline, withRollback } from "./deadline.ts";
import { Denials } from "./denials.ts";
import { type ErrorSink, type ReportOptions, report, warn } from "./report.ts";
import { isOversized, OVERSIZED_PAUSE_MS } from "./retry.ts";
import { waitWhileConnected } from "./writes.ts";

/** Name the methods with which a recipe starts a `PersistentNode`, and undoes that. Subclasses cannot collide with them. */
export const OPEN: unique symbol = Symbol("open");
export const RESET: unique symbol = Symbol("reset");
export const CLEANED_UP: unique symbol = Symbol("cleaned up");

/** The background work of a recipe. It ends when `deadline` is aborted, and removes its znodes and watches first. */
export type Work = (deadline: Deadline) => Promise<void>;

/**
 * - `new`: no work runs, and the recipe can be started. A start that rejects leads back here.
 * - `running`: the work runs, or has ended by itself.
 * - `failed`: a fatal error or the end of the client has stopped the work. Calls reject with that error.
 * - `closed`: `close` has stopped the work. Calls reject with a ClosedError.
 */
export type LifecycleState = "new" | "running" | "failed" | "closed";

/** Starts, retries and stops the background work of a recipe, and settles the calls that depend on that work. */
export class Lifecycle {
  readonly #client: Client;
  readonly #name: string;
  readonly #errors: ErrorSink;
  /** Each function wakes a call in {@link waitFor}. */
  readonly #waiting = new Set<() => void>();
  #state: LifecycleState = "new";
  #wasStarted = false;
  #failure: unknown;
  #stop = new AbortController();
  #ended: Promise<void> | undefined;
  /** The controllers of the pending calls in {@link call}. */
  readonly #calls = new Set<AbortController>();

  /** @param name names the recipe in messages, such as "the cache of /config" */
  constructor(client: Client, name: string, { onError, onWarning }: ReportOptions) {
    this.#client = client;
    this.#name = name;
    this.#errors = { client, onError, onWarning };
  }

  get state(): LifecycleState {
    return this.#state;
  }

  get hasEnded(): boolean {
    return this.#state === "failed" || this.#state === "closed";
  }

  /** Resolves when the work has ended and cleaned up. */
  get workEnded(): Promise<void> | undefined {
    return this.#ended;
  }

  /** Whether a call is waiting for the work, and would receive its error. */
  get isAwaited(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Runs `work` in the background, unless the recipe was closed first. An error of `work` is fatal.
   * @throws MisuseError if the recipe was already started
   */
  start(work: Work): void {
    if (this.#wasStarted)
      throw new MisuseError(`${this.#name} has been started already, and can be started only once`);
    this.#wasStarted = true;
    if (this.hasEnded) return;
    this.#state = "running";
    this.#stop = new AbortController();
    const { signal } = this.#stop;
    // Each request of the work listens to this signal.
    setMaxListeners(0, signal);
    const fail = (error: unknown): void => {
      if (!signal.aborted) this.fail(error);
    };
    rejectAtEnd(this.#client, signal).catch(fail);
    const run = (): Promise<void> => work(new Deadline(this.#name, { signal }));
    // The cleanup after a rejected start must not delete what the next start creates.
    this.#ended = (this.#ended?.then(run) ?? run()).catch(fail);
  }

  /**
   * Starts `work`, and resolves when `isReady` returns true after a {@link notify}. If the call rejects, the work stops
   * and cleans up in the background, and the recipe can be started again.
   * @param cannotBeUndone whether the work has sent such a write. As in `sendWrite`, the call then waits a little longer.
   */
  async open(
    work: Work,
    isReady: () => boolean,
    deadline: Deadline,
    cannotBeUndone?: () => boolean,
  ): Promise<void> {
    const ready = (limit: Deadline) => this.waitFor(() => isReady() || undefined, limit);
    this.start(work);
    try {
      await ready(deadline);
    } catch (error) {
      if (cannotBeUndone?.() && !this.hasEnded) {
        const grace = new AbortController();
        await waitWhileConnected(this.#client, ready(new Deadline(this.#name, { signal: grace.signal })));
        grace.abort();
        if (!this.hasEnded && isReady()) return;
      }
      this.reset();
      throw cannotBeUndone?.() && error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
    }
  }

  /** Like {@link open}, but resolves if the recipe is closed meanwhile, because a shutdown need not await the start. */
  openUnlessClosed(work: Work, isReady: () => boolean, deadline: Deadline): Promise<void> {
    return this.unlessClosed(this.open(work, isReady, deadline));
  }

  /** Resolves when `call` does, or when `close` ends it. */
  async unlessClosed(call: Promise<unknown>): Promise<void> {
    try {
      await call;
    } catch (error) {
      if (this.#state !== "closed" || !(error instanceof ClosedError)) throw error;
    }
  }

  /** Undoes a start: the work stops and cleans up in the background, and the recipe can be started again. */
  reset(): void {
    if (this.#state === "closed") return;
    this.#state = "new";
    this.#wasStarted = false;
    this.#stop.abort();
  }

  /**
   * Calls `step` until it succeeds, through lost connections, new sessions, overload and denials.
   * @param isFinal whether a denial ends the attempts. By default, a call must be waiting and an ACL must be the cause.
   */
  retry<T>(
    step: () => Promise<T>,
    deadline: Deadline,
    isFinal: (isFromAcl: () => Promise<boolean>) => boolean | Promise<boolean> = (isFromAcl) =>
      this.isAwaited && isFromAcl(),
  ): Promise<T> {
    const client = this.#client;
    const denials = new Denials(this.#name, this.#errors);
    return denials.retry(
      step,
      deadline,
      (error) => isFinal(() => denials.isFromAcl(client, error, deadline)),
      {
        reconnects: true,
        acrossSessionsOf: client,
        awaitsQuorum: true,
      },
    );
  }

  /** Calls `step` until its replies fit into `replyBytesMax`, with a warning and a long pause after each that does not. */
  async retryOversized<T>(step: () => Promise<T>, deadline: Deadline): Promise<T> {
    for (;;) {
      try {
        return await step();
      } catch (error) {
        if (!isOversized(error)) throw error;
        this.warn(error as Error);
        await deadline.pause(OVERSIZED_PAUSE_MS);
      }
    }
  }

  /** Resolves with the result of `probe`, which runs again at each {@link notify}. Rejects once the recipe has ended. */
  async waitFor<T>(probe: () => T | undefined, deadline: Deadline): Promise<T> {
    for (;;) {
      if (this.hasEnded) throw this.#endError("not-applied");
      const result = probe();
      if (result !== undefined) return result;
      let wake = (): void => {};
      // Before the start, no work notices the end of the client.
      const unstarted = this.#state === "new" ? new AbortController() : undefined;
      const woken = new Promise<void>((resolve, reject) => {
        // The error is taken now, because a failed start resets the state before the other calls continue.
        wake = () => (this.hasEnded ? reject(this.#endError("not-applied")) : resolve());
        if (unstarted !== undefined)
          rejectAtEnd(this.#client, unstarted.signal).catch(
            (error) => unstarted.signal.aborted || reject(error),
          );
      });
      this.#waiting.add(wake);
      try {
        await deadline.until(woken);
      } catch (error) {
        throw withRollback(this.#client, error);
      } finally {
        this.#waiting.delete(wake);
        unstarted?.abort();
      }
    }
  }

  /** Like {@link waitFor}, but also rejects after a start that was undone, since no work would produce the result. */
  waitForWork<T>(probe: () => T | undefined, deadline: Deadline): Promise<T> {
    return this.waitFor(() => {
      if (this.#state === "new" && this.#stop.signal.aborted)
        throw new ClosedError(`${this.#name} has failed to start`, "not-applied");
      return probe();
    }, deadline);
  }

  /** Wakes the calls in {@link waitFor}. */
  notify(): void {
    for (const wake of this.#waiting) wake();
  }

  /** Runs a public call that makes requests of its own, with a deadline that the end of the recipe aborts too. */
  async call<T>(deadline: Deadline, work: (deadline: Deadline) => Promise<T>): Promise<T> {
    if (this.hasEnded) throw this.#endError("not-applied");
    const { signal, deadlineMs } = deadline.options;
    const controller = new AbortController();
    const stopListening = signal && onAbort(signal, () => controller.abort(signal.reason));
    this.#calls.add(controller);
    try {
      return await work(new Deadline(deadline.what, { signal: controller.signal, deadlineMs }));
    } catch (error) {
      throw error instanceof AbortedError && !signal?.aborted ? this.#endError(error.outcome) : error;
    } finally {
      stopListening?.();
      this.#calls.delete(controller);
    }
  }

  /** Gives advice about a situation in which the recipe still works. */
  warn(warning: Error): void {
    warn(this.#name, warning, this.#errors);
  }

  /** Reports a failure after which the work continues. */
  report(error: unknown): void {
    report(this.#name, error, this.#errors);
  }

  /** Stops the work for good. The waiting calls and all later ones get the error, or `onError` if none is waiting. */
  fail(error: unknown): void {
    if (this.hasEnded) return;
    this.#failure = error;
    if (!this.isAwaited) report(`${this.#name} has stopped`, error, this.#errors);
    this.#end("failed");
  }

  /** Stops the work because the program has taken away what it needs. That may be a shutdown, so it is only a warning. */
  abandon(reason: string): void {
    if (this.hasEnded) return;
    this.warn(new ClosedError(`it is no longer updated, because ${reason}`));
    this.#end("closed");
  }

  /** Stops the work and rejects the pending calls. Resolves when the work has cleaned up. */
  async close(): Promise<void> {
    this.#end("closed");
    await this.#ended;
  }

  #end(state: "failed" | "closed"): void {
    this.#state = state;
    this.notify();
    this.#stop.abort();
    for (const call of this.#calls) call.abort();
  }

  #endError(outcome: Outcome): unknown {
    if (this.#state === "closed") return new ClosedError(`${this.#name} was closed`, outcome);
    const failure = this.#failure;
    return outcome === "unknown" && failure instanceof ClosedError
      ? new ClosedError(failure.message, outcome)
      : failure;
  }
}

/** Rejects with the error that ends the client. */
async function rejectAtEnd(client: Client, signal: AbortSignal): Promise<void> {
  await client.when("closed", { signal });
  await client.when("connected");
}
