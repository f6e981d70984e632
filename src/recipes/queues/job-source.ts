import {
  type Client,
  type GetResult,
  InvalidDataError,
  type KeeperError,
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
import { InvalidItems } from "./item-values.ts";
import { JobIndex } from "./job-index.ts";
import { lockItem, lockingPaths } from "./lock-item.ts";
import type { Batch, Claimer } from "./queue-consumer.ts";
import type { PauseWatch } from "./queue-pause.ts";
import type { TakenItem } from "./taken-item.ts";
import { QUEUE_ZNODES } from "./worker-layout.ts";

/** A locked job, with its value or with the error that makes it a dead letter. */
export type TakenJob<T> = TakenItem<{ readonly value: T } | { readonly error: unknown }>;

type InvalidJobPolicy = "wait" | "leave" | "dead";

/** How long a queue has to be idle before a worker concludes that no other accepts the jobs that it has rejected. */
const IDLE_MS = 300_000;
/** With a factor of 2, one worker has most of a burst before those that lost the first race try again. */
const BATCH_GROWTH = 1.5;

/** Finds and locks the jobs of one worker. */
export class JobSource<T> {
  readonly #client: Client;
  readonly #path: string;
  readonly #format: ValueFormat<T>;
  readonly #onInvalid: InvalidJobPolicy;
  /** Plain JSON is rarely left to others, only for a long integer, so such a worker locks a job before it reads it. */
  readonly #expectsInvalid: boolean;
  readonly #hold: HoldOptions;
  readonly #invalid: InvalidItems;
  readonly #index: JobIndex;
  readonly #changed = new Wakeup();
  /** The highest mzxid of a rejected job. */
  #rejectedZxid: Zxid = ZXID_ZERO;
  /** Rejected jobs up to this mzxid become dead letters. */
  #abandonedZxid: Zxid = ZXID_ZERO;
  /** The limit of the next batch. A burst wakes all idle workers, and the fastest must leave jobs for the others. */
  #batchMax = Number.POSITIVE_INFINITY;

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
    this.#expectsInvalid = (options.schema ?? options.codec) !== undefined && onInvalid !== "dead";
    this.#invalid = new InvalidItems("a job is left to other workers", options);
    this.#index = new JobIndex(client, path, this.#changed.notify);
  }

  /** Waits for a job, and locks up to `slots.size()` of the first ones together. */
  async take(slots: Pick<Batch<never>, "size" | "isParallel">, deadline: Deadline): Promise<TakenJob<T>[]> {
    const batchOf = (queue: string): Batch<TakenJob<T>> => ({
      ...slots,
      size: () => Math.min(slots.size(), Math.floor(this.#batchMax)),
      claim: this.#claimer(queue, () => slots.size() > 1, deadline),
      release: (job) => job.release(),
    });
    for (;;) {
      const jobs = await this.#index.claim(batchOf, deadline);
      this.#batchMax = jobs === undefined ? 1 : this.#batchMax * BATCH_GROWTH;
      if (jobs !== undefined) return jobs;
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

  #claimer(queue: string, readsAhead: () => boolean, deadline: Deadline): Claimer<TakenJob<T>> {
    const paths = lockingPaths(queue);
    return async (name, wasSkipped) => {
      const locking = {
        ...paths,
        decodesFirst: this.#expectsInvalid || wasSkipped,
        decode: this.#decode,
        readsAhead: readsAhead(),
        hold: this.#hold,
      };
      try {
        return await lockItem(this.#client, locking, name, deadline);
      } catch (error) {
        const path = childOf(paths.items, name);
        if (!isCode(error, "NOAUTH") || (error as KeeperError).path !== path) throw error;
        // A job's own ACL must not hold up the others. This read fails if a rule denies the whole queue.
        await readZnode(this.#client, paths.items, deadline);
        this.#invalid.report(path, error);
        return "skipped";
      }
    };
  }

  readonly #decode = async (
    path: string,
    { data, stat }: GetResult,
  ): Promise<[TakenJob<T>["value"]] | undefined> => {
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
