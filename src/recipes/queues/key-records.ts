// Reads and writes what a queue stores below `keys`. A job does not name its key, so whoever cancels or retries it
// leaves a note under the job's id, to which the key's record leads.
import { createHash } from "node:crypto";
import { type Client, MisuseError, op, type Stat, type WriteOp } from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { readIfExists, readLatest, readStat } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";
import {
  CANCELLED,
  JOB_ID,
  type KeyRecord,
  keyRecordText,
  outcomeName,
  parseKeyRecord,
  QUEUE_ZNODES,
  retriedIdOf,
  retryRecordName,
} from "./worker-layout.ts";

export interface StoredKey {
  readonly record: KeyRecord;
  readonly stat: Stat;
}

/** The jobs that have had a key. Each retry of a dead letter adds one. */
export interface KeyLineage {
  readonly ids: readonly string[];
  readonly lastId: string;
  /** Whether the last one was cancelled. An undo may have restored it since. */
  readonly isCancelled: boolean;
}

/** The records that are read and written together. */
export const RECORDS_BATCH = 500;

/** The records of one queue's keys, and the outcomes of their jobs. */
export class KeyRecords {
  readonly path: string;
  readonly #client: Client;

  constructor(client: Client, queue: string) {
    this.#client = client;
    this.path = childOf(queue, QUEUE_ZNODES.keys);
  }

  /** A key is any text, and may be confidential. UTF-8 would give all unpaired surrogates the same bytes. */
  pathOf(key: string): string {
    return childOf(
      this.path,
      `${createHash("sha256").update(key, "utf16le").digest("hex").slice(0, 40)}.key`,
    );
  }

  async read(key: string, needsSync: boolean, deadline: Deadline): Promise<StoredKey | undefined> {
    const path = this.pathOf(key);
    const stored = await (needsSync ? readLatest : readIfExists)(this.#client, path, deadline);
    if (stored === undefined) return undefined;
    const record = parseKeyRecord(stored.data);
    if (record === undefined) throw new MisuseError(`${path} is not the record of a job's key: delete it`);
    return { record, stat: stored.stat };
  }

  async lineageOf({ id, isCancelled }: KeyRecord, deadline: Deadline): Promise<KeyLineage> {
    for (const ids = [id]; ;) {
      const lastId = ids.at(-1)!;
      const outcome = await this.outcomeOf(lastId, deadline);
      if (outcome === undefined || !JOB_ID.test(outcome) || ids.includes(outcome))
        return { ids, lastId, isCancelled: isCancelled === true || outcome === CANCELLED };
      ids.push(outcome);
    }
  }

  /** Resolves with "cancelled", with the id under which the job was retried, or with undefined. */
  async outcomeOf(id: string, deadline: Deadline): Promise<string | undefined> {
    const stored = await readIfExists(this.#client, childOf(this.path, outcomeName(id)), deadline);
    return stored && textOf(stored.data);
  }

  /** Lists all records to find the id of a retried job, because release 0.11.0 stores no outcome. */
  async retriedAs(id: string, deadline: Deadline): Promise<string | undefined> {
    const names = await namesOf(this.#client, this.path, deadline);
    const next = names.find((name) => retriedIdOf(name) === id)?.slice(id.length + 1, -".retry".length);
    return next !== undefined && JOB_ID.test(next) ? next : undefined;
  }

  /** The operations that store a job's outcome. A queue without keys needs none. */
  async noteOutcome(id: string, outcome: string, deadline: Deadline): Promise<WriteOp[]> {
    const path = childOf(this.path, outcomeName(id));
    const [keys, earlier] = await Promise.all(
      [this.path, path].map((each) => readStat(this.#client, each, deadline)),
    );
    if (keys === null) return [];
    return [earlier === null ? op.create(path, { data: outcome }) : op.set(path, outcome)];
  }

  /** The operations that pass a dead letter's key, if it has one, on to the job that retries it. */
  async noteRetry(oldId: string, id: string, deadline: Deadline): Promise<WriteOp[]> {
    const data = keyRecordText({ id, keepMs: 0, finished: 0 });
    const record = op.create(childOf(this.path, retryRecordName(oldId, id)), { data });
    return [record, ...(await this.noteOutcome(oldId, id, deadline))];
  }

  /**
   * The operations that record a cancellation in the key's own record, which needs no room in a full quota. Finding
   * that record takes a read of all of them.
   */
  async markCancelled(id: string, deadline: Deadline): Promise<WriteOp[]> {
    const names = await namesOf(this.#client, this.path, deadline);
    const ids = new Set([id]);
    for (const newId of ids)
      for (const name of names) if (name.endsWith(`~${newId}.retry`)) ids.add(retriedIdOf(name)!);
    const paths = names.filter((name) => name.endsWith(".key")).map((name) => childOf(this.path, name));
    for (let start = 0; start < paths.length; start += RECORDS_BATCH) {
      const batch = paths.slice(start, start + RECORDS_BATCH);
      for (const [at, stored] of (await this.readMany(batch, deadline)).entries()) {
        const record = stored.isOk ? parseKeyRecord(stored.data) : undefined;
        if (stored.isOk && record !== undefined && ids.has(record.id))
          return [
            op.set(batch[at]!, keyRecordText({ ...record, isCancelled: true }), {
              version: stored.stat.version,
            }),
          ];
      }
    }
    return [];
  }

  readMany(paths: readonly string[], deadline: Deadline): ReturnType<Client["getMany"]> {
    return retryAcrossSessions(this.#client, () => this.#client.getMany(paths, deadline.options), deadline);
  }
}

/** Lists a znode's children in pages. A missing znode has none. */
export async function namesOf(client: Client, path: string, deadline: Deadline): Promise<string[]> {
  const list = async (): Promise<string[]> => {
    const pages: (readonly string[])[] = [];
    for await (const { children } of client.childrenPages(path, deadline.options)) pages.push(children);
    return pages.flat();
  };
  return (await retryAcrossSessions(client, list, deadline).catch(ignoreCode("NONODE"))) ?? [];
}
