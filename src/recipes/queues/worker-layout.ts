/**
 * The znodes of a worker queue:
 *
 * - `entries/<name>` and `taken/<name>`: a job and its lock, as in kazoo's LockingQueue.
 * - `delayed/`: a locking queue of the jobs that were added with a delay.
 * - `dead/<id>`: the data of a dead letter, with its {@link StoredFailure} in the child `failure`.
 */
import { textOf } from "../shared/znode-path.ts";

export const QUEUE_ZNODES = { items: "entries", locks: "taken", delayed: "delayed", dead: "dead" } as const;
export const FAILURE = "failure";

/** Captures the part of an entry's name before the sequence number, which holds the priority. */
export const DEAD_LETTER_ID: RegExp = /^(entry-\d{3}-)(?:\d{13}-)?\d{10}-[0-9a-f]+$/;
/** Captures the part of a delayed job's name with the priority, and the time at which it is due. */
export const DELAYED_NAME: RegExp = /^(entry-\d{3})-(\d{13})-\d{10}$/;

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
