import { createHash } from "node:crypto";
import {
  type Client,
  type Data,
  DeadlineError,
  MisuseError,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Deadline } from "../shared/deadline.ts";
import { type ErrorSink, report } from "../shared/report.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { ensurePersistent, readIfExists, readLatest, readStat } from "../shared/znode-calls.ts";
import type { ItemStore } from "./item-store.ts";
import { SWEEP_INTERVAL_MS, sweepKeys } from "./key-sweep.ts";
import { type KeyRecord, keyRecordText, parseKeyRecord, QUEUE_ZNODES } from "./worker-layout.ts";

/** A job to add unless its key is known. */
export interface KeyedJob {
  readonly key: string;
  readonly keepMs: number;
  readonly data: Data;
  readonly priority: number;
  /** The entries, or the delayed jobs. */
  readonly items: ItemStore<Uint8Array>;
}

/** Producers sweep only if no worker has done so for this long, because the sweep delays a put. */
const NEGLECT_MS = 2 * SWEEP_INTERVAL_MS;

/**
 * Adds the jobs that have a key. One txn creates the job and the key's record, so the servers decide which put is the
 * first. The record needs the job's id, which a sequential create would reveal only in a reply that can be lost. The id
 * is therefore reserved beforehand.
 */
export class JobKeys {
  readonly #client: Client;
  readonly #queue: string;
  readonly #path: string;
  readonly #errors: ErrorSink;
  #sweeping: Promise<unknown> | undefined;

  constructor(queue: string, errors: ErrorSink) {
    this.#client = errors.client;
    this.#queue = queue;
    this.#path = childOf(queue, QUEUE_ZNODES.keys);
    this.#errors = errors;
  }

  /** Resolves with the id of the first job that had the key. */
  put({ key, keepMs, data, priority, items }: KeyedJob, deadline: Deadline): Promise<string> {
    const client = this.#client;
    const path = childOf(this.#path, recordNameOf(key));
    let firstSentMs = 0;
    let hasSwept = false;
    return retryWrite(client, deadline, async (mayBeApplied) => {
      for (;;) {
        const [stored, keys] = await Promise.all([
          (mayBeApplied ? readLatest : readIfExists)(client, path, deadline),
          readStat(client, this.#path, deadline),
        ]);
        if (stored !== undefined) {
          const record = recordIn(path, stored.data);
          // After a lost reply, the record is probably this call's own.
          if (mayBeApplied || hasSwept || keys === null) return record.id;
          hasSwept = await this.#sweepIfOverdue(record, keys, items, deadline);
          if (hasSwept) continue;
          return record.id;
        }
        const { name: id, atMs } = await items.reserve(priority, deadline);
        if (keys === null) await ensurePersistent(client, this.#path, deadline);
        const operations: WriteOp[] = [
          op.create(path, { data: keyRecordText({ id, keepMs, finished: 0 }) }),
          op.create(childOf(items.path, id), { data }),
        ];
        if (!mayBeApplied) firstSentMs = performance.now();
        else if (performance.now() - firstSentMs >= keepMs)
          throw new DeadlineError(
            `${deadline.what} was given up: its reply was lost, and its key may have been forgotten since`,
            "unknown",
          );
        try {
          await sendWrite(client, deadline, (call) => client.multi(operations, call));
        } catch (error) {
          // Another put was faster, or the queue has been deleted.
          if (isCode(error, "NODEEXISTS", "NONODE")) continue;
          throw error;
        }
        if (keys !== null && this.#sweeping === undefined && isNeglected(keys, atMs))
          await this.#sweep(keys.version, deadline);
        return id;
      }
    });
  }

  /**
   * Without a worker that keeps running, a key that is put again and again would never expire. Only a write tells the
   * servers' time, so it is saved while the job may be unfinished and this clock shows a recent sweep.
   * @returns whether the record may have been removed
   */
  async #sweepIfOverdue(
    { finished }: KeyRecord,
    keys: Stat,
    items: ItemStore<Uint8Array>,
    deadline: Deadline,
  ): Promise<boolean> {
    if (this.#sweeping === undefined) {
      if (!finished && !isNeglected(keys, Date.now())) return false;
      const reserved = await items.reserve(0, deadline).catch(ignoreCode("QUOTAEXCEEDED", "NOAUTH"));
      if (reserved === undefined || !isNeglected(keys, reserved.atMs)) return false;
    }
    await this.#sweep(keys.version, deadline);
    return true;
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

/** A key is any text, and may be confidential. UTF-8 would give all unpaired surrogates the same bytes. */
function recordNameOf(key: string): string {
  return `${createHash("sha256").update(key, "utf16le").digest("hex").slice(0, 40)}.key`;
}

function recordIn(path: string, data: Uint8Array | null): KeyRecord {
  const record = parseKeyRecord(data);
  if (record === undefined) throw new MisuseError(`${path} is not the record of a job's key: delete it`);
  return record;
}
