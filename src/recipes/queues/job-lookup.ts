import type { Client, GetResult, Stat } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import type { ValueFormat } from "../shared/value-format.ts";
import { childrenIfExists, mapCalls, readIfExists, readLatest, readStat } from "../shared/znode-calls.ts";
import { type DeadLetters, unlessInvalid } from "./dead-letters.ts";
import { isRunning, jobPaths } from "./job-removal.ts";
import { KeyRecords, namesOf } from "./key-records.ts";
import { lockingPaths } from "./lock-item.ts";
import { CANCELLED, DELAYED_NAME, JOB_ID, QUEUE_ZNODES } from "./worker-layout.ts";

/** A job that is in its queue, or among its dead letters. */
export interface StoredJob<T> {
  /** Identifies it for `cancel`, `replaces`, `retry` and `discard`. */
  readonly id: string;
  /** A `retrying` job has had an attempt, and waits for the next. */
  readonly state: "waiting" | "delayed" | "running" | "retrying" | "dead";
  /** The job, or undefined if its data is invalid. */
  readonly value: T | undefined;
  /** The job's data as it was stored. */
  readonly data: Uint8Array;
  /** How many attempts have started. */
  readonly attempts: number;
  /** When its first attempt is or was due, in milliseconds since 1970. A dead letter that had no delay has none. */
  readonly dueAtMs: number | undefined;
  /** The session id of the worker that runs it, such as "0x100003f2a6b0004". */
  readonly worker: string | undefined;
  /** The last error of a dead letter. The errors of earlier attempts are not stored. */
  readonly error: string | undefined;
}

/** A job that has left its queue. A `finished` one has succeeded, was discarded or replaced, or is no longer known. */
export interface EndedJob {
  readonly id: string;
  readonly state: "cancelled" | "finished";
}

/** What {@link WorkerQueue.find} knows about a job. */
export type FoundJob<T> = StoredJob<T> | EndedJob;

/** A part of a queue's jobs. */
export interface JobPage<T> {
  readonly jobs: StoredJob<T>[];
  /** The `after` of the next page, or undefined if this is the last. */
  readonly next: string | undefined;
}

export const LISTED_STATES = ["waiting", "delayed", "running"] as const;

export interface JobQuery {
  readonly state?: (typeof LISTED_STATES)[number] | undefined;
  readonly after?: string | undefined;
  readonly limit: number;
}

const dueTimeOf = (id: string): number | undefined => Number(DELAYED_NAME.exec(id)?.[2]) || undefined;
/** The jobs without a delay come first. Within each kind, the order of the names is that of the queue. */
const sortKeyOf = (id: string): string => (DELAYED_NAME.test(id) ? "1" : "0") + id;

/** Finds and lists the jobs of a worker queue. */
export class JobLookup<T> {
  readonly #client: Client;
  readonly #queue: string;
  readonly #format: ValueFormat<T>;
  readonly #deadLetters: DeadLetters<T>;
  readonly #keys: KeyRecords;

  constructor(client: Client, queue: string, format: ValueFormat<T>, deadLetters: DeadLetters<T>) {
    this.#client = client;
    this.#queue = queue;
    this.#format = format;
    this.#deadLetters = deadLetters;
    this.#keys = new KeyRecords(client, queue);
  }

  /** A job can become a dead letter, and then be retried. Reading the places in that order finds it in one. */
  async byId(id: string, deadline: Deadline): Promise<FoundJob<T>> {
    for (const seen = new Set<string>(); ;) {
      seen.add(id);
      const queued = await this.#read(id, readLatest, deadline);
      if (queued !== undefined) return queued;
      let outcome = await this.#keys.outcomeOf(id, deadline);
      if (outcome === undefined) {
        const letter = await this.#deadLetters.ofJob(id, deadline);
        if (letter !== undefined) {
          const { value, data, attempts, error } = letter;
          return {
            id,
            state: "dead",
            value,
            data,
            attempts,
            dueAtMs: dueTimeOf(id),
            worker: undefined,
            error,
          };
        }
        outcome = await this.#keys.retriedAs(id, deadline);
      }
      if (outcome === undefined || !JOB_ID.test(outcome) || seen.has(outcome))
        return { id, state: outcome === CANCELLED ? "cancelled" : "finished" };
      id = outcome;
    }
  }

