import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Hold, type HoldOptions } from "../holds/hold.ts";
import { tryCreateOwned } from "../holds/owned-znode.ts";
import { Deadline } from "../shared/deadline.ts";
import { deleteOwned, type OwnedZnode } from "../shared/deletion.ts";
import { failureText } from "../shared/failure-text.ts";
import { settlesWithin } from "../shared/shutdown.ts";
import { waitUntil } from "../shared/wakeup.ts";
import { ensurePersistent, readIfExists } from "../shared/znode-calls.ts";
import { hexGuid } from "../shared/znode-path.ts";
import type { Notice, WorkerContext } from "./layout.ts";
import { PartitionError } from "./partition-error.ts";

const PAUSE_MS_MIN = 100;
/** Also how long a handler has to run until its earlier failures are forgotten. */
const PAUSE_MS_MAX = 30_000;

/** Works on one partition until `hold.signal` aborts. */
export type PartitionHandler = (partition: string, hold: Hold) => unknown;

export interface RunnerOptions extends HoldOptions {
  readonly handler: PartitionHandler;
  readonly identifier: string;
  readonly stopTimeoutMs: number;
  /** Called when a problem of the handler begins, and with undefined when it ends. */
  onNotice(partition: string, notice: Notice | undefined): void;
}

/** Locks one partition and runs its handler, again after each loss or failure, until it is stopped. */
export class PartitionRunner {
  /** Resolves once the handler has returned and the lock is deleted. */
  readonly ended: Promise<void>;
  readonly #context: WorkerContext;
  readonly #partition: string;
  readonly #options: RunnerOptions;
  readonly #stop = new AbortController();
  #hold: Hold | undefined;
  #returnsInTime: Promise<boolean>;
  #failures = 0;

  /** @param previous a stopped runner of the same partition that has not ended yet */
  constructor(
    context: WorkerContext,
    partition: string,
    options: RunnerOptions,
    previous: PartitionRunner | undefined,
  ) {
    this.#context = context;
    this.#partition = partition;
    this.#options = options;
    this.#returnsInTime = previous?.stop() ?? Promise.resolve(true);
    this.ended = this.#run(previous?.ended);
  }

  get isOwner(): boolean {
    return this.#hold?.isHeld === true;
  }

  get isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  /** Resolves with true when the handler has returned, or with false after `stopTimeoutMs`. */
  stop(): Promise<boolean> {
    if (!this.isStopped) this.#stop.abort();
    // Checking first lets the end of the session give the reason.
    if (this.isOwner) this.#hold!.abort("closed");
    return this.#returnsInTime;
  }

  async #run(previous: Promise<void> | undefined): Promise<void> {
    const { client, lifecycle } = this.#context;
    const what = `the partition ${this.#partition}`;
    const deadline = new Deadline(what, { signal: this.#stop.signal });
    await previous;
    try {
      while (!this.isStopped) {
        const lock = await lifecycle.retry(() => this.#lock(deadline), deadline);
        const hasFailed = await this.#handle(lock);
        await lifecycle.retry(() => deleteOwned(client, lock), new Deadline(what));
        if (hasFailed) await deadline.pause(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** this.#failures++));
      }
    } catch (error) {
      // A worker that stayed in the group without this runner would leave the partition without an owner.
      if (!this.isStopped) lifecycle.fail(error);
    }
    this.#options.onNotice(this.#partition, undefined);
  }

  async #lock(deadline: Deadline): Promise<OwnedZnode> {
    const { client, paths } = this.#context;
    const path = childOf(paths.owners, this.#partition);
    for (;;) {
      try {
        const lock = await tryCreateOwned(client, path, `${this.#options.identifier} ${hexGuid()}`, deadline);
        if (lock !== undefined) return lock;
        await waitUntil(
          client,
          deadline,
          async (wakeup) => (await readIfExists(client, path, deadline, wakeup)) === undefined,
        );
      } catch (error) {
        if (!isCode(error, "NONODE")) throw error;
        await ensurePersistent(client, paths.owners, deadline);
      }
    }
  }

  /** Resolves once the hold has ended and the handler has returned, with whether the handler failed. */
  async #handle(lock: OwnedZnode): Promise<boolean> {
    if (this.isStopped) return false;
    const { stopTimeoutMs, onNotice } = this.#options;
    const hold = new Hold(this.#context.client, lock, this.#options);
    if (!hold.isHeld) return false;
    // A handler that releases its hold out of habit must not let the next owner start early.
    this.#hold = hold.reenter();
    hold.onReleased = () => hold.abort("closed");
    onNotice(this.#partition, undefined);
    const startedAtMs = performance.now();
    const aborted = new Promise((resolve) => hold.signal.addEventListener("abort", resolve));
    // This is set before the handler runs, because the handler may close the worker.
    this.#returnsInTime = aborted.then(() => settlesWithin(result, stopTimeoutMs));
    const result: Promise<boolean> = this.#call(hold);
    const isStuck = !(await this.#returnsInTime);
    if (isStuck)
      this.#report("handler-stuck", `has not returned ${stopTimeoutMs} ms after its signal aborted`);
    const hasFailed = await result;
    if (performance.now() - startedAtMs >= PAUSE_MS_MAX) this.#failures = 0;
    hold.detach();
    return hasFailed;
  }

  async #call(hold: Hold): Promise<boolean> {
    const { handler } = this.#options;
    try {
      await handler(this.#partition, hold);
      return false;
    } catch (error) {
      const { aborted, reason } = hold.signal;
      if (aborted && (error === reason || (error as Error | undefined)?.name === "AbortError")) return false;
      hold.abort("closed");
      this.#report("handler-failed", `has failed: ${failureText(error)}`, error);
      return true;
    }
  }

  #report(problem: Notice["problem"], text: string, cause?: unknown): void {
    const message = `the handler of partition ${this.#partition} ${text}`;
    this.#options.onNotice(this.#partition, { problem, message });
    this.#context.lifecycle.report(new PartitionError(problem, message, this.#partition, cause));
  }
}
