import { hostname } from "node:os";
import { types } from "node:util";
import {
  aFunction,
  type Complete,
  checkNoSurplus,
  duration,
  integer,
  nonEmptyString,
  type OptionsOf,
  options,
  type Schema,
  typed,
} from "../../base/arguments/index.ts";
import { TIMEOUT_MS_MAX } from "../../base/real-time.ts";
import { AbortedError, type Client } from "../../client/index.ts";
import { Hold, onSuspended } from "../holds/hold.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { failureText } from "../shared/failure-text.ts";
import { Lifecycle } from "../shared/lifecycle.ts";
import { Mutex } from "../shared/mutex.ts";
import { processName } from "../shared/process-name.ts";
import { REPORTS } from "../shared/report.ts";
import { awaitCleanup, settlesWithin } from "../shared/shutdown.ts";
import { waitWhileConnected } from "../shared/writes.ts";
import { hexGuid } from "../shared/znode-path.ts";
import { withResult } from "./failing-machines.ts";
import {
  type Claim,
  type JobRecord,
  type JobRun,
  JobStore,
  type RunOutcome,
  type SkipReason,
} from "./job-store.ts";
import { MissedRunError } from "./missed-run-error.ts";

export const SCHEDULED_JOB = options({
  /**
   * This machine's name in the record of the last run, and of the machines that fail. Default: the client's name, host
   * name and process id.
   */
  identifier: nonEmptyString.defaultText("the client's name, host name and process id"),
  /** How long a due time waits for the ensemble before it is skipped. Default: 60000. */
  startWithinMs: duration.default(60_000),
  /** How long `close` lets a run continue before it aborts the run's signal. Default: 0. */
  graceMs: integer({ from: 0, unit: "ms" }).default(0),
  /** How long `close` then waits for the run to return. Default: 10000. */
  stopTimeoutMs: duration.default(10_000),
  /**
   * What a run does when the connection breaks. With "grace" it survives a quick reconnect, and "stop" aborts its signal
   * immediately. With "keep", a run that is cut off never stops. Default: "grace".
   */
  onSuspended: onSuspended.default("grace"),
  ...REPORTS.fields,
});
/** Options for {@link ScheduledJob} and `CronCoordinator`. */
export interface ScheduledJobOptions extends OptionsOf<typeof SCHEDULED_JOB> {}

/** The result of {@link ScheduledJob.run}: the work's value, or why this machine did not run it. */
export type RunResult<T> =
  { readonly hasRun: true; readonly value: T } | { readonly hasRun: false; readonly reason: SkipReason };

/** A run whose due time this machine has claimed. */
export interface StartedRun {
  readonly hold: Hold;
  /** Stores the outcome and lets the next run start. Only the first call counts. */
  end(outcome: "succeeded" | "failed" | "ended", error?: unknown): Promise<void>;
  /** Ends a run whose work will never start, and reports it as skipped. */
  abandon(): Promise<void>;
  /** Makes a provisional claim final, so that the other machines stop waiting. */
  confirm(): void;
  /** Ends a run whose claim is still provisional, and leaves its due time to another machine. */
  undo(): void;
}

/** Names the method for schedulers that claim a run in one step, and end it in another. */
export const BEGIN: unique symbol = Symbol("begin");

/** The abort reason of a scheduler that can no longer start the work. Its due time is skipped as `unavailable`. */
export const DROPPED: unique symbol = Symbol("dropped");

const ABANDONED_MAX = 16;

const dueTime: Schema<Date | number> = typed(
  "a Date or a whole number of ms since 1970",
  (value) =>
    (types.isDate(value) || Number.isInteger(value)) && !Number.isNaN(new Date(Number(value)).getTime()),
);

/**
 * Runs a job once for each due time, although every machine of a fleet schedules it.
 * @example
 * ```ts
 * await using job = new ScheduledJob(zk, "/jobs/report");
 * const minute = Math.round(Date.now() / 60_000) * 60_000;
 * await job.run(minute, (hold) => work({ signal: hold.signal, token: hold.fencingToken }));
 * ```
 */
export class ScheduledJob implements AsyncDisposable {
  /** The parent path of the job's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof SCHEDULED_JOB.fields>;
  readonly #lifecycle: Lifecycle;
  readonly #store: JobStore;
  readonly #claiming = new Mutex();
  /** The due times that are being claimed. A controller is aborted with the reason for skipping its due time. */
  readonly #pending = new Map<AbortController, number>();
  #current: { readonly dueMs: number; readonly hold: Hold; readonly returned: Promise<void> } | undefined;
  /** The release of the last claim, which may wait for the end of an outage. */
  #released: Promise<void> = Promise.resolve();
  /** Whether the last run of this object has failed, if it has had one. */
  #hasFailed: boolean | undefined;

  constructor(client: Client, path: string, options: ScheduledJobOptions = {}) {
    checkNoSurplus("ScheduledJob", arguments, 3);
    checkClientAndPath("ScheduledJob", client, path);
    this.path = path;
    this.#client = client;
    this.#options = SCHEDULED_JOB.read(options, "ScheduledJob");
    this.#lifecycle = new Lifecycle(client, `the scheduled job ${path}`, this.#options);
    this.#store = new JobStore(client, path);
  }

