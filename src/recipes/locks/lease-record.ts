// The record of a `Lease`, in kazoo's format. With correct clocks it has only kazoo's three fields.
//
// A lease that was obtained by a clock that was a year ahead would block the others for a year. It cannot simply be
// taken, because the reader's clock may be the wrong one. So the first reader that finds the start of a lease in the
// future notes its own time in the record. If no renewal has replaced that note after the whole duration of the lease,
// the lease has ended in real time, whichever clock is right.
import type { GetResult } from "../../client/index.ts";
import { textOf } from "../shared/znode-path.ts";

export interface LeaseRecord {
  readonly version: number;
  readonly holder: string;
  readonly end: string;
  /** Present if the duration does not follow from `end` and the znode's mtime. */
  readonly durationMs?: number | undefined;
  /** When another participant found that the lease starts in the future, by that participant's clock. */
  readonly doubtedAtMs?: number | undefined;
}

/** A `doubtful` lease is taken, and the reader should store {@link doubtedText}. */
export type LeaseStatus = "free" | "ours" | "taken" | "doubtful";

/** A participant at one instant. */
export interface Participant {
  readonly holder: string;
  readonly durationMs: number;
  readonly nowMs: number;
}

type Stored = Pick<GetResult, "data" | "stat">;

const FORMAT_VERSION = 1;
/** Clocks that differ by less are not taken for wrong. */
const SKEW_MS_MAX = 60_000;
/** The end of a lease is rounded down to this unit. */
const ROUNDING_MS = 1000;

export function recordOf(data: Uint8Array | null): LeaseRecord {
  return JSON.parse(textOf(data)) as LeaseRecord;
}

export function endOf({ end }: Pick<LeaseRecord, "end">): number {
  return Date.parse(`${end}Z`);
}

/**
 * The record with which a participant obtains the lease.
 * @param ensembleMs the time by the ensemble's clock
 */
export function obtained(
  { holder, durationMs, nowMs }: Participant,
  ensembleMs: number,
): { readonly text: string; readonly endMs: number } {
  const end = new Date(nowMs + durationMs).toISOString().slice(0, 19);
  const duration = Math.abs(nowMs - ensembleMs) > SKEW_MS_MAX ? `, "durationMs": ${durationMs}` : "";
  const text = `{"version": ${FORMAT_VERSION}, "holder": ${JSON.stringify(holder)}, "end": "${end}"${duration}}`;
  return { text, endMs: endOf({ end }) };
}

export function statusOf(stored: Stored, { holder, durationMs: ownMs, nowMs }: Participant): LeaseStatus {
  const record = recordOf(stored.data);
  // An unknown format version was written by a newer program that may be using the lease, so treat it as taken.
  if (record.version !== FORMAT_VERSION) return "taken";
  if (!(nowMs < endOf(record))) return "free";
  if (record.holder === holder) return "ours";
  const durationMs = durationOf(stored);
  const isInFuture = (timeMs: number): boolean => timeMs > nowMs + SKEW_MS_MAX;
  if (!(durationMs > 0 && isInFuture(endOf(record) - durationMs))) return "taken";
  const { doubtedAtMs } = record;
  if (doubtedAtMs === undefined || isInFuture(doubtedAtMs)) return "doubtful";
  // A duration that stems from the mtime is too short if the ensemble's clock was ahead of the holder's.
  return nowMs >= doubtedAtMs + Math.max(durationMs + ROUNDING_MS, ownMs) ? "free" : "taken";
}

/** The same lease, with the note that it starts in the future. Storing it changes the mtime, so it has the duration. */
export function doubtedText(stored: Stored, nowMs: number): string {
  return JSON.stringify({ ...recordOf(stored.data), durationMs: durationOf(stored), doubtedAtMs: nowMs });
}

function durationOf({ data, stat }: Stored): number {
  const record = recordOf(data);
  return record.durationMs ?? endOf(record) - stat.mtime;
}
