import {
  type Client,
  type GetResult,
  InvalidDataError,
  KeeperError,
  MisuseError,
  type Stat,
  type Zxid,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { HoldOptions } from "../holds/hold.ts";
import type { Deadline } from "../shared/deadline.ts";
import type { ErrorSink } from "../shared/report.ts";
import { ValueFormat, type ValueOptions } from "../shared/value-format.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { childrenIfExists, readZnode } from "../shared/znode-calls.ts";
import { type ClaimContext, claimJob, padBehind, StaleRead } from "./claim-job.ts";
import { InvalidItems } from "./item-values.ts";
import { JobIndex } from "./job-index.ts";
import { JobReads, type ReadJob } from "./job-reads.ts";
import { lockingPaths } from "./lock-item.ts";
import { Moment } from "./moment.ts";
import type { Batch, Claim } from "./queue-consumer.ts";
import { locksAmong } from "./queue-reads.ts";
import type { TakenItem } from "./taken-item.ts";
import { QUEUE_ZNODES } from "./worker-layout.ts";

/** A job's value, or the error that makes it a dead letter. */
type Decoded<T> = { readonly value: T } | { readonly error: unknown };

export type TakenJob<T> = TakenItem<Decoded<T>>;

/** What a worker will do with a job once it has claimed it. Without `leave`, the job has to wait. */
export interface Admission {
  /** Frees the job's place in the process, if the worker handles it at once. */
  readonly leave?: (() => void) | undefined;
  /** Whether the handler will run, so that the claim has to count an attempt. */
  readonly isAttempt?: boolean;
  /** Whether the jobs behind this one have to wait too. */
  readonly endsBatch?: boolean;
}

export interface ClaimedJob<T> extends Admission {
  readonly job: TakenJob<T>;
  /** Why the servers have refused to count the attempt, if they have. */
  readonly refusal?: unknown;
  /** Unlocks a job that has waited, and claims it for an attempt before a rival can learn of that. */
  claimAgain(leave: () => void): Promise<ClaimedJob<T> | undefined>;
}

/** What a worker can take. */
export interface Slots extends Pick<Batch<never>, "size" | "isParallel"> {
  admit(job: Stat, isValid: boolean): Admission;
}

/** A job that is ready for its claim, or the reason why it is not. */
type Candidate<T> = { readonly read: ReadJob; readonly decoded: Decoded<T> } | "missed" | "skipped";

type InvalidJobPolicy = "wait" | "leave" | "dead";

/** How long a queue has to be idle before a worker concludes that no other accepts the jobs that it has rejected. */
const IDLE_MS = 300_000;
/** With a higher factor, one worker has most of a burst before those that lost the first race try again. */
const BATCH_GROWTH = 1.4;
/** After a longer time without a search, rivals may have tried the jobs that were read ahead, whose claims would fail. */
const READS_KEPT_MS = 500;

/** Finds and claims the jobs of one worker. */
export class JobSource<T> {
  readonly #client: Client;
  readonly #path: string;
  readonly #format: ValueFormat<T>;
  readonly #onInvalid: InvalidJobPolicy;
  readonly #hold: HoldOptions;
  readonly #invalid: InvalidItems;
  readonly #index: JobIndex;
  readonly #reads: JobReads;
  readonly #changed = new Wakeup();
  /** The highest mzxid of a rejected job. */
  #rejectedZxid: Zxid = ZXID_ZERO;
  /** Rejected jobs up to this mzxid become dead letters. */
  #abandonedZxid: Zxid = ZXID_ZERO;
  /** The limit of the next batch. A burst wakes all idle workers, and the fastest must leave jobs for the others. */
  #batchMax = Number.POSITIVE_INFINITY;
  /** When the last batch arrived. */
  #lastBatch: Moment | undefined;
  #lastBatchMs = Number.NEGATIVE_INFINITY;

  constructor(
    client: Client,
    path: string,
    options: ValueOptions<T> & ErrorSink,
    onInvalid: InvalidJobPolicy,
    hold: HoldOptions,
  ) {
    this.#hold = hold;
    this.#client = client;
    this.#path = path;
    this.#format = new ValueFormat(options);
    this.#onInvalid = onInvalid;
    this.#reads = new JobReads(client, path);
    this.#invalid = new InvalidItems("a job is left to other workers", options);
    this.#index = new JobIndex(client, path, this.#changed.notify);
  }

  /** Waits for a job, and claims up to `slots.size()` of the first ones together. */
  async take(slots: Slots, deadline: Deadline): Promise<ClaimedJob<T>[]> {
    let isEager = this.#lastBatch?.isCurrent === true;
    if (performance.now() > this.#lastBatchMs + READS_KEPT_MS) this.#reads.forgetJobs();
    const batchOf = (queue: string) => this.#batchOf(queue, slots, isEager, deadline);
    for (; ; isEager = false) {
      if (this.#index.pause.check === undefined) this.#reads.forgetJobs();
      let jobs: ClaimedJob<T>[] | undefined;
      try {
        jobs = await this.#index.claim(batchOf, deadline);
      } catch (error) {
        if (error instanceof StaleRead) continue;
        throw error;
      }
      this.#batchMax = jobs === undefined ? 1 : this.#batchMax * BATCH_GROWTH;
      if (jobs !== undefined) {
        this.#lastBatch = new Moment();
        this.#lastBatchMs = performance.now();
        return jobs;
      }
      this.#reads.forgetJobs();
      if (this.#onInvalid !== "wait" || this.#rejectedZxid <= this.#abandonedZxid)
        await this.#changed.wait(deadline);
      else if (await this.#staysIdle(deadline)) {
        this.#abandonedZxid = this.#rejectedZxid;
        this.#index.invalidate();
      }
    }
  }

  close(): void {
    this.#index.close();
    this.#reads.close();
  }

  /** Waits for a change. Resolves with true if there is none for `IDLE_MS`, and no worker is busy with a job. */
  async #staysIdle(deadline: Deadline): Promise<boolean> {
    let isIdle = false;
    const timer = setTimeout(() => {
      isIdle = this.#client.state === "connected";
      this.#changed.notify();
    }, IDLE_MS);
    // An outage also stops the other workers, so it does not count.
    const off = this.#client.on("state", this.#changed.notify);
    try {
      await this.#changed.wait(deadline);
    } finally {
      clearTimeout(timer);
      off();
    }
    for (const queue of [this.#path, childOf(this.#path, QUEUE_ZNODES.delayed)])
      isIdle &&=
        locksAmong((await childrenIfExists(this.#client, lockingPaths(queue).locks, deadline)) ?? []).size ===
        0;
    return isIdle;
  }

  #batchOf(queue: string, slots: Slots, isEager: boolean, deadline: Deadline): Batch<ClaimedJob<T>> {
    const paths = lockingPaths(queue);
    const { pause } = this.#index;
    const context = { client: this.#client, locks: paths.locks, reads: this.#reads, pause, hold: this.#hold };
    let candidates = new Map<string, PromiseSettledResult<Candidate<T>>>();
    let hasEnded = false;
    let first: ReadJob | undefined;
    const claim = async (name: string): Promise<Claim<ClaimedJob<T>>> => {
      const candidate = candidates.get(name)!;
      if (candidate.status === "rejected") throw candidate.reason;
      if (typeof candidate.value === "string") return candidate.value;
      if (hasEnded) throw new StaleRead();
      const { read, decoded } = candidate.value;
      const admission = slots.admit(read.stat, "value" in decoded);
      hasEnded = admission.endsBatch === true;
      first ??= read;
      return claimAdmitted(context, read, decoded, admission, deadline).then(
        (item) => (item === undefined ? "missed" : { item }),
        (error) => this.#skipIfPrivate(paths.items, name, error, deadline),
      );
    };
    return {
      size: () => Math.min(slots.size(), Math.floor(this.#batchMax)),
      isParallel: slots.isParallel === true,
      isEager,
      readAhead: (names) => this.#reads.readAhead(paths.items, names, deadline),
      isUnread: (name) => !this.#reads.has(childOf(paths.items, name)),
      prepare: async (names, unlockedZxid) => {
        const results = await Promise.allSettled(
          names.map((name) => this.#read(paths.items, name, unlockedZxid, deadline)),
        );
        // The jobs behind one that cannot be read must not overtake it.
        const failed = results.findIndex(({ status }) => status === "rejected");
        if (failed >= 0) results.fill(results[failed]!, failed);
        candidates = new Map(names.map((name, at) => [name, results[at]!]));
        hasEnded = false;
        first = undefined;
      },
      claim,
      onSent: () => first && padBehind(context, first),
    };
  }

  async #read(
    items: string,
    name: string,
    unlockedZxid: Zxid | undefined,
    deadline: Deadline,
  ): Promise<Candidate<T>> {
    const path = childOf(items, name);
    try {
      const read = await this.#reads.take(path, deadline);
      // A rival has started the job since, so a claim would be wasted.
      if (unlockedZxid !== undefined && read.stat.version > 0 && read.stat.mzxid > unlockedZxid)
        return "missed";
      const [decoded] = (await deadline.until(this.#decode(path, read))) ?? [];
      return decoded === undefined ? "skipped" : { read, decoded };
    } catch (error) {
      return isCode(error, "NONODE") ? "missed" : this.#skipIfPrivate(items, name, error, deadline);
    }
  }

  /** A job's own ACL must not hold up the others. Throws any other error. */
  async #skipIfPrivate(items: string, name: string, error: unknown, deadline: Deadline): Promise<"skipped"> {
    const path = childOf(items, name);
    if (!isCode(error, "NOAUTH") || (error as KeeperError).path !== path) throw error;
    // This read fails if a rule denies the whole queue.
    await readZnode(this.#client, items, deadline);
    this.#invalid.report(path, error);
    return "skipped";
  }

  readonly #decode = async (path: string, { data, stat }: GetResult): Promise<[Decoded<T>] | undefined> => {
    try {
      return [{ value: await this.#format.decode(path, data) }];
    } catch (error) {
      // No version of a schema accepts data that is not JSON.
      const isMalformed =
        error instanceof InvalidDataError && error.issues.length === 0 && error.cause === undefined;
      if (this.#onInvalid === "dead" || isMalformed || stat.mzxid <= this.#abandonedZxid) return [{ error }];
      if (stat.mzxid > this.#rejectedZxid) this.#rejectedZxid = stat.mzxid;
      this.#invalid.report(`${stat.czxid} ${path}`, error);
      return undefined;
    }
  };
}

async function claimAdmitted<T>(
  context: ClaimContext,
  read: ReadJob,
  decoded: Decoded<T>,
  admission: Admission & Pick<ClaimedJob<T>, "refusal">,
  deadline: Deadline,
): Promise<ClaimedJob<T> | undefined> {
  let job: TakenJob<T> | undefined;
  try {
    job = await claimJob(context, read, decoded, admission.isAttempt === true, deadline);
  } catch (refusal) {
    // A job that cannot be written waits with its lock, so that it does not hold up the others.
    const isOwn =
      refusal instanceof MisuseError || (refusal instanceof KeeperError && refusal.path === read.path);
    if (!admission.isAttempt || !isOwn) throw refusal;
    return claimAdmitted(context, read, decoded, { refusal }, deadline);
  } finally {
    if (job === undefined) admission.leave?.();
  }
  if (job === undefined) return undefined;
  const claimAgain = async (leave: () => void): Promise<ClaimedJob<T> | undefined> => {
    try {
      await deadline.until(job.release());
      return await claimAdmitted(context, read, decoded, { leave, isAttempt: true }, deadline);
    } catch (error) {
      leave();
      if (error instanceof StaleRead) return undefined;
      throw error;
    }
  };
  return { ...admission, job, claimAgain };
}