  async byKey(key: string, deadline: Deadline): Promise<FoundJob<T> | undefined> {
    for (let stored = await this.#keys.read(key, true, deadline); stored !== undefined;) {
      const { record } = stored;
      const found = await this.byId(record.id, deadline);
      if (found.state !== "finished") return found;
      // The job may have been replaced since the record was read, or have been cancelled under a full quota.
      stored = await this.#keys.read(key, false, deadline);
      if (stored?.record.id === record.id)
        return stored.record.isCancelled ? { id: found.id, state: "cancelled" } : found;
    }
    return undefined;
  }

  async page({ state, after, limit }: JobQuery, deadline: Deadline): Promise<JobPage<T>> {
    const from = after === undefined ? "" : sortKeyOf(after);
    const ids = (await this.#idsOf(state, deadline))
      .map(sortKeyOf)
      .filter((key) => key > from)
      .sort()
      .map((key) => key.slice(1));
    const jobs: StoredJob<T>[] = [];
    let end = 0;
    while (end < ids.length && jobs.length < limit) {
      const part = ids.slice(end, end + limit - jobs.length);
      end += part.length;
      for (const job of await mapCalls(part, (id) => this.#read(id, readIfExists, deadline)))
        if (job && (state === undefined || state === (job.state === "retrying" ? "waiting" : job.state)))
          jobs.push(job);
    }
    return { jobs, next: end < ids.length ? ids[end - 1] : undefined };
  }

  /** The ids of the jobs that may be in this state. */
  async #idsOf(state: JobQuery["state"], deadline: Deadline): Promise<string[]> {
    const lanes = [childOf(this.#queue, QUEUE_ZNODES.delayed), ...(state === "delayed" ? [] : [this.#queue])];
    const listings = await Promise.all(
      lanes
        .map(lockingPaths)
        .map(({ items, locks }) =>
          state === "running"
            ? childrenIfExists(this.#client, locks, deadline)
            : namesOf(this.#client, items, deadline),
        ),
    );
    const ids = listings.flatMap((names) => names ?? []).filter((name) => JOB_ID.test(name));
    if (state !== "waiting" && state !== "delayed") return ids;
    const nowMs = Date.now();
    return ids.filter((id) => (dueTimeOf(id) ?? 0) > nowMs === (state === "delayed"));
  }

  async #read(id: string, read: typeof readLatest, deadline: Deadline): Promise<StoredJob<T> | undefined> {
    const { path, lockPath } = jobPaths(this.#queue, id);
    const [stored, lock] = await Promise.all([
      read(this.#client, path, deadline),
      readStat(this.#client, lockPath, deadline),
    ]);
    if (stored === undefined) return undefined;
    const data = stored.data ?? new Uint8Array(0);
    return {
      id,
      state: stateOf(id, stored, lock),
      value: await deadline.until(unlessInvalid(() => this.#format.decode(path, data))),
      data,
      attempts: stored.stat.version,
      dueAtMs: dueTimeOf(id) ?? stored.stat.ctime,
      worker: isRunning(lock) ? String(lock!.ephemeralOwner) : undefined,
      error: undefined,
    };
  }
}

function stateOf(id: string, { stat }: GetResult, lock: Stat | null): StoredJob<unknown>["state"] {
  if (isRunning(lock)) return "running";
  if (stat.version > 0) return "retrying";
  return (dueTimeOf(id) ?? 0) > Date.now() ? "delayed" : "waiting";
}