  /**
   * Calls `work` if this machine is the first to claim the time `due`, and stores its outcome. The options limit the
   * waits for the ensemble, and not the work.
   * @throws the error of `work`, or else LostError if the run's hold was lost before `work` returned
   */
  async run<T>(
    due: Date | number,
    work: (hold: Hold) => T,
    options: WaitOptions = {},
  ): Promise<RunResult<Awaited<T>>> {
    checkNoSurplus("ScheduledJob.run", arguments, 3);
    dueTime.check(due, "ScheduledJob.run", "due");
    aFunction.check(work, "ScheduledJob.run", "work");
    const run = await this[BEGIN](
      Number(due),
      startDeadline(`the run of ${this.path}`, options, "ScheduledJob.run"),
    );
    return typeof run === "string"
      ? { hasRun: false, reason: run }
      : { hasRun: true, value: await perform(run, work) };
  }

  /**
   * @internal The first half of {@link run}, for callers that start the work themselves.
   * @param isProvisional whether the caller will confirm or undo the claim, because its work may fail to start
   */
  async [BEGIN](dueMs: number, deadline: Deadline, isProvisional = false): Promise<StartedRun | SkipReason> {
    const result = await this.#lifecycle.call(deadline, async (limit) => {
      const { signal, deadlineMs } = limit.options;
      // `close` may abort `signal` first, which would hide the caller's reason.
      const callerSignal = deadline.options.signal;
      const isDropped = (): boolean => callerSignal?.reason === DROPPED;
      const skip = new AbortController();
      const timer = setTimeout(
        () => skip.abort("unavailable"),
        Math.min(this.#options.startWithinMs, TIMEOUT_MS_MAX),
      );
      signal!.addEventListener("abort", () => skip.abort(signal!.reason));
      // Only the latest due time waits for the end of an outage, or all that it has delayed would run in a burst.
      for (const [other, otherMs] of this.#pending) if (otherMs < dueMs) other.abort("superseded");
      this.#pending.set(skip, dueMs);
      try {
        return await this.#claim(
          dueMs,
          new Deadline(limit.what, { signal: skip.signal, deadlineMs }),
          deadline,
          isDropped,
        );
      } catch (error) {
        if (error instanceof AbortedError && isDropped()) return "unavailable";
        if (error instanceof AbortedError && !signal!.aborted) return skip.signal.reason as SkipReason;
        throw error;
      } finally {
        clearTimeout(timer);
        this.#pending.delete(skip);
      }
    });
    if (typeof result === "string" && result !== "claimed")
      this.#lifecycle.report(new MissedRunError(this.path, dueMs, result));
    if (typeof result !== "string" && !isProvisional) result.confirm();
    return result;
  }

  /** Resolves with the times, machine and outcome of the latest run on any machine, or with undefined if there is none. */
  async lastRun(options: WaitOptions = {}): Promise<JobRun | undefined> {
    checkNoSurplus("ScheduledJob.lastRun", arguments, 1);
    const deadline = startDeadline(`reading the last run of ${this.path}`, options, "ScheduledJob.lastRun");
    return this.#lifecycle.call(deadline, (limit) => this.#retry(() => this.#store.lastRun(limit), limit));
  }

  /**
   * Rejects the calls that have not claimed their due time, aborts the signal of a run, and waits for that run. One that
   * outlasts `stopTimeoutMs` still prevents other runs until it returns or the session ends.
   */
  async close(): Promise<void> {
    await this.#lifecycle.close();
    // A claim that was already sent still runs, because the other machines have left the due time to this one.
    const unlock = await this.#claiming.lock(new Deadline(`closing ${this.path}`));
    unlock();
    const current = this.#current;
    if (current !== undefined && !(await settlesWithin(current.returned, this.#options.graceMs))) {
      current.hold.requestStop();
      await settlesWithin(current.returned, this.#options.stopTimeoutMs);
    }
    await awaitCleanup(this.#client, this.#released);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @param callDeadline limits the wait for the outcome to be stored */
  async #claim(
    dueMs: number,
    deadline: Deadline,
    callDeadline: Deadline,
    isDropped: () => boolean,
  ): Promise<StartedRun | SkipReason> {
    const { identifier, startWithinMs } = this.#options;
    const unlock = await this.#claiming.lock(deadline);
    const claim: Claim = {
      id: hexGuid(),
      dueMs,
      identifier: identifier ?? processName(this.#client),
      machine: identifier ?? hostname(),
      hasFailed: this.#hasFailed,
      startWithinMs,
    };
    let result: Hold | SkipReason | undefined;
    try {
      result = await this.#acquire(claim, deadline);
      // Nothing here would start the work, so the claim is undone for another machine to take.
      if (result instanceof Hold && isDropped()) {
        result.detach();
        result = "unavailable";
      }
      if (claim.hasRunEarly) this.#lifecycle.report(new MissedRunError(this.path, dueMs, "clock"));
      // The skip stands whether or not the dashboard learns of it.
      if (result === "overlap") await this.#store.noteOverlap(claim, deadline).catch(() => {});
      return typeof result === "string" ? result : this.#started(claim, result, callDeadline);
    } finally {
      if (!(result instanceof Hold)) this.#undo(claim);
      unlock();
    }
  }

  #undo(claim: Claim): void {
    const { replaced, dueMs } = claim;
    if (replaced === undefined) return;
    // Other machines may have left the due time to this one, so it must not vanish without a report.
    const abandoned = [...new Set(replaced.abandoned).add(dueMs)].slice(-ABANDONED_MAX);
    this.#release(claim, () => ({ ...replaced, abandoned }));
  }

  async #acquire(claim: Claim, deadline: Deadline): Promise<Hold | SkipReason> {
    // A run may outlast its session, and with it the lock.
    if (this.#current !== undefined) return this.#current.dueMs === claim.dueMs ? "claimed" : "overlap";
    // Our own earlier lock would look like a run that has not ended.
    await deadline.until(this.#released);
    for (;;) {
      const lock = await this.#retry(() => this.#store.claim(claim, deadline), deadline);
      if (typeof lock === "string") return lock;
      claim.lock = lock;
      const hold = new Hold(this.#client, lock, this.#options);
      // Work that releases its hold out of habit must not let the next run start early.
      if (hold.isHeld) return hold.reenter();
    }
  }

  #started(claim: Claim, hold: Hold, deadline: Deadline): StartedRun {
    const { promise: returned, resolve: onReturned } = Promise.withResolvers<void>();
    this.#current = { dueMs: claim.dueMs, hold, returned };
    /** Calls `release` and returns true, unless the run has already ended. */
    const finish = (release: () => void): boolean => {
      if (this.#current?.hold !== hold) return false;
      this.#current = undefined;
      hold.detach();
      release();
      onReturned();
      return true;
    };
    const end: StartedRun["end"] = async (outcome, cause) => {
      // A run that was stopped says nothing about its machine.
      const isTelling = outcome !== "ended" && !hold.signal.aborted && !(cause instanceof MissedRunError);
      if (!finish(() => this.#storeOutcome(claim, outcome, cause, isTelling))) return;
      // The work has had its effect, so a deadline only ends the wait.
      await deadline
        .until(awaitCleanup(this.#client, this.#released))
        .catch(() => waitWhileConnected(this.#client, this.#released));
    };
    const abandon = (): Promise<void> => {
      const error = new MissedRunError(this.path, claim.dueMs, "abandoned");
      this.#lifecycle.report(error);
      return end("failed", error);
    };
    return {
      hold,
      end,
      abandon,
      confirm: () => this.#confirm(claim),
      undo: () => void finish(() => this.#undo(claim)),
    };
  }

  #confirm(claim: Claim): void {
    const { dueMs, replaced, blockedAfterMs } = claim;
    const report = (missedMs: number, reason: MissedRunError["reason"]): void =>
      this.#lifecycle.report(new MissedRunError(this.path, missedMs, reason));
    this.#store.noteStart(claim);
    if (replaced?.run?.outcome === "running") report(replaced.run.dueMs, "lost");
    for (const missedMs of replaced?.abandoned ?? []) if (missedMs !== dueMs) report(missedMs, "abandoned");
    if (blockedAfterMs !== undefined) report(blockedAfterMs, "clock");
  }

  /** @param isTelling whether the outcome shows if work succeeds on this machine */
  #storeOutcome(claim: Claim, outcome: RunOutcome, cause: unknown, isTelling: boolean): void {
    const hasFailed = outcome === "failed";
    const result = { outcome, endedAtMs: Date.now(), error: hasFailed ? failureText(cause) : undefined };
    if (isTelling) this.#hasFailed = hasFailed;
    this.#release(claim, (record) => {
      const failing =
        isTelling || !hasFailed ? withResult(record.failing, claim.machine, hasFailed) : record.failing;
      const hasStandby = failing && (hasFailed ? record.hasStandby : true);
      return { ...record, failing, hasStandby, run: { ...record.run!, ...result } };
    });
  }

  #release({ id }: Claim, change: (record: JobRecord) => JobRecord): void {
    const deadline = new Deadline(`ending the run of ${this.path}`);
    this.#released = this.#lifecycle
      .retry(() => this.#store.release(id, change, deadline), deadline)
      .catch((error) => this.#lifecycle.report(error));
  }

  /** A denial is the result of the call. */
  #retry<T>(step: () => Promise<T>, deadline: Deadline): Promise<T> {
    return this.#lifecycle.retry(step, deadline, () => true);
  }
}

/** Calls `work`, and ends the run with its outcome. Rejects if the work fails, or the hold was lost meanwhile. */
export async function perform<T>({ hold, end }: StartedRun, work: (hold: Hold) => T): Promise<Awaited<T>> {
  let value: Awaited<T>;
  try {
    value = await work(hold);
  } catch (error) {
    await end("failed", error);
    throw error;
  }
  const { loss } = hold;
  await end(hold.signal.aborted ? "ended" : "succeeded");
  if (loss !== undefined) throw loss;
  return value;
}
