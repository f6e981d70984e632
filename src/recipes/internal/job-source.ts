import { type Client, type GetResult, InvalidDataError, type KeeperError } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { TakenItem } from "../taken-item.ts";
import type { Deadline } from "./deadline.ts";
import { DelayedJobs } from "./delayed-jobs.ts";
import { InvalidItems } from "./item-values.ts";
import { lockItem, lockingPaths } from "./lock-item.ts";
import { type Claimer, QueueConsumer } from "./queue-consumer.ts";
import { KAZOO_PRIORITY, kazooQueue } from "./queue-layout.ts";
import { ValueFormat, type ValueOptions } from "./value-format.ts";
import { Wakeup } from "./wakeup.ts";
import { readStat, readZnode } from "./znode-calls.ts";

/** A locked job, with its value or with the error that makes it a dead letter. */
export type TakenJob<T> = TakenItem<{ readonly value: T } | { readonly error: unknown }>;

type InvalidJobPolicy = "wait" | "leave" | "dead";

/** How long a queue has to be idle before a worker concludes that no other accepts the jobs that it has rejected. */
const IDLE_MS = 300_000;

/** Finds and locks the jobs of one worker. */
export class JobSource<T> {
  readonly #client: Client;
  readonly #path: string;
  readonly #format: ValueFormat<T>;
  readonly #onInvalid: InvalidJobPolicy;
  readonly #invalid: InvalidItems;
  #entries: QueueConsumer;
  readonly #delayed: DelayedJobs;
  readonly #changed = new Wakeup();
  /** The highest mzxid of a rejected job. */
  #rejectedZxid: Zxid = ZXID_ZERO;
  /** Rejected jobs up to this mzxid become dead letters. */
  #abandonedZxid: Zxid = ZXID_ZERO;

  constructor(client: Client, path: string, options: ValueOptions<T>, onInvalid: InvalidJobPolicy) {
    this.#client = client;
    this.#path = path;
    this.#format = new ValueFormat(options);
    this.#onInvalid = (options.schema ?? options.codec) === undefined ? "dead" : onInvalid;
    this.#invalid = new InvalidItems("a job is left to other workers", options);
    this.#entries = this.#newConsumer();
    this.#delayed = new DelayedJobs(client, childOf(path, "delayed"), this.#changed.notify);
  }

  async take(deadline: Deadline): Promise<TakenJob<T>> {
    const entry = this.#claimer(this.#path, deadline);
    const delayed = this.#claimer(childOf(this.#path, "delayed"), deadline);
    let mayHaveEntries = true;
    const entriesChanged = new Wakeup(() => {
      mayHaveEntries = true;
      this.#changed.notify();
    });
    const stop = entriesChanged.notifyOnEnd(this.#client);
    try {
      for (;;) {
        const rival = this.#entries.nextName ?? kazooQueue.prefixOf(KAZOO_PRIORITY);
        let job = await this.#delayed.claim(delayed, deadline, rival);
        if (job === undefined && mayHaveEntries) {
          mayHaveEntries = false;
          job = await this.#entries.claim(entry, deadline, entriesChanged);
        }
        job ??= await this.#delayed.claim(delayed, deadline);
        if (job !== undefined) return job;
        if (this.#onInvalid !== "wait" || this.#rejectedZxid <= this.#abandonedZxid)
          await this.#changed.wait(deadline);
        else if (await this.#staysIdle(deadline)) {
          this.#abandonedZxid = this.#rejectedZxid;
          this.#entries = this.#newConsumer();
          this.#delayed.invalidate();
          mayHaveEntries = true;
        }
      }
    } finally {
      stop();
    }
  }

  close(): void {
    this.#delayed.close();
  }

  #newConsumer(): QueueConsumer {
    return new QueueConsumer(this.#client, lockingPaths(this.#path), kazooQueue, { cachesSkipped: true });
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
    for (const queue of [this.#path, childOf(this.#path, "delayed")])
      isIdle &&= !(await readStat(this.#client, lockingPaths(queue).locks, deadline))?.numChildren;
    return isIdle;
  }

  #claimer(queue: string, deadline: Deadline): Claimer<TakenJob<T>> {
    const paths = lockingPaths(queue);
    return async (name, wasSkipped) => {
      const locking = {
        ...paths,
        decodesFirst: this.#onInvalid !== "dead" || wasSkipped,
        decode: this.#decode,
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
