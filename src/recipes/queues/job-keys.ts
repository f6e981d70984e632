import {
  type ACL,
  type Client,
  DeadlineError,
  MisuseError,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Deadline } from "../shared/deadline.ts";
import { type ErrorSink, report } from "../shared/report.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { ensurePersistent, readIfExists, readStat } from "../shared/znode-calls.ts";
import type { DeadLetters } from "./dead-letters.ts";
import type { ItemStore } from "./item-store.ts";
import { JobError } from "./job-error.ts";
import { isRunning, jobPaths, type QueuedZnodes, readQueued, removeJob } from "./job-removal.ts";
import { KeyRecords, type StoredKey } from "./key-records.ts";
import { SWEEP_INTERVAL_MS, sweepKeys } from "./key-sweep.ts";
import { DELAYED_NAME, keyRecordText } from "./worker-layout.ts";

/** A job to add unless its key is known. */
export interface KeyedJob {
  readonly key: string;
  readonly keepMs: number;
  readonly data: string | Uint8Array;
  readonly priority: number;
  /** The entries, or the delayed jobs. */
  readonly items: ItemStore<Uint8Array>;
  /** When the job is due, if it has a delay. */
  readonly dueMs: number | undefined;
  readonly acl?: readonly ACL[] | undefined;
  /** The id of the key's job, if the new one is to take its place. */
  readonly replaces?: string | undefined;
  /** Returns the error with which to reject if that job has left the queue. */
  readonly onGone?: () => Error;
}

/** A job with the time of its put, from which its delay counts. */
type CalledJob = KeyedJob & { readonly calledMs: number };

/** Either the id with which a put resolves without adding its job, or the job that it has to remove. */
type Plan = { readonly id: string } | { readonly removed: QueuedZnodes | undefined };

/** Producers sweep only if no worker has done so for this long, because the sweep delays a put. */
const NEGLECT_MS = 2 * SWEEP_INTERVAL_MS;
/** How far a repetition's due time may be off, because clocks differ and a put takes time. */
const DUE_MARGIN_MS = 10_000;

/**
 * Adds the jobs that have a key. One txn creates the job and the key's record, so the servers decide which put is the
 * first. The record needs the job's id, which a sequential create would reveal only in a reply that can be lost. The id
 * is therefore reserved beforehand.
 */
export class JobKeys {
  readonly #client: Client;
  readonly #queue: string;
  readonly #records: KeyRecords;
  readonly #deadLetters: Pick<DeadLetters<unknown>, "has">;
  readonly #errors: ErrorSink;
  #sweeping: Promise<unknown> | undefined;

  constructor(queue: string, errors: ErrorSink, deadLetters: Pick<DeadLetters<unknown>, "has">) {
    this.#client = errors.client;
    this.#queue = queue;
    this.#records = new KeyRecords(errors.client, queue);
    this.#deadLetters = deadLetters;
    this.#errors = errors;
  }

