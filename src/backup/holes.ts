import { counterOf, epochOf } from "../protocol/zxid.ts";
import { type Catalog, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { type Checkpoint, positionText, UNSEEN_EPOCHS } from "./checkpoint.ts";
import { seriesNumberOf } from "./format/part-name.ts";

/** A period between two series of one branch whose txns no backup has. Both of its ends can be restored. */
export interface Hole {
  /** The furthest part before the hole. */
  readonly before: Part;
  /** The full backup that ends it. */
  readonly after: Part;
}

/** The holes of one branch, oldest first. A series ends before its first missing or unreadable part. */
export function holesIn(catalog: Catalog): Hole[] {
  const holes: Hole[] = [];
  const restorable = new Set<string>();
  let before: Part | undefined;
  for (const part of catalog.filter(isReadable)) {
    if (isPartial(part) || (part.parent !== null && !restorable.has(part.parent))) continue;
    restorable.add(part.name);
    if (before !== undefined && part.parent === null && hasTxnsBetween(before.to, part.to))
      holes.push({ before, after: part });
    if (before === undefined || part.to.zxid >= before.to.zxid) before = part;
  }
  return holes;
}

/** An election raises the zxid without a txn. */
function hasTxnsBetween(end: Checkpoint, start: Checkpoint): boolean {
  const isOnlyElection = counterOf(start.zxid) === 0 && start.digest !== null && start.digest === end.digest;
  return start.zxid > end.zxid && !isOnlyElection;
}

/** Whether a hole stems from a short log or from damage. Restores and the deletion of series leave holes on purpose. */
export function isAccidental({ before, after }: Hole): boolean {
  return (
    seriesNumberOf(after.name) === seriesNumberOf(before.name) + 1 && !isRestoredSince(before.to, after.to)
  );
}

/** Whether the later checkpoint records a restore. Not every restore leaves such a trace. */
export function isRestoredSince(end: Checkpoint, now: Checkpoint): boolean {
  if (now.restoreId !== undefined && now.restoreId !== end.restoreId) return true;
  return epochOf(now.zxid) - epochOf(end.zxid) > UNSEEN_EPOCHS;
}

/** Describes a hole in a sentence. */
export function holeText({ before, after }: Hole): string {
  return `No point between ${positionText(before.to)} and ${positionText(after.to)} can be restored.`;
}
