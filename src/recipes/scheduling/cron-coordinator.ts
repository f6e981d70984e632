import { aFunction, checkNoSurplus, string } from "../../base/arguments/index.ts";
import { type Client, ClosedError, MisuseError } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import type { Hold } from "../holds/hold.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { Deadline } from "../shared/deadline.ts";
import { CANCELLED, observeBackgroundTasks, signalOfRelayedRun } from "./background-tasks.ts";
import { type CronTask, observeRandomDelay } from "./random-delay.ts";
import {
  BEGIN,
  perform,
  SCHEDULED_JOB,
  ScheduledJob,
  type ScheduledJobOptions,
  type StartedRun,
} from "./scheduled-job.ts";

/** The part of node-cron's `TaskContext` that identifies a run. */
export interface CronContext {
  /** The due time. */
  readonly date: Date;
  /** The task that is due. */
  readonly task?: { readonly id?: string | undefined; readonly name?: string | undefined } | undefined;
}

/** node-cron's key of a run: the task's name and the due time. */
const KEY = /^(.+):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s;
const keyOf = (name: string | undefined, due: Date): string => `${name}:${due.toISOString()}`;

/** A `RunCoordinator` for node-cron, which makes each task a {@link ScheduledJob}. */
export class CronCoordinator implements AsyncDisposable {
  /** The parent path of the jobs. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: ScheduledJobOptions;
  readonly #jobs = new Map<string, ScheduledJob>();
  /** The claimed runs by key, until {@link task} or {@link onComplete} takes them. */
  readonly #runs = new Map<string, StartedRun>();
  /** The runs of background tasks. Their events are copies, which do not show whether the work has begun. */
  readonly #relayed = new WeakSet<StartedRun>();
  #isClosed = false;

  constructor(client: Client, path: string, options: ScheduledJobOptions = {}) {
    checkNoSurplus("CronCoordinator", arguments, 3);
    checkClientAndPath("CronCoordinator", client, path);
    this.path = path;
    this.#client = client;
    this.#options = SCHEDULED_JOB.read(options, "CronCoordinator");
    observeBackgroundTasks();
  }

  /**
   * Returns the job of the task with this name, which is percent-encoded in its path.
   * @throws ClosedError after `close`
   */
  job(name: string): ScheduledJob {
    string.check(name, "CronCoordinator.job", "name");
    const encoded = encodeURIComponent(name.toWellFormed());
    znodeName.check(encoded, "CronCoordinator.job", "name");
    if (this.#isClosed) throw new ClosedError(`the coordinator of ${this.path} was closed`, "not-applied");
    return this.#jobs.getOrInsertComputed(
      name,
      () => new ScheduledJob(this.#client, childOf(this.path, encoded), this.#options),
    );
  }

  /** Wraps a task's function, so that it receives the run's `Hold` and its outcome is stored. */
  task<Context extends CronContext, T>(
    work: (context: Context, hold: Hold) => T,
  ): (context: Context) => Promise<Awaited<T> | undefined> {
    aFunction.check(work, "CronCoordinator.task", "work");
    return async (context): Promise<Awaited<T> | undefined> => {
      const { id, name = id } = context.task ?? {};
      // node-cron's default name is random, so the task would run on every machine.
      if (name === id)
        throw new MisuseError("CronCoordinator.task: give the task a name in node-cron's options");
      const key = keyOf(name, context.date);
      // node-cron's `execute` does not ask the coordinator, and must not overlap a scheduled run either.
      const run = this.#take(key) ?? (await this.#begin(key));
      return run && (await perform(run, (hold) => work(context, hold)));
    };
  }

  /** Ends a run whose task is stopped during its `maxRandomDelay`, which node-cron does not report. Returns `task`. */
  observe<Task extends CronTask>(task: Task): Task {
    aFunction.check(task?.on, "CronCoordinator.observe", "task.on");
    observeRandomDelay(task, (due) => {
      const key = keyOf(task.name, due);
      const run = this.#runs.get(key);
      if (run !== undefined && !this.#relayed.has(run)) void this.#take(key)!.abandon();
    });
    return task;
  }

  /** Called by node-cron when a task is due. Resolves with whether this machine has claimed the run. */
  async shouldRun(key: string): Promise<boolean> {
    string.check(key, "CronCoordinator.shouldRun", "key");
    const dropped = signalOfRelayedRun();
    const run = await this.#begin(key, dropped);
    if (run === undefined) return false;
    this.#runs.set(key, run);
    if (dropped === undefined) return true;
    this.#relayed.add(run);
    // Without `onComplete`, a run ends only when it is certain that node-cron cannot start or continue its work.
    const abandon = () => this.#take(key)?.abandon();
    if (dropped.aborted) await abandon();
    else
      dropped.addEventListener("abort", () =>
        dropped.reason === CANCELLED ? abandon() : this.onComplete(key),
      );
    return true;
  }

  /** Called by node-cron when a run has ended. */
  async onComplete(key: string): Promise<void> {
    string.check(key, "CronCoordinator.onComplete", "key");
    await this.#take(key)?.end("ended");
  }

  /** Closes all jobs. Stop the tasks first. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#jobs.values()].map((job) => job.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #begin(key: string, signal?: AbortSignal): Promise<StartedRun | undefined> {
    const [, name = "", due = ""] = KEY.exec(key) ?? [];
    const dueMs = Date.parse(due);
    if (Number.isNaN(dueMs))
      throw new MisuseError(
        `CronCoordinator.shouldRun: key must be a task's name, ":" and an ISO time, not ${JSON.stringify(key)}`,
      );
    const run = await this.job(name)[BEGIN](dueMs, new Deadline(`the run ${key}`, { signal }));
    return typeof run === "string" ? undefined : run;
  }

  #take(key: string): StartedRun | undefined {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    return run;
  }
}