  /** Resolves with the id of the first job that had the key, or of the last one that has replaced it. */
  put(job: KeyedJob, deadline: Deadline): Promise<string> {
    const { key, keepMs, data, acl, priority, items, replaces } = job;
    const [client, records] = [this.#client, this.#records];
    const path = records.pathOf(key);
    const calledMs = Date.now();
    let firstSentMs = 0;
    let hasSwept = false;
    return retryWrite(client, deadline, async (mayBeApplied) => {
      for (;;) {
        // A known key wastes the reservation, and does not depend on it. A new key saves a round trip.
        const [[reservation], stored, keys] = await Promise.all([
          Promise.allSettled([items.reserve(priority, deadline)]),
          records.read(key, mayBeApplied || replaces !== undefined, deadline),
          readStat(client, records.path, deadline),
        ]);
        const reserved = reservation.status === "fulfilled" ? reservation.value : undefined;
        const isOverdue = keys !== null && reserved !== undefined && isNeglected(keys, reserved.atMs);
        // Without a worker that keeps running, a key that is put again and again would never expire.
        if (stored !== undefined && !mayBeApplied && !hasSwept && keys !== null) {
          hasSwept = isOverdue || this.#sweeping !== undefined;
          if (hasSwept) await this.#sweep(keys.version, deadline);
          if (hasSwept) continue;
        }
        const plan = await this.#plan({ ...job, calledMs }, stored, mayBeApplied, deadline);
        if ("id" in plan) return plan.id;
        if (reservation.status === "rejected") throw reservation.reason;
        const id = reservation.value.name;
        if (keys === null) await ensurePersistent(client, records.path, deadline);
        const record = keyRecordText({ id, keepMs, finished: 0 });
        const operations: WriteOp[] = [
          stored === undefined
            ? op.create(path, { data: record })
            : op.set(path, record, { version: stored.stat.version }),
          op.create(childOf(items.path, id), { data, acl }),
        ];
        if (!mayBeApplied) firstSentMs = performance.now();
        else if (stored === undefined && performance.now() - firstSentMs >= keepMs)
          throw new DeadlineError(
            `${deadline.what} was given up: its reply was lost, and its key may have been forgotten since`,
            "unknown",
          );
        const send = (removal: readonly WriteOp[]) =>
          sendWrite(client, deadline, (call) => client.multi([...removal, ...operations], call));
        try {
          await (plan.removed === undefined ? send([]) : removeJob(plan.removed, send));
        } catch (error) {
          // Another put or a worker was faster, or the queue has been deleted.
          if (isCode(error, "NODEEXISTS", "NONODE", "BADVERSION")) continue;
          throw error;
        }
        if (isOverdue && !hasSwept && this.#sweeping === undefined) await this.#sweep(keys.version, deadline);
        return id;
      }
    });
  }

  /** @throws JobError if the key's job was cancelled, or cannot be replaced */
  async #plan(
    job: CalledJob,
    stored: StoredKey | undefined,
    mayBeApplied: boolean,
    deadline: Deadline,
  ): Promise<Plan> {
    const { replaces, onGone } = job;
    const read = (id: string) => readQueued(this.#client, this.#queue, id, deadline);
    const lineage = stored && (await this.#records.lineageOf(stored.record, deadline));
    const replaced = replaces === undefined ? undefined : await read(replaces);
    if (replaces !== undefined && lineage !== undefined) {
      const ids = [...lineage.ids];
      // A retry by release 0.11.0 has left no outcome.
      for (let id: string | undefined = lineage.lastId; id !== undefined;) {
        const last = id === replaces ? replaced : await read(id);
        const isOwn = ids.includes(replaces);
        if (last !== undefined && isOwn && isRunning(last.lock)) throw new JobError("JOB_RUNNING", id);
        if (last !== undefined && isOwn) return { removed: last };
        if (last !== undefined) break;
        if (isOwn && (await this.#deadLetters.has(id, deadline))) throw new JobError("JOB_DEAD", id);
        id = await this.#records.retriedAs(id, deadline);
        if (id !== undefined && ids.includes(id)) id = undefined;
        if (id !== undefined) ids.push(id);
        else if (isOwn && onGone !== undefined) throw onGone();
        else if (isOwn) return { removed: undefined };
      }
    }
    if (replaced !== undefined)
      throw new MisuseError(
        `WorkerQueue.put: replaces must be the id of the key's job, and ${replaces} is another job`,
      );
    if (onGone !== undefined && !mayBeApplied) throw onGone();
    if (stored === undefined || lineage === undefined) return { removed: undefined };
    // After a lost reply, the job is this call's own, or was cancelled while this call was in progress.
    if (lineage.isCancelled && !mayBeApplied && (await read(lineage.lastId)) === undefined)
      throw new JobError("JOB_CANCELLED", lineage.lastId);
    if (replaces !== undefined && !mayBeApplied && (await this.#differs(job, lineage.lastId, deadline)))
      throw new JobError("JOB_REPLACED", lineage.lastId);
    return { id: stored.record.id };
  }

  /** Whether the job with this id is in the queue, and cannot have been added by an earlier call for `job`. */
  async #differs(job: CalledJob, id: string, deadline: Deadline): Promise<boolean> {
    const { data, priority, dueMs, calledMs } = job;
    const stored = await readIfExists(this.#client, jobPaths(this.#queue, id).path, deadline);
    if (stored === undefined) return false;
    const { ctime } = stored.stat;
    const laterMs = (dueMs ?? calledMs) - Number(DELAYED_NAME.exec(id)?.[2] ?? ctime);
    // A repetition has the same due time, or the same delay and so a due time that is later by the job's age. Once that
    // time has come, it may have no delay.
    const isSameTime =
      [0, calledMs - ctime].some((expectedMs) => Math.abs(laterMs - expectedMs) <= DUE_MARGIN_MS) ||
      (dueMs === undefined && laterMs > 0);
    return (
      Buffer.compare(Buffer.from(data), stored.data ?? new Uint8Array(0)) !== 0 ||
      priority !== Number(id.split("-")[1]) ||
      !isSameTime
    );
  }

  /** The put waits, because a program may close its client right afterwards. Its deadline ends only that wait. */
  async #sweep(version: number, deadline: Deadline): Promise<void> {
    const what = `removing the expired keys of ${this.#queue}`;
    this.#sweeping ??= sweepKeys(this.#client, this.#queue, version, new Deadline(what))
      .catch((error) => report(`${what} has failed`, error, this.#errors))
      .finally(() => (this.#sweeping = undefined));
    await deadline.until(this.#sweeping).catch(() => {});
  }
}

function isNeglected(keys: Stat, nowMs: number): boolean {
  return Math.abs(nowMs - keys.mtime) >= NEGLECT_MS;
}
