// Reads the part of a subtree's history that the rule of `undo PATH` needs, and reports whether it has seen all of it.
import { type ChangeLine, HistoryError, type HistoryQuery, type RangeLine } from "../../protocol/history.ts";
import { type BriefChange, briefChanges } from "./brief-changes.ts";
import { type Delete, type Deletions, readDeletions, zxidBefore } from "./deletions.ts";
import type { SendQuery } from "./last-deletion.ts";

/** A deletion that ended this long before the root's may have been a first attempt. */
export const ATTEMPT_MS = 900_000;
/**
 * How many of the subtree's changes are searched. The window grows until its newer half holds the deletion. It also
 * grows once to cover the time of a first attempt.
 */
const WINDOWS = [20_000, 200_000, 1_000_000];
/** How many changes are searched after the deletion of the root. */
const LATER_CHANGES_MAX = 100_000;

export interface SearchResult extends Deletions {
  /** What the search could not see, as sentences without a full stop. */
  readonly notes: readonly string[];
  /** Whether a competing deletion may be among the changes that it could not see. */
  readonly hasUnsearched: boolean;
}

/** What one query has covered. */
interface Window {
  readonly zxids: number[];
  range?: RangeLine;
  /** The zxid of the root's first creation. */
  creation?: number;
  /** Whether the server has left changes out, because of a gap in its log, an ACL or a redaction. */
  hasOmissions?: boolean;
}

/** @param end the last deletion of the root, if there is one */
export async function searchHistory(
  sendQuery: SendQuery,
  root: string,
  end: ChangeLine | undefined,
): Promise<SearchResult> {
  const isDeletedBySession = end !== undefined && end.cause === undefined;
  for (let step = 0; ; step++) {
    const last = WINDOWS[step]!;
    const notes = new Set<string>();
    const earlier: Window = { zxids: [] };
    const later: Window = { zxids: [] };
    const read = async function* (bounds: Partial<HistoryQuery>, window: Window): AsyncIterable<BriefChange> {
      const query = { queryType: "changes", path: root, depth: -1, ...bounds } as const;
      for await (const line of briefChanges(sendQuery, query)) {
        if (line.type === "range") window.range = line;
        if (line.type === "note") notes.add(line.text);
        // The notes after the range are not about the list.
        if (line.type === "note" && window.range === undefined) window.hasOmissions = true;
        if (line.type !== "brief") continue;
        const zxid = Number(line.txn.zxid);
        window.zxids.push(zxid);
        if (line.kind === "create" && line.path === root) window.creation ??= zxid;
        yield line;
      }
    };
    const lines = async function* (): AsyncIterable<BriefChange> {
      yield* read({ to: end?.zxid, last }, earlier);
      if (end !== undefined) yield* read({ from: end.zxid, last: LATER_CHANGES_MAX }, later);
    };
    const found = await readDeletions(root, lines());
    const start = (found.ofRoot ?? found.all[0])?.first;
    const isFull = earlier.zxids.length >= last;
    const mayBeginEarlier = isFull && Number(start?.zxid) <= earlier.zxids[last >> 1]!;
    if (mayBeginEarlier && step + 1 < WINDOWS.length) continue;
    const isTooShort = isDeletedBySession
      ? start !== undefined && !(await coversAttempts(sendQuery, root, earlier, start))
      : isFull;
    if (isDeletedBySession && isTooShort && isFull && step === 0) continue;
    if (isTooShort || mayBeginEarlier) notes.add(`Deletions up to ${earlier.range?.from} were not searched`);
    const hasGap = later.zxids.length >= LATER_CHANGES_MAX;
    if (hasGap)
      notes.add(
        `Deletions between ${end!.zxid} and ${zxidBefore({ zxid: later.zxids[0]! })} were not searched`,
      );
    if ((isFull && end === undefined) || hasGap)
      notes.add("To search further, name the deleted znode itself");
    const hasOmissions = earlier.hasOmissions === true || later.hasOmissions === true;
    return {
      ...found,
      notes: [...notes],
      hasUnsearched: isTooShort || mayBeginEarlier || hasGap || hasOmissions,
    };
  }
}

/** Whether a window goes back to the root's creation, or covers the time in which a first attempt would count. */
async function coversAttempts(
  sendQuery: SendQuery,
  root: string,
  { range, creation }: Window,
  start: Delete,
): Promise<boolean> {
  if (creation !== undefined && creation < Number(start.zxid)) return true;
  if (Number(range?.from) === 0) return true;
  const timeMs = Date.parse(start.time) - ATTEMPT_MS;
  if (range?.fromTime !== undefined) return Date.parse(range.fromTime) < timeMs;
  // The history begins with a snapshot, whose time is not in the log. The server rejects a time before its first txn.
  const time = new Date(timeMs).toISOString();
  try {
    for await (const line of sendQuery({ queryType: "changes", path: root, from: time, to: time }))
      if (line.type === "range") return Number(line.to) >= Number(range?.from);
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
  }
  return false;
}
