import { InvalidQueryError } from "../history/history-errors.ts";
import { ClockCrossings } from "../history/replay/clock-crossings.ts";
import type { TxnHeader } from "../protocol/records/txn.ts";
import { decodeTxn } from "../protocol/txn.ts";
import { type Zxid, zxidText } from "../protocol/zxid.ts";
import { CLOCK_TOLERANCE_MS } from "../storage/believed-times.ts";
import {
  type BackupArchive,
  type Catalog,
  isDamage,
  isPartial,
  isReadable,
  type Part,
} from "./backup-archive.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { decodingError } from "./decoding-error.ts";
import { decodeTxns } from "./format/txn-stream.ts";
import { outOfRange, partAt } from "./part-at.ts";
import { FIELD_BYTES_MAX } from "./snapshot-stream.ts";

/** The state after a txn, and the part that restores it. There is none if unknown txns may precede the wanted time. */
interface Place {
  readonly zxid: Zxid;
  readonly part?: Part;
}

/** The period since the backup before a part. It ends before it starts if the clock has gone back. */
interface Span {
  readonly part: Part;
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * Finds the last txn up to a time in the backups of one branch, by the rule that history uses for a clock that has passed
 * the time more than once. The times of the backups only select the parts to read.
 *
 * @throws BackupRejectedError
 */
export async function resolveTime(
  archive: BackupArchive,
  catalog: Catalog,
  timeMs: number,
): Promise<{ readonly zxid: Zxid; readonly part: Part; readonly note?: string | undefined }> {
  const { location } = archive.store;
  const parts = catalog.filter(isReadable);
  const near = spansNear(parts, timeMs);
  const first = firstAroundSetBack(near, timeMs) ?? partAt({ timeMs }, catalog, location);
  if (isPartial(first)) return { zxid: first.to.zxid, part: first };
  const searched = withoutHoleBefore(
    first,
    near.map(({ part }) => part),
  );
  const crossings = new ClockCrossings<Place>(timeMs);
  let end = searched[0]!.from;
  let here: Place = { zxid: end.zxid, part: searched[0]! };
  crossings.see({ zxid: end.zxid }, end.timeMs);
  for (const part of searched) {
    // An earlier series may be damaged, so it is restored only if the time lies before its last txn.
    if (part === first) here = { zxid: part.from.zxid, part };
    if (part.from.zxid > end.zxid) {
      // The end of a series can itself be restored, even if a hole follows.
      crossings.see(here, end.timeMs === timeMs ? timeMs + 1 : end.timeMs);
      crossings.see({ zxid: part.from.zxid }, part.from.timeMs);
      here = { zxid: part.from.zxid, part };
    }
    const isNeeded = !crossings.isPast && part.name >= first.name;
    try {
      for await (const { zxid, time } of txnHeadersOf(archive, part)) {
        // Simultaneous backups can have the same txns.
        if (zxid <= here.zxid) continue;
        crossings.see(here, time);
        here = { zxid, part };
      }
    } catch (error) {
      // Damage in another period must not prevent the restore.
      if (isNeeded || !isDamage(error)) throw error;
    }
    if (part.to.zxid >= end.zxid) end = part.to;
  }
  crossings.see(timeMs <= end.timeMs ? here : { zxid: here.zxid }, Math.max(end.timeMs, timeMs + 1));
  try {
    const { place, note } = crossings.choose();
    if (place.part === undefined) throw outOfRange({ timeMs }, parts, location);
    return { zxid: place.zxid, part: place.part, note };
  } catch (error) {
    throw error instanceof InvalidQueryError ? new BackupRejectedError("out-of-range", error.message) : error;
  }
}

/**
 * The complete parts that can have txns of a time. If a wrong clock has dated a part, its jump lengthens the span of that
 * part or the next, so no part's time is wrong by more than the longest span.
 */
function spansNear(all: readonly Part[], timeMs: number): Span[] {
  const spans = all
    .filter((part) => !isPartial(part))
    .map((part, at, parts) => {
      const start = part.parent === null ? (parts[at - 1]?.to ?? part.from) : part.from;
      return { part, startMs: start.timeMs, endMs: part.to.timeMs };
    });
  const errorMs = spans.reduce(
    (max, { startMs, endMs }) => Math.max(max, Math.abs(endMs - startMs)),
    CLOCK_TOLERANCE_MS,
  );
  const isNear = ({ startMs, endMs }: Span): boolean =>
    Math.min(startMs, endMs) - errorMs <= timeMs && timeMs <= Math.max(startMs, endMs) + errorMs;
  return spans.slice(spans.findIndex(isNear), spans.findLastIndex(isNear) + 1);
}

/**
 * If the clock went back between two backups, to the wanted time or earlier, the backups' times do not say which holds it.
 * Returns the first part that may.
 */
function firstAroundSetBack(spans: readonly Span[], timeMs: number): Part | undefined {
  const isSetBack = ({ startMs, endMs }: Span): boolean => endMs <= timeMs && endMs < startMs;
  if (!spans.some(isSetBack)) return undefined;
  return spans.find((span) => span.endMs >= timeMs || isSetBack(span))!.part;
}

/** Leaves out the parts that do not lead up to `first`. */
function withoutHoleBefore(first: Part, parts: readonly Part[]): Part[] {
  let start = parts.indexOf(first);
  while (start > 0 && parts[start - 1]!.to.zxid === parts[start]!.from.zxid) start--;
  return parts.slice(start);
}

async function* txnHeadersOf(archive: BackupArchive, part: Part): AsyncGenerator<TxnHeader> {
  if (part.parent === null) return;
  const where = archive.store.where(part.name);
  try {
    for await (const bytes of decodeTxns(archive.read(part, `Searching ${zxidText(part.to.zxid)}`), where))
      yield decodeTxn(bytes, FIELD_BYTES_MAX).header;
  } catch (error) {
    throw decodingError(error, where);
  }
}
