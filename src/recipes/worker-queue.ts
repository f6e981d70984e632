import { aFunction, string } from "../base/arguments/index.ts";
import { type Client, MisuseError } from "../client/index.ts";
import { nameOf } from "../protocol/path.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { type DeadLetter, DeadLetters } from "./internal/dead-letters.ts";
import { startDeadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import type { ErrorOptions } from "./internal/report.ts";
import { VALUES, ValueFormat, type ValueOptions } from "./internal/value-format.ts";
import { LOCKING_QUEUE_PUT, LockingQueue, type LockingQueuePutOptions } from "./locking-queue.ts";
import { type JobHandler, QueueWorker, type WorkOptions } from "./queue-worker.ts";

/** Leaves room in a request of the default size for the paths and the error of a dead letter. */
const JOB_BYTES_MAX = 1_000_000;

/**
 * A queue of jobs with retries, backoff and dead letters. Every job is handled at least once. Jobs are JSON unless there
 * is a `codec`.
 *
 * Layout: that of {@link LockingQueue} and kazoo's LockingQueue. Dead letters are persistent znodes below `<path>/dead`.
 * @example
 * ```ts
 * const mails = new WorkerQueue<{ to: string }>(zk, "/mails");
 * await mails.put({ to: "ada@example.com" });
 * await using worker = mails.work(({ to }) => console.log(`sending to ${to}`), { concurrency: 4 });
 * await mails.drained();
 * ```
 */
export class WorkerQueue<T = unknown> {
  /** The parent path of the queue's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #items: LockingQueue;
  readonly #format: ValueFormat<T>;
  readonly #deadLetters: DeadLetters<T>;
  readonly #errors: ErrorOptions;

  constructor(client: Client, path: string, options: ValueOptions<T> = {}) {
    checkClientAndPath("WorkerQueue", client, path);
    const provided = VALUES.validate(options, "WorkerQueue");
    this.path = path;
    this.#client = client;
    this.#items = new LockingQueue(client, path);
    this.#format = new ValueFormat(provided);
    this.#deadLetters = new DeadLetters(client, path, this.#format);
    this.#errors = provided;
  }

  /**
   * Adds a job and resolves with its id.
   * @throws InvalidDataError if the job does not match the schema
   * @throws MisuseError if it takes more than 1,000,000 bytes
   */
  async put(job: T, options: LockingQueuePutOptions = {}): Promise<string> {
    const provided = LOCKING_QUEUE_PUT.validate(options, "WorkerQueue.put");
    const encoded = this.#format.encode(this.path, job);
    const data = encoded instanceof Promise ? await encoded : encoded;
    if (data.length > JOB_BYTES_MAX)
      throw new MisuseError(
        `WorkerQueue.put: job must take at most ${JOB_BYTES_MAX} bytes, not ${data.length}`,
      );
    return nameOf(await this.#items.put(data, provided));
  }

  /** Starts a worker that calls `handler` with each job and its {@link Job}, and returns that worker. */
  work(handler: JobHandler<T>, options: WorkOptions = {}): QueueWorker<T> {
    aFunction.check(handler, "WorkerQueue.work", "handler");
    const context = {
      client: this.#client,
      items: this.#items,
      format: this.#format,
      deadLetters: this.#deadLetters,
      errors: this.#errors,
    };
    return new QueueWorker(context, handler, options);
  }

  /** Resolves with the number of jobs that are waiting or running. */
  async size(options: WaitOptions = {}): Promise<number> {
    return this.#items.size(WAIT.validate(options, "WorkerQueue.size"));
  }

  /** Resolves once every job has been completed or has become a dead letter. */
  async drained(options: WaitOptions = {}): Promise<void> {
    return this.#items.drained(WAIT.validate(options, "WorkerQueue.drained"));
  }

  /** Resolves with the dead letters, oldest first. */
  async deadLetters(options: WaitOptions = {}): Promise<DeadLetter<T>[]> {
    return this.#deadLetters.list(
      startDeadline(`listing the dead letters of ${this.path}`, options, "WorkerQueue.deadLetters"),
    );
  }

  /** Puts a dead letter back as a new job with the same priority, and resolves with false if there is no such letter. */
  async retry(id: string, options: WaitOptions = {}): Promise<boolean> {
    string.check(id, "WorkerQueue.retry", "id");
    return this.#deadLetters.remove(id, true, startDeadline(`retrying ${id}`, options, "WorkerQueue.retry"));
  }

  /** Deletes a dead letter, and resolves with false if there is no such letter. */
  async discard(id: string, options: WaitOptions = {}): Promise<boolean> {
    string.check(id, "WorkerQueue.discard", "id");
    return this.#deadLetters.remove(
      id,
      false,
      startDeadline(`discarding ${id}`, options, "WorkerQueue.discard"),
    );
  }
}
