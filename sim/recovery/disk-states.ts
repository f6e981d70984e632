import type { DiskCondition, StartingDisk } from "./observations.ts";
import type { Batch, Files, RecoveryTimeline, TimelineTxn } from "./timeline.ts";

const SECTOR_BYTES = 512;
const COMMIT_RECORD = "safety.committed";

interface DiskState {
  readonly condition: DiskCondition;
  /** The last batch that reached the disk. Undefined for a new disk. */
  readonly after?: Batch;
  /** The fault, and the txn at which it occurs. */
  readonly fault?: readonly [(files: Files, txn: TimelineTxn) => void, string];
}

/** Zeros from a record's start to a sector boundary: a torn write, or a file that was copied during the write. */
function zero(files: Files, { file, offset }: TimelineTxn): void {
  files.get(file)!.fill(0, offset, (Math.floor(offset / SECTOR_BYTES) + 2) * SECTOR_BYTES);
}

function flip(files: Files, { file, offset }: TimelineTxn): void {
  files.get(file)![offset + 100]! ^= 1;
}

function remove(files: Files, { file }: TimelineTxn): void {
  files.delete(file);
}

function cutBefore(files: Files, { file, offset }: TimelineTxn): void {
  files.set(file, files.get(file)!.subarray(0, offset));
}

function cutInside(files: Files, txn: TimelineTxn): void {
  cutBefore(files, { ...txn, offset: txn.offset + 100 });
}

/** The states in which a member's disk can be. A lagging member and an older copy have the same kind of files. */
export const DISK_STATES = {
  intact: { condition: "healthy", after: "e" },
  ahead: { condition: "healthy", after: "f" },
  lagging: { condition: "healthy", after: "d" },
  "older-copy": { condition: "healthy", after: "b" },
  wiped: { condition: "empty" },
  "wiped-no-autocreate": { condition: "non-voting" },
  torn: { condition: "torn", after: "f", fault: [zero, "open f"] },
  "hot-copy": { condition: "torn", after: "e", fault: [zero, "/e1"] },
  "early-hot-copy": { condition: "torn", after: "e", fault: [zero, "/d1"] },
  flipped: { condition: "damaged", after: "e", fault: [flip, "/e2"] },
  "old-flipped": { condition: "damaged", after: "e", fault: [flip, "/a2"] },
  "lagging-flipped": { condition: "damaged", after: "d", fault: [flip, "/b2"] },
  "old-log-deleted": { condition: "gap", after: "e", fault: [remove, "/b1"] },
  "old-log-shortened": { condition: "gap", after: "e", fault: [cutInside, "/c2"] },
  "last-log-deleted": { condition: "lost", after: "e", fault: [remove, "/d1"] },
  "last-log-shortened": { condition: "healthy", after: "e", fault: [cutBefore, "/e2"] },
} as const satisfies Record<string, DiskState>;

export type DiskStateName = keyof typeof DISK_STATES;

/**
 * Builds the files of a state, and describes them by searching for each txn's bytes, without a log reader.
 *
 * @param losesFlush whether a torn write was reported as durable, so that the member has recorded its commit
 */
export function buildDisk(
  name: DiskStateName,
  timeline: RecoveryTimeline,
  losesFlush = false,
): { files: Files; disk: StartingDisk } {
  const { condition, after, fault }: DiskState = DISK_STATES[name];
  const files: Files = after === undefined ? new Map() : timeline.filesAfter(after);
  if (after === "f" && !(losesFlush && condition === "torn"))
    files.set(COMMIT_RECORD, timeline.filesAfter("e").get(COMMIT_RECORD)!);
  fault?.[0](files, timeline.txn(fault[1]));
  const records = timeline.txns
    .filter(({ file, frame }) => files.get(file)?.includes(frame))
    .map(({ id }) => id);
  return { files, disk: { condition, records, epoch: Number(files.get("currentEpoch")?.toString() ?? 0) } };
}
