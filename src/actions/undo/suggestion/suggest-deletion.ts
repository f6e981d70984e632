// Suggests a deletion when the rule in ../subtree-deletion.ts is not certain. Scripts that pass --yes rely on exactly these
// choices, so this folder must never gain another rule. Make the rule ask instead.
import { trailingSequence } from "../../../protocol/counter-marker.ts";
import type { ChangeLine, HistoryQuery, RangeLine } from "../../../protocol/history.ts";
import { type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { ActionError } from "../../action-error.ts";
import { zxidBefore } from "../deletions.ts";
import { lastDeletion, type SendQuery } from "../last-deletion.ts";
import { type Candidate, candidatesOf } from "./deletion-candidates.ts";
import { consumersOf, deletionStart, PAUSE_MS, type SubtreeChange } from "./deletion-start.ts";

/** How many of the subtree's changes are searched. The window grows while the deletion fills most of it. */
const WINDOWS = [20_000, 200_000, 1_000_000];
/** How many deleted znodes are examined to decide whether their deletion was reverted. */
const SAMPLE_MAX = 15;

/** The period in which a subtree seems to have been deleted. */
export interface SuggestedPeriod {
  readonly from: string;
  readonly to: string;
  /** When it began, in ISO 8601. */
  readonly time: string;
  /** The chosen point in time, as sentences without a full stop. */
  readonly notes: readonly string[];
  /** If the root was left in place, the znodes to restore. The others keep what was written to them in the period. */
  readonly paths?: ReadonlySet<string>;
}

interface Period extends Pick<HistoryQuery, "from" | "to"> {
  /** Whether a full window without any deletion is worth widening. */
  readonly expectsDeletion?: () => Promise<boolean>;
}

interface Search {
  readonly changes: readonly SubtreeChange[];
  readonly start: SubtreeChange | undefined;
}

/** The last deletion below a root that still exists. */
interface PartialDeletion {
  readonly deletion: SuggestedPeriod;
  /** Its parts, and the other deletions that are still in effect and are not finished jobs. */
  readonly candidates: readonly Candidate[];
  /** Whether some of what it would restore may be finished jobs. */
  readonly hasJobs: boolean;
  /** The session that created each znode, if that was found. */
  readonly creators: ReadonlyMap<string, string>;
}

/** Finds the last deletion of a subtree, by any number of sessions. Undefined if there is none, or no likeliest one. */
export async function suggestDeletion(
  sendQuery: SendQuery,
  root: string,
): Promise<SuggestedPeriod | undefined> {
  const end = await lastDeletion(sendQuery, root).catch((error: unknown) =>
    error instanceof ActionError ? undefined : Promise.reject(error),
  );
  if (end === undefined) {
    const partial = await partialDeletion(sendQuery, root);
    return partial?.hasJobs && partial.candidates.length > 1 ? undefined : partial?.deletion;
  }
  const { changes, start = changeOf(end) } = await search(sendQuery, root, { to: end.zxid });
  const deletion = changes.filter(({ zxid }) => zxid >= start.zxid);
  const deleted = deletedBy(deletion);
  let reverted: Promise<boolean> | undefined;
  const isReverted = (): Promise<boolean> => {
    reverted ??= wasReverted(sendQuery, [...deleted.keys()], end.zxid);
    return reverted;
  };
  const newer = await partialDeletion(sendQuery, root, { from: end.zxid, expectsDeletion: isReverted });
  // Undoing the older deletion again would bring back outdated values.
  if (newer !== undefined && (await isReverted())) {
    // An application that recreates its parents and finishes a job looks much the same.
    const isUnclear = newer.hasJobs || !(await haveAllReturned(sendQuery, root, deleted, end.zxid));
    return isUnclear ? undefined : newer.deletion;
  }
  if ((newer !== undefined && hasRival(deleted, newer)) || mayBeginWithJobs(root, start, deletion))
    return undefined;
  const from = zxidBefore(start);
  const time = timeOf(start);
  const chosen = `The plan restores ${root} as it was at ${from}, before its deletion began at ${time}`;
  return { from, to: end.zxid, time, notes: [chosen] };
}

/** Whether these heuristics find any deletion below a root that was never deleted. */
export async function hasPartialDeletion(sendQuery: SendQuery, root: string): Promise<boolean> {
  return (await partialDeletion(sendQuery, root)) !== undefined;
}

/** The deleted znodes by path, without those created during the deletion, which an undo does not restore. */
function deletedBy(changes: readonly SubtreeChange[]): Map<string, SubtreeChange> {
  const created = new Set<string>();
  const deleted = new Map<string, SubtreeChange>();
  for (const change of changes)
    if (change.kind === "create") created.add(change.path);
    else if (change.kind === "delete" && !created.has(change.path)) deleted.set(change.path, change);
  return deleted;
}

/** Whether a worker may have finished a job at `start`, so that the deletion began only after it. */
function mayBeginWithJobs(root: string, start: SubtreeChange, deletion: readonly SubtreeChange[]): boolean {
  const first = candidatesOf(root, deletion).find(({ mayBeFinishedJobs }) => !mayBeFinishedJobs)
    ?.deletions[0];
  return first !== undefined && first.zxid !== start.zxid;
}

/**
 * Whether a later deletion competes with one that was never undone. Those that do not are finished jobs, a session's own
 * znodes, and empty znodes that the older deletion's undo restores anyway.
 */
function hasRival(
  older: ReadonlyMap<string, SubtreeChange>,
  { candidates, creators }: PartialDeletion,
): boolean {
  const isLoss = ({ path, session, hasData }: SubtreeChange): boolean =>
    creators.get(path) !== session && (hasData || !older.has(path));
  return candidates.some(({ mayBeFinishedJobs, deletions }) => !mayBeFinishedJobs && deletions.some(isLoss));
}

/** Whether each deleted znode was created again after `from`, with data if it had any. False if that is unknown. */
async function haveAllReturned(
  sendQuery: SendQuery,
  root: string,
  deleted: ReadonlyMap<string, SubtreeChange>,
  from: string,
): Promise<boolean> {
  const missing = new Map(deleted);
  let linesLeft = WINDOWS.at(-1)!;
  for await (const line of sendQuery({
    queryType: "changes",
    path: root,
    depth: -1,
    from,
    dataBytesMax: 0,
  })) {
    if (line.type !== "change" || Number(line.zxid) <= Number(from)) continue;
    const { path, hasData } = changeOf(line);
    if (hasData || !missing.get(path)?.hasData) missing.delete(path);
    if (missing.size === 0 || --linesLeft === 0) break;
  }
  return missing.size === 0;
}

/**
 * Whether most of these znodes were created again after `from`. Each sampled znode has a query of its own, because the
 * writes of a busy subtree could push its creation out of any window.
 */
async function wasReverted(sendQuery: SendQuery, paths: readonly string[], from: string): Promise<boolean> {
  const sample = sampleOf(paths);
  let existed = 0;
  let missing = 0;
  // Each query reads a snapshot, so the sampling ends at a majority.
  while (2 * existed <= sample.length && 2 * missing < sample.length) {
    if (await hasChanged(sendQuery, sample[existed + missing]!, from)) existed++;
    else missing++;
  }
  return 2 * existed > sample.length;
}

async function hasChanged(sendQuery: SendQuery, path: string, from: string): Promise<boolean> {
  // With `last`, the server would replay the whole period twice.
  for await (const line of sendQuery({ queryType: "changes", path, from, dataBytesMax: 0 }))
    if (line.type === "change" && Number(line.zxid) > Number(from)) return true;
  return false;
}

/** Takes one path from each equal part. A fixed stride could pick the same child of every parent in a regular tree. */
function sampleOf(paths: readonly string[]): readonly string[] {
  if (paths.length <= SAMPLE_MAX) return paths;
  const startOf = (part: number): number => Math.floor((part * paths.length) / SAMPLE_MAX);
  return Array.from({ length: SAMPLE_MAX }, (_, part) => {
    const offset = ((part * Math.SQRT2) % 1) * (startOf(part + 1) - startOf(part));
    return paths[startOf(part) + Math.floor(offset)]!;
  });
}

/** Finds a deletion that stopped before it reached the root, as when its client was blocked. */
async function partialDeletion(
  sendQuery: SendQuery,
  root: string,
  period: Period = {},
): Promise<PartialDeletion | undefined> {
  let consumers = new Set<string>();
  let consumersDeletions: SubtreeChange[] = [];
  const { changes, start } = await search(sendQuery, root, period, (_, all) => {
    consumers = consumersOf(root, all);
    consumersDeletions = missingBefore(all).filter(({ session }) => consumers.has(session));
    return all.findLastIndex(({ kind, session }) => kind === "delete" && !consumers.has(session));
  });
  if (start === undefined) return undefined;
  const paths = new Set<string>();
  for (const { zxid, kind, path, session } of changes)
    if (kind === "create") paths.delete(path);
    else if (kind !== "update" && zxid >= start.zxid && !(kind === "delete" && consumers.has(session)))
      paths.add(path);
  const from = zxidBefore(start);
  const time = timeOf(start);
  const end = changes.at(-1)!;
  const chosen = `${root} still exists. The plan restores the znodes below it that were deleted from ${time} to ${timeOf(end)}, as they were at ${from}, and changes no others`;
  const deletion = { from, to: zxidText(end.zxid as Zxid), time, paths, notes: [chosen] };
  const restored = deletedBy(changes.filter(({ zxid, path }) => zxid >= start.zxid && paths.has(path)));
  const parts = candidatesOf(root, [...restored.values()]);
  const earlier = candidatesOf(root, missingBefore(changes, start)).filter(
    ({ mayBeFinishedJobs, deletions }) => !mayBeFinishedJobs && !consumers.has(deletions[0]!.session),
  );
  const hasJobs = parts.some(({ mayBeFinishedJobs }) => mayBeFinishedJobs);
  // One new sibling makes a session look like a consumer, which is too little reason to prefer a job to its deletion.
  const doubtful = candidatesOf(root, hasJobs ? consumersDeletions : []).filter(({ deletions }) =>
    deletions.every(({ path }) => trailingSequence(path) === undefined),
  );
  return {
    deletion,
    candidates: [...earlier, ...doubtful, ...parts],
    hasJobs,
    creators: new Map(
      changes.filter(({ kind }) => kind === "create").map(({ path, session }) => [path, session]),
    ),
  };
}

function lastDeletionIndex(root: string, changes: readonly SubtreeChange[]): number {
  return changes.findLastIndex(({ kind, path }) => kind === "delete" || (kind === "reap" && path === root));
}

async function search(
  sendQuery: SendQuery,
  root: string,
  period: Period,
  endOf = lastDeletionIndex,
  step = 0,
): Promise<Search> {
  const last = WINDOWS[step]!;
  const { expectsDeletion, ...bounds } = period;
  const query: HistoryQuery = {
    queryType: "changes",
    path: root,
    depth: -1,
    ...bounds,
    last,
    dataBytesMax: 0,
  };
  const changes: SubtreeChange[] = [];
  const zxids: number[] = [];
  let range: RangeLine | undefined;
  for await (const line of sendQuery(query)) {
    if (line.type === "range") range = line;
    if (line.type !== "change") continue;
    zxids.push(Number(line.zxid));
    if (line.path !== root && (line.before ?? line.after)?.mode === "ephemeral") continue;
    const change = changeOf(line);
    if (line.path !== root && cancelsOut(changes.at(-1), change)) changes.pop();
    else changes.push(change);
  }
  changes.length = 1 + endOf(root, changes);
  const canWiden = zxids.length >= last && step + 1 < WINDOWS.length;
  const widen = (): Promise<Search> => search(sendQuery, root, period, endOf, step + 1);
  if (changes.length === 0)
    return canWiden && (await expectsDeletion?.()) ? widen() : { changes, start: undefined };
  const start = deletionStart(root, changes);
  const isComplete =
    changes.some(({ kind, path, zxid }) => kind === "create" && path === root && zxid < start.zxid) ||
    start.timeMs - Date.parse(range?.fromTime ?? timeOf(changes[0]!)) > PAUSE_MS.betweenAttempts;
  return !isComplete && canWiden && start.zxid <= zxids[last >> 1]! ? widen() : { changes, start };
}

/** Whether a txn has created a znode and deleted it at once, as a worker does with a marker. Nothing was lost there. */
function cancelsOut(previous: SubtreeChange | undefined, { kind, zxid, path }: SubtreeChange): boolean {
  return kind === "delete" && previous?.kind === "create" && previous.zxid === zxid && previous.path === path;
}

/** The deletions whose znodes were still missing before `start`, or else at the end, oldest first. */
function missingBefore(changes: readonly SubtreeChange[], start?: SubtreeChange): SubtreeChange[] {
  const missing = new Map<string, SubtreeChange>();
  for (const change of changes) {
    if (start !== undefined && change.zxid >= start.zxid) break;
    if (change.kind === "delete") missing.set(change.path, change);
    else missing.delete(change.path);
  }
  return [...missing.values()];
}

function timeOf({ timeMs }: SubtreeChange): string {
  return new Date(timeMs).toISOString();
}

function changeOf({ zxid, time, session, path, kind, cause, ...values }: ChangeLine): SubtreeChange {
  const effect =
    kind === "create" ? kind : kind !== "delete" ? "update" : cause === undefined ? kind : "reap";
  return {
    zxid: Number(zxid),
    timeMs: Date.parse(time),
    session,
    path,
    kind: effect,
    hasData: ((values.after ?? values.before)?.stat.dataLength ?? 0) > 0,
  };
}
