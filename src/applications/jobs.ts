import { ActionError } from "../actions/action-error.ts";
import type { Client } from "../client/index.ts";
import { cancelJob } from "../recipes/queues/cancel-job.ts";
import { copyableAcl, DeadLetters } from "../recipes/queues/dead-letters.ts";
import { JobError } from "../recipes/queues/job-error.ts";
import { JobKeys } from "../recipes/queues/job-keys.ts";
import { type FoundJob, JobLookup, type JobQuery } from "../recipes/queues/job-lookup.ts";
import { jobPaths } from "../recipes/queues/job-removal.ts";
import { KeyRecords } from "../recipes/queues/key-records.ts";
import { JOB_ID } from "../recipes/queues/worker-layout.ts";
import { jobStore } from "../recipes/queues/worker-queue.ts";
import { Deadline } from "../recipes/shared/deadline.ts";
import { ValueFormat } from "../recipes/shared/value-format.ts";
import { dataFields } from "./dead-letters.ts";
import { checkQueue } from "./pause.ts";
import type { JobRow, JobRows } from "./types.ts";

/** Exactly one of the two. */
export interface JobAddress {
  readonly id?: string | undefined;
  readonly key?: string | undefined;
}

const DEADLINE_MS = 20_000;

/** The jobs of a worker queue, as operators see and change them with the queue's own operations. */
export class QueueJobs {
  readonly #client: Client;
  readonly #queue: string;
  readonly #letters: DeadLetters<unknown>;
  readonly #lookup: JobLookup<unknown>;

  /** @throws ActionError if there is no such queue */
  static async open(client: Client, queue: string): Promise<QueueJobs> {
    await checkQueue(client, queue);
    return new QueueJobs(client, queue);
  }

  private constructor(client: Client, queue: string) {
    const format = new ValueFormat({});
    this.#client = client;
    this.#queue = queue;
    this.#letters = new DeadLetters(client, queue, format);
    this.#lookup = new JobLookup(client, queue, format, this.#letters);
  }

  /** @throws ActionError if the queue does not know the key */
  async find(address: JobAddress): Promise<JobRow> {
    return rowOf(await this.#find(address, this.#deadline()));
  }

  async list(query: JobQuery): Promise<JobRows> {
    if (query.after !== undefined) checkId(query.after);
    const { jobs, next } = await this.#lookup.page(query, this.#deadline());
    return { jobs: jobs.map(rowOf), next: next ?? null };
  }

  /** @throws ActionError unless the job has been cancelled */
  async cancel(id: string): Promise<void> {
    checkId(id);
    const deadline = this.#deadline();
    const isDead = () => this.#letters.has(id, deadline);
    const { isCancelled, state } = await cancelJob(this.#client, this.#queue, id, isDead, deadline);
    if (!isCancelled) throw refusal(id, "cancelled", state);
  }

  /**
   * Gives a key's job another due time, and keeps its data, priority and ACL. Resolves with its new id.
   * @param id the job that the operator has seen, if any
   */
  async reschedule(key: string, delayMs: number, id?: string): Promise<string> {
    const [client, queue, deadline] = [this.#client, this.#queue, this.#deadline()];
    const job = await this.#find({ key }, deadline);
    if (id !== undefined && id !== job.id) throw refusal(id, "rescheduled", "finished");
    if (!("data" in job) || job.state === "dead") throw refusal(job.id, "rescheduled", job.state);
    const stored = await new KeyRecords(client, queue).read(key, false, deadline);
    const acl = await copyableAcl(client, jobPaths(queue, job.id).path, deadline);
    if (stored === undefined || acl === undefined) throw refusal(job.id, "rescheduled", "finished");
    const dueMs = delayMs > 0 ? Math.ceil(Date.now() + delayMs) : undefined;
    const replacement = {
      key,
      keepMs: stored.record.keepMs,
      data: job.data,
      acl,
      priority: Number(job.id.split("-")[1]),
      items: jobStore(client, queue, dueMs),
      dueMs,
      replaces: job.id,
      onGone: () => refusal(job.id, "rescheduled", "finished"),
    };
    return new JobKeys(queue, { client }, this.#letters).put(replacement, deadline).catch((error) => {
      if (!(error instanceof JobError) || error.outcome === "unknown") throw error;
      throw refusal(job.id, "rescheduled", error.code === "JOB_RUNNING" ? "running" : "dead");
    });
  }

  async #find({ id, key }: JobAddress, deadline: Deadline): Promise<FoundJob<unknown>> {
    if ((id === undefined) === (key === undefined))
      throw new ActionError("Give either a job's id or its key.");
    if (id !== undefined) return this.#lookup.byId(checkId(id), deadline);
    const job = await this.#lookup.byKey(key!, deadline);
    if (job === undefined) throw new ActionError(`${this.#queue} knows no job with this key.`, "NONODE");
    return job;
  }

  #deadline(): Deadline {
    return new Deadline(`the call on the jobs of ${this.#queue}`, { deadlineMs: DEADLINE_MS });
  }
}

function checkId(id: string): string {
  if (JOB_ID.test(id)) return id;
  throw new ActionError(`"${id}" is not the id of a job, such as entry-100-0000000007.`);
}

function refusal(id: string, verb: string, state: string): ActionError {
  const reason = { running: "it is running", dead: "it is a dead letter" }[state] ?? "it has left the queue";
  return new ActionError(`${id} was not ${verb}, because ${reason}.`, "CONFLICT");
}

function rowOf(job: FoundJob<unknown>): JobRow {
  if (!("data" in job)) return job;
  const { value: _, data, ...fields } = job;
  return { ...fields, bytes: data.length, ...dataFields(data) };
}
