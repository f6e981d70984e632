import { InvalidQueryError } from "../history/history-errors.ts";
import { ClockCrossings } from "../history/replay/clock-crossings.ts";
import type { TxnHeader } from "../protocol/records/txn.ts";
import { decodeTxn } from "../protocol/txn.ts";
import { type Zxid, zxidText } from "../protocol/zxid.ts";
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

/**
 * Finds the last txn up to a time in the backups of one branch, by the rule that history uses for a clock that has passed
 * the time more than once. The times of the backups only select the first part to read. All later ones are read
 * too, because the clock can have gone back within any of them.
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
  const first = firstAroundSetBack(parts, timeMs) ?? partAt({ timeMs }, catalog, location);
  if (isPartial(first)) return { zxid: first.to.zxid, part: first };
  const crossings = new ClockCrossings<Place>(timeMs);
  crossings.see({ zxid: first.from.zxid }, first.from.timeMs);
  let here: Place = { zxid: first.from.zxid, part: first };
  let end = first.from;
  for (const part of parts.slice(parts.indexOf(first)).filter((each) => !isPartial(each))) {
    if (part.from.zxid > end.zxid) {
      // The end of a series can itself be restored, even if a hole follows.
      crossings.see(here, end.timeMs === timeMs ? timeMs + 1 : end.timeMs);
      crossings.see({ zxid: part.from.zxid }, part.from.timeMs);
      here = { zxid: part.from.zxid, part };
    }
    const isNeeded = !crossings.isPast;
    try {
      for await (const { zxid, time } of txnHeadersOf(archive, part)) {
        // Simultaneous backups can have the same txns.
        if (zxid <= here.zxid) continue;
        crossings.see(here, time);
        here = { zxid, part };
      }
    } catch (error) {
      // Damage after the wanted time must not prevent the restore.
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
 * If the clock went back between two backups, to the wanted time or earlier, the backups' times do not say which holds it.
 * Returns the first part that may.
 */
function firstAroundSetBack(all: readonly Part[], timeMs: number): Part | undefined {
  const parts = all.filter((part) => !isPartial(part));
  const isSetBack = ({ parent, from, to }: Part, at: number): boolean =>
    to.timeMs <= timeMs && to.timeMs < (parent === null ? (parts[at - 1]?.to ?? from) : from).timeMs;
  if (!parts.some(isSetBack)) return undefined;
  return parts.find((part, at) => part.to.timeMs >= timeMs || isSetBack(part, at));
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
