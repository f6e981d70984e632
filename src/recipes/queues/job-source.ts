import {
  type Client,
  type GetResult,
  InvalidDataError,
  type KeeperError,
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
import { readStat, readZnode } from "../shared/znode-calls.ts";
import { claimJob, StaleRead } from "./claim-job.ts";
import { InvalidItems } from "./item-values.ts";
import { JobIndex } from "./job-index.ts";
import { JobReads, type ReadJob } from "./job-reads.ts";
import { lockItem, lockingPaths } from "./lock-item.ts";
import { Moment } from "./moment.ts";
import type { Batch, Claim } from "./queue-consumer.ts";
import type { PauseWatch } from "./queue-pause.ts";
import type { TakenItem } from "./taken-item.ts";
import { QUEUE_ZNODES } from "./worker-layout.ts";

/** A job's value, or the error that makes it a dead letter. */
type Decoded<T> = { readonly value: T } | { readonly error: unknown };

export type TakenJob<T> = TakenItem<Decoded<T>>;

export interface ClaimedJob<T> {
  readonly job: TakenJob<T>;
  /** What `admit` has returned, if the claim has counted an attempt. Otherwise the job is only locked. */
  readonly leave?: () => void;
}

/** What a worker can take. */
export interface Slots extends Pick<Batch<never>, "size" | "isParallel"> {
  /** If an attempt at this job can start at once, admits it and returns the function that ends the admission. */
  admit(job: Stat): (() => void) | undefined;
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
      if (this.pause.check === undefined) this.#reads.reset();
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
      this.#reads.reset();
      if (this.#onInvalid !== "wait" || this.#rejectedZxid <= this.#abandonedZxid)
        await this.#changed.wait(deadline);
      else if (await this.#staysIdle(deadline)) {
        this.#abandonedZxid = this.#rejectedZxid;
        this.#index.invalidate();
      }
    }
  }

  get pause(): PauseWatch {
    return this.#index.pause;
  }

  close(): void {
    this.#index.close();
    this.#reads.reset();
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
      isIdle &&= !(await readStat(this.#client, lockingPaths(queue).locks, deadline))?.numChildren;
    return isIdle;
  }

  #batchOf(queue: string, slots: Slots, isEager: boolean, deadline: Deadline): Batch<ClaimedJob<T>> {
    const paths = lockingPaths(queue);
    const context = {
      ...paths,
      client: this.#client,
      reads: this.#reads,
      pause: this.pause,
      hold: this.#hold,
    };
    let candidates = new Map<string, PromiseSettledResult<Candidate<T>>>();
    /** Whether an earlier job of the batch has to wait, so that the others must not start before it. */
    let isWaiting = false;
    const claim = async (name: string): Promise<Claim<ClaimedJob<T>>> => {
      const candidate = candidates.get(name)!;
      if (candidate.status === "rejected") throw candidate.reason;
      if (typeof candidate.value === "string") return candidate.value;
      if (this.pause.check === undefined) throw new StaleRead();
      const { read, decoded } = candidate.value;
      const isGuarded = read.marker !== undefined || !this.#reads.needsMarker;
      const leave = isWaiting || !isGuarded || "error" in decoded ? undefined : slots.admit(read.stat);
      isWaiting = leave === undefined;
      if (leave !== undefined) {
        const claimed = await claimJob(context, name, read, decoded, deadline).catch((error) => {
          leave();
          throw error;
        });
        if (typeof claimed === "object") return { item: { job: claimed.item, leave } };
        leave();
        if (claimed !== "refused") return claimed;
      }
      // A job that cannot start yet keeps its turn with the lock alone, as it does during a backoff.
      const decode = async (path: string, stored: GetResult) =>
        stored.stat.mzxid === read.stat.mzxid ? [decoded] : this.#decode(path, stored);
      const locking = { ...paths, decodesFirst: false, readsAhead: true, hold: this.#hold, decode };
      const locked = await lockItem(this.#client, locking, name, deadline).catch((error) =>
        this.#skipIfPrivate(paths.items, name, error, deadline),
      );
      return typeof locked === "object" ? { item: { job: locked.item } } : locked;
    };
    return {
      size: () => Math.min(slots.size(), Math.floor(this.#batchMax)),
      isParallel: slots.isParallel === true,
      isEager,
      readAhead: (names) => this.#reads.readAhead(paths.items, names, deadline),
      prepare: async (names, unlockedZxid) => {
        const results = await Promise.allSettled(
          names.map((name) => this.#read(paths.items, name, unlockedZxid, deadline)),
        );
        // The jobs behind one that cannot be read must not overtake it.
        const failed = results.findIndex(({ status }) => status === "rejected");
        if (failed >= 0) results.fill(results[failed]!, failed);
        candidates = new Map(names.map((name, at) => [name, results[at]!]));
        isWaiting = false;
      },
      claim,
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
      // A rival has started the job since. It would look interrupted, and make the jobs behind it wait.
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
