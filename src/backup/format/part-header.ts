import { damaged } from "../backup-rejected-error.ts";
import type { Checkpoint, Position } from "../checkpoint.ts";

/** The first frame of a part. A part is one full backup (a snapshot) or one incremental backup (txns). */
export interface PartHeader {
  readonly name: string;
  /** The name of the part that this one continues, or null for a full backup. */
  readonly parent: string | null;
  /** Absent for the main branch. */
  readonly branch?: string | undefined;
  /** In a branch's full backups: the name of its first part, which may have been pruned. */
  readonly branchStart?: string | undefined;
  /** The branch's latest full backup that nothing connects to the earlier ones. It is stored as `lastTakeover`. */
  readonly lastGap?: string | null | undefined;
  /** The time of that backup, or of the part before it if that is later. */
  readonly lastGapMs?: number | undefined;
  /**
   * The latest gap after which the source may be a copy, or null. In the other gaps, a member of an ensemble has only
   * lacked the log. Releases up to 0.9.0 do not record it, so all their gaps count.
   */
  readonly lastDivergence?: string | null | undefined;
  /**
   * In a full backup that only replaces a long series: the time of the last one that had another reason. It does not
   * count towards retention.
   */
  readonly regularMs?: number | undefined;
  /** The end of the parent. A full backup begins where it ends. */
  readonly from: Position;
  /** What the data must look like after this part. */
  readonly to: Checkpoint;
}

/**
 * Encodes a header. A partial backup has `partial` in place of `to`, so that a release that does not know the mark
 * rejects this one part instead of restoring it as complete.
 */
export function formatHeader(header: PartHeader): string {
  const { name, parent, branch, branchStart, lastGap, lastGapMs, lastDivergence, regularMs, from, to } =
    header;
  const end = to.damage === undefined ? "to" : "partial";
  return JSON.stringify({
    name,
    parent,
    branch,
    branchStart,
    lastTakeover: lastGap,
    lastGapMs,
    lastDivergence,
    regularMs,
    from,
    [end]: to,
  });
}

/**
 * Parses a header. A correct checksum does not prove that the writer was correct, and one bad header must not make the
 * other backups of a location unreadable.
 *
 * @throws BackupRejectedError
 */
export function parseHeader(text: string, where: string): PartHeader {
  try {
    const stored = JSON.parse(text);
    const { name, parent, branch, branchStart, lastGapMs, lastDivergence, regularMs, from, to, partial } =
      stored;
    const header = {
      name,
      parent,
      branch,
      branchStart,
      lastGap: stored.lastTakeover,
      lastGapMs,
      lastDivergence,
      regularMs,
      from,
      to: partial ?? to,
    };
    const isMarkValid =
      partial === undefined ? to.damage === undefined : typeof partial.damage === "string" && parent === null;
    if (isMarkValid && isValid(header)) return header;
  } catch {
    // The text is not JSON, or one of the header's objects is missing.
  }
  throw damaged("broken", where, "its header is not valid");
}

function isValid({
  name,
  parent,
  branch = "",
  branchStart = "",
  lastGap = null,
  lastGapMs = 0,
  lastDivergence = null,
  regularMs = 0,
  from,
  to,
}: PartHeader): boolean {
  const { servers = [], treeId = "", restoreId = "" } = to;
  const numbers = [lastGapMs, regularMs, from.zxid, to.zxid, to.znodes, to.sessions, to.snapshotBytes];
  if (to.oldest !== null) numbers.push(to.oldest.czxid, to.oldest.ctime);
  return (
    Array.isArray(servers) &&
    [name, branch, branchStart, treeId, restoreId, ...servers].every((text) => typeof text === "string") &&
    [parent, lastGap, lastDivergence, to.digest].every((text) => text === null || typeof text === "string") &&
    numbers.every(Number.isFinite) &&
    [from, to].every(({ timeMs }) => typeof timeMs === "number" && !Number.isNaN(new Date(timeMs).getTime()))
  );
}
