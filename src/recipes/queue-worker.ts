import { type Complete, integer, type OptionsOf, options } from "../base/arguments/index.ts";
import { Emitter } from "../base/emitter.ts";
import { TIMEOUT_MS_MAX } from "../base/real-time.ts";
import type { Client, Zxid } from "../client/index.ts";
import { nameOf } from "../protocol/path.ts";
import type { DeadLetters } from "./internal/dead-letters.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { type ErrorOptions, report } from "./internal/report.ts";
import { isEnded, isSessionExpired, isSessionRenewed } from "./internal/retry.ts";
import { selfCheckingSignal } from "./internal/self-checking-signal.ts";
import type { ValueFormat } from "./internal/value-format.ts";
import { Wakeup } from "./internal/wakeup.ts";
import type { LockingQueue } from "./locking-queue.ts";
import type { TakenItem } from "./taken-item.ts";

const BACKOFF = options({
  /** The delay after the first failure. Default: 1000. */
  initialMs: integer({ from: 1, to: TIMEOUT_MS_MAX - 1, unit: "ms" }).default(1000),
  /** The longest delay. Default: 60000. */
  maxMs: integer({ from: 1, to: TIMEOUT_MS_MAX - 1, unit: "ms" }).default(60_000),
});

export const WORK = options({
  /** How many jobs this worker handles at a time. Default: 1. */
  concurrency: integer({ from: 1 }).default(1),
  /** How often a job is tried before it becomes a dead letter. Default: 5. */
  attemptsMax: integer({ from: 1 }).default(5),
  /** The delay before a job's next attempt. It doubles each time. Default: `{ initialMs: 1000, maxMs: 60000 }`. */
  backoff: BACKOFF.defaultText("`{ initialMs: 1000, maxMs: 60000 }`"),
});
/** Options for {@link WorkerQueue.work}. Give all workers of a queue the same `attemptsMax` and `backoff`. */
export interface WorkOptions extends OptionsOf<typeof WORK> {}

/** One attempt at a job. */
export interface Job {
  /** The id that `put` resolved with. */
  readonly id: string;
  /** The number of this attempt, starting at 1. It includes attempts by workers that crashed. */
  readonly attempt: number;
  /** Aborted when another worker may take the job, or when `stop` gives up waiting for it. */
  readonly signal: AbortSignal;
  /** A number that increases with each attempt. See {@link Hold.fencingToken}. */
  readonly fencingToken: Zxid;
}

/** Processes a job. If it throws or rejects, the attempt has failed. */
export type JobHandler<T> = (value: T, job: Job) => unknown;

/** The end of an attempt. A `failed` job is tried again, and a `dead` one has become a dead letter. */
export type WorkerEvent =
  | { readonly type: "completed"; readonly id: string; readonly attempt: number }
  | {
      readonly type: "failed" | "dead";
      readonly id: string;
      readonly attempt: number;
      readonly error: unknown;
    };

/** What a worker needs of its queue. */
interface WorkerContext<T> {
  readonly client: Client;
  readonly items: LockingQueue;
  readonly format: ValueFormat<T>;
  readonly deadLetters: DeadLetters<T>;
  readonly errors: ErrorOptions;
}

/** How long a worker waits after an unexpected error, such as NOAUTH, before it tries the same step again. */
const ERROR_PAUSE_MS = 1000;

/**
 * Takes jobs from a {@link WorkerQueue} and runs a handler for each, until it is stopped or its client is closed.
 *
 * The version of a job's znode counts its attempts. A job stays locked during its backoff, but does not count towards
 * the concurrency. The queue therefore needs no znodes that a kazoo consumer would leave behind.
 */
export class QueueWorker<T = unknown> implements AsyncDisposable {
  readonly #queue: WorkerContext<T>;
  readonly #handler: JobHandler<T>;
  readonly #concurrency: number;
  readonly #attemptsMax: number;
  readonly #backoff: Complete<typeof BACKOFF.fields>;
  readonly #events = new Emitter<WorkerEvent>();
  readonly #slotFreed = new Wakeup();
  /** Has a controller for each attempt that is running. */
  readonly #running = new Set<AbortController>();
  /** Has a controller for each job in its backoff. */
  readonly #delayed = new Set<AbortController>();
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;

  /** @internal */
  constructor(queue: WorkerContext<T>, handler: JobHandler<T>, options: WorkOptions) {
    const { concurrency, attemptsMax, backoff } = WORK.read(options, "WorkerQueue.work");
    this.#queue = queue;
    this.#handler = handler;
    this.#concurrency = concurrency;
    this.#attemptsMax = attemptsMax;
    this.#backoff = BACKOFF.read(backoff, "WorkerQueue.work");
    this.#done = this.#takeJobs();
  }

  /** Calls `listener` with a {@link WorkerEvent} after each attempt. Returns a function that removes the listener. */
  on(listener: (event: WorkerEvent) => void): () => void {
    return this.#events.on(listener);
  }

