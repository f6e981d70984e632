/**
 * The znodes of a worker queue:
 *
 * - `entries/<name>` and `taken/<name>`: a job and its lock, as in kazoo's LockingQueue.
 * - `taken`: its data is the queue's pause, or blanks that keep room for one.
 * - `delayed/`: a locking queue of the jobs that were added with a delay.
 * - `dead/<id>`: the data of a dead letter, with its {@link StoredFailure} in the child `failure`.
 * - `keys/<hash>.key`: the {@link KeyRecord} of a job that was added with a key.
 * - `keys/<old id>~<new id>.retry`: that of a retried dead letter. While it exists, the old job counts as unfinished.
 * - `keys/<id>.outcome`: "cancelled", or the id under which the job was retried. It lasts while a record leads to it.
 */
import { integer, nonEmptyString, options } from "../../base/arguments/index.ts";
import { parseStored } from "../shared/stored-json.ts";
import { textOf } from "../shared/znode-path.ts";

export const QUEUE_ZNODES = {
  items: "entries",
  locks: "taken",
  delayed: "delayed",
  dead: "dead",
  keys: "keys",
} as const;
export const FAILURE = "failure";

export const JOB_ID: RegExp = /^entry-\d{3}-(?:\d{13}-)?\d{10}$/;
/** Captures the part of an entry's name before the sequence number, which holds the priority. */
export const DEAD_LETTER_ID: RegExp = /^(entry-\d{3}-)(?:\d{13}-)?\d{10}-[0-9a-f]+$/;
/** Captures the part of a delayed job's name with the priority, and the time at which it is due. */
export const DELAYED_NAME: RegExp = /^(entry-\d{3})-(\d{13})-\d{10}$/;

/** The id of a dead letter's job. */
export function jobIdOf(deadLetterId: string): string {
  return deadLetterId.slice(0, deadLetterId.lastIndexOf("-"));
}

export function retryRecordName(oldId: string, newId: string): string {
  return `${oldId}~${newId}.retry`;
}

/** The old id in such a name, or undefined for the name of a key's record. */
export function retriedIdOf(recordName: string): string | undefined {
  return /^(.+)~.+\.retry$/.exec(recordName)?.[1];
}

export const CANCELLED = "cancelled";

export function outcomeName(id: string): string {
  return `${id}.outcome`;
}

/** The id in such a name, or undefined for any other name. */
export function outcomeIdOf(name: string): string | undefined {
  return /^(.+)\.outcome$/.exec(name)?.[1];
}

export interface KeyRecord {
  readonly id: string;
  /** How long the record stays after `finished` has been set. */
  readonly keepMs: number;
  /** 1 once a sweep has found the job gone. Setting a digit needs no room in a full quota. */
  readonly finished: number;
  /**
   * Set if the job was cancelled while a quota had no room for its outcome. Such a record has `finished` as its first
   * field, because its size must stay, and release 0.11.0 accepts no other field.
   */
  readonly isCancelled?: boolean;
}

const KEY_RECORD = options({
  id: nonEmptyString.required(),
  keepMs: integer({ from: 0 }).required(),
  finished: integer({ from: 0, to: 1 }).required(),
});

export function keyRecordText({ id, keepMs, finished, isCancelled }: KeyRecord): string {
  return JSON.stringify(isCancelled ? { finished, id, keepMs } : { id, keepMs, finished });
}

export function parseKeyRecord(data: Uint8Array | null): KeyRecord | undefined {
  const record = parseStored(KEY_RECORD, data);
  return record && { ...record, isCancelled: Object.keys(record)[0] === "finished" };
}

export interface StoredFailure {
  readonly attempts: number;
  readonly error: string;
}

/** Never throws, because one damaged znode must not hide the other dead letters. */
export function parseFailure(data: Uint8Array | null | undefined): StoredFailure {
  try {
    const { attempts, error } = JSON.parse(textOf(data ?? null));
    return {
      attempts: typeof attempts === "number" ? attempts : 0,
      error: typeof error === "string" ? error : "",
    };
  } catch {
    return { attempts: 0, error: "" };
  }
}