  /**
   * Stops taking jobs, and resolves once the running ones have ended. If the wait times out or is aborted, it aborts
   * their signals and rejects. Each job stays locked until its handler returns or the client is closed.
   */
  async stop(options: WaitOptions = {}): Promise<void> {
    const deadline = startDeadline(
      `stopping a worker of ${this.#queue.items.path}`,
      options,
      "QueueWorker.stop",
    );
    this.#stop.abort();
    for (const delay of this.#delayed) delay.abort();
    try {
      await deadline.until(this.#done);
    } catch (error) {
      for (const attempt of this.#running) attempt.abort(error);
      throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #takeJobs(): Promise<void> {
    const { client, items } = this.#queue;
    const { signal } = this.#stop;
    const deadline = new Deadline(`working on ${items.path}`, { signal });
    const tasks = new Set<Promise<void>>();
    while (!signal.aborted) {
      try {
        while (this.#running.size >= this.#concurrency) await this.#slotFreed.wait(deadline);
        const task: Promise<void> = this.#process(await items.take({ signal })).then(
          () => void tasks.delete(task),
        );
        tasks.add(task);
      } catch (error) {
        if (signal.aborted || isEnded(error) || (isSessionExpired(error) && !isSessionRenewed(client, error)))
          break;
        this.#report(error);
        await deadline.pause(ERROR_PAUSE_MS).catch(() => {});
      }
    }
    await Promise.all(tasks);
  }

  /** Never rejects. It occupies a slot before it returns, unless the job's backoff is not over. */
  async #process(item: TakenItem): Promise<void> {
    // The last attempt's worker may have stopped during the backoff. Both times are the servers', so clocks may differ.
    const delayMs = this.#backoffAfter(item.stat.version);
    let leftMs = Math.min(delayMs, item.stat.mtime + delayMs - item.takenAtMs);
    if (leftMs <= 0 && !this.#stop.signal.aborted) {
      const attempt = new AbortController();
      this.#running.add(attempt);
      leftMs = await this.#attempt(item, attempt).catch((error) => {
        this.#report(error);
        return ERROR_PAUSE_MS;
      });
      this.#running.delete(attempt);
      this.#slotFreed.notify();
    }
    if (leftMs > 0) await this.#delay(item, leftMs);
    await item.release().catch((error) => this.#report(error));
  }

  /** Resolves with the time for which the job has to stay locked. */
  async #attempt(item: TakenItem, controller: AbortController): Promise<number> {
    const attempts = item.stat.version;
    let value: T;
    try {
      value = await this.#queue.format.decode(item.path, item.data);
    } catch (error) {
      return this.#moveToDeadLetters(item, attempts, error);
    }
    // If the last attempt was interrupted, the job gets one more. The limit stops a job that crashes every worker.
    if (attempts > this.#attemptsMax)
      return this.#moveToDeadLetters(item, attempts, new Error("its worker crashed or lost its connection"));
    if (!(await item.incrementVersion())) return 0;
    const ended = { id: nameOf(item.path), attempt: attempts + 1 };
    const held = item.signal;
    held.addEventListener("abort", () => controller.abort(held.reason), { once: true });
    const signal = selfCheckingSignal(controller.signal, () => void held.aborted);
    try {
      await this.#handler(value, { ...ended, signal, fencingToken: item.fencingToken });
    } catch (error) {
      if (ended.attempt >= this.#attemptsMax && !signal.aborted)
        return this.#moveToDeadLetters(item, ended.attempt, error);
      this.#events.emit({ type: "failed", ...ended, error });
      return this.#backoffAfter(ended.attempt);
    }
    if (await item.consume()) this.#events.emit({ type: "completed", ...ended });
    return 0;
  }

  async #moveToDeadLetters(item: TakenItem, attempt: number, error: unknown): Promise<0> {
    const what = `${item.path} has become a dead letter`;
    if (!(await this.#queue.deadLetters.add(item, attempt, error, new Deadline(what)))) return 0;
    if (this.#events.hasListeners) this.#events.emit({ type: "dead", id: nameOf(item.path), attempt, error });
    else report(what, error, this.#queue.errors);
    return 0;
  }

  #backoffAfter(attempts: number): number {
    const { initialMs, maxMs } = this.#backoff;
    return attempts === 0 ? 0 : Math.min(maxMs, initialMs * 2 ** (attempts - 1));
  }

  /** Waits, unless the worker stops or the lock is lost. */
  async #delay(item: TakenItem, delayMs: number): Promise<void> {
    if (this.#stop.signal.aborted || item.signal.aborted) return;
    const delay = new AbortController();
    item.signal.addEventListener("abort", () => delay.abort(), { once: true });
    this.#delayed.add(delay);
    await new Deadline("a backoff", { signal: delay.signal }).pause(delayMs).catch(() => {});
    this.#delayed.delete(delay);
  }

  #report(error: unknown): void {
    report(`a worker of ${this.#queue.items.path}`, error, this.#queue.errors);
  }
}
