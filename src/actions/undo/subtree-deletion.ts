import { counted, shellWord } from "../../base/text.ts";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import type { ChangeLine, HistoryQuery, RangeLine } from "../../protocol/history.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { ActionError, listed } from "../action-error.ts";
import {
  ambiguity,
  before,
  type Candidate,
  candidatesOf,
  periodChoice,
  sessionChoices,
  timeOf,
  undoCommand,
} from "./deletion-candidates.ts";
import { consumersOf, deletionStart, PAUSE_MS, type SubtreeChange } from "./deletion-start.ts";
import { lastDeletion, type SendQuery } from "./last-deletion.ts";
import { hasFinishedRestoredJob } from "./restored-jobs.ts";

/** How many of the subtree's changes are searched. The window grows while the deletion fills most of it. */
const WINDOWS = [20_000, 200_000, 1_000_000];
/** How many deleted znodes are examined to decide whether their deletion was reverted. */
const SAMPLE_MAX = 15;

/** The period in which a subtree was deleted. */
export interface SubtreeDeletion {
  readonly from: string;
  readonly to: string;
  /** When it began, in ISO 8601. */
  readonly time: string;
  /** The chosen point in time and what it leaves out, as sentences without a full stop. */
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
  readonly notes: readonly string[];
}

/** The last deletion below a root that still exists. */
interface PartialDeletion {
  readonly deletion: SubtreeDeletion;
  /** Its parts, and the other deletions that are still in effect and are not finished jobs. */
  readonly candidates: readonly Candidate[];
  /** The offer to revert its whole period, if several sessions took part. A script may use one for each znode. */
  readonly periodChoices: readonly string[];
  /** Whether some of what it would restore may be finished jobs. */
  readonly hasJobs: boolean;
  /** The session that created each znode, if that was found. */
  readonly creators: ReadonlyMap<string, string>;
}

/**
 * Finds the last deletion of a subtree, by any number of sessions.
 * @param allowsPartial whether the caller can undo a deletion that left the root in place
 * @throws ActionError if there is none, or if the user may just as well mean another one
 */
export async function subtreeDeletion(
  sendQuery: SendQuery,
  root: string,
  allowsPartial = false,
): Promise<SubtreeDeletion> {
  const rejection = async (reason: string, from?: string): Promise<ActionError> =>
    new ActionError([reason, ...(await unfinishedDeletion(sendQuery, root, from))].join(" "), "PASTUNKNOWN");
  const end = await lastDeletion(sendQuery, root).catch((error: unknown) =>
    error instanceof ActionError ? error : Promise.reject(error),
  );
  if (end instanceof ActionError) {
    const partial = allowsPartial ? await partialDeletion(sendQuery, root) : undefined;
    if (partial === undefined) throw await rejection(end.message);
    if (partial.hasJobs && partial.candidates.length > 1)
      throw ambiguity(root, [...sessionChoices(root, partial.candidates), ...partial.periodChoices]);
    return partial.deletion;
  }
  const last = changeOf(end);
  const { changes, start = last, notes } = await search(sendQuery, root, { to: end.zxid });
  const deletion = changes.filter(({ zxid }) => zxid >= start.zxid);
  const deleted = deletedBy(deletion);
  const starts = startsOf(root, start, deletion);
  const later = await unfinishedDeletion(sendQuery, root, end.zxid);
  const repeatsJob = later.length > 0 && (await hasFinishedRestoredJob(sendQuery, deleted.values()));
  const unclear = (others: readonly Candidate[]): ActionError => {
    const choices = starts.map((first, at) => {
      const detail = at > 0 ? "with the sequential znodes before it" : "which seems to have been undone";
      const risk = at > 0 || repeatsJob ? `, ${detail}. A finished job would run again` : "";
      return periodChoice(root, first, last, `the deletion of ${root} itself${risk}`);
    });
    const earlier = [...earlierDeletions(root, changes, start)].map((text) => `Each leaves out ${text}`);
    return ambiguity(root, [...choices, ...sessionChoices(root, others), ...earlier]);
  };
  let reverted: Promise<boolean> | undefined;
  const isReverted = (): Promise<boolean> => {
    reverted ??= wasReverted(sendQuery, [...deleted.keys()], end.zxid);
    return reverted;
  };
  const newer = await partialDeletion(sendQuery, root, { from: end.zxid, expectsDeletion: isReverted });
  // Undoing the older deletion again would bring back outdated values.
  if (newer !== undefined && (await isReverted())) {
    // An application that recreates its parents and finishes a job looks much the same.
    if (newer.hasJobs || !(await haveAllReturned(sendQuery, root, deleted, end.zxid)))
      throw unclear(newer.candidates);
    const older = `${root} was also deleted at ${timeOf(start)}, and its znodes were created again`;
    if (!allowsPartial) throw await rejection(`${older}.`, end.zxid);
    const note = `${older}. To undo that deletion, run ${undoCommand(root, start, last)}`;
    return { ...newer.deletion, notes: [...newer.deletion.notes, note] };
  }
  const rivals = newer === undefined ? [] : rivalsOf(deleted, newer);
  if (rivals.length > 0 || starts.length > 1 || repeatsJob) throw unclear(rivals);
  const from = before(start);
  const time = timeOf(start);
  const chosen = `The plan restores ${root} as it was at ${from}, before its deletion began at ${time}`;
  return {
    from,
    to: end.zxid,
    time,
    notes: [chosen, ...omissions(root, changes, start), ...notes, ...later],
  };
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

/** Where a deletion may have begun: at `start`, and if a worker may have finished a job there, also after its jobs. */
function startsOf(root: string, start: SubtreeChange, deletion: readonly SubtreeChange[]): SubtreeChange[] {
  const first = candidatesOf(root, deletion).find(({ mayBeFinishedJobs }) => !mayBeFinishedJobs)
    ?.deletions[0];
  return first === undefined || first.zxid === start.zxid ? [start] : [first, start];
}

/**
 * The later deletions that compete with one that was never undone. Those that do not are finished jobs, a session's own
 * znodes, and empty znodes that the older deletion's undo restores anyway.
 */
function rivalsOf(
  older: ReadonlyMap<string, SubtreeChange>,
  { candidates, creators }: PartialDeletion,
): Candidate[] {
  const isLoss = ({ path, session, hasData }: SubtreeChange): boolean =>
    creators.get(path) !== session && (hasData || !older.has(path));
  return candidates.filter(
    ({ mayBeFinishedJobs, deletions }) => !mayBeFinishedJobs && deletions.some(isLoss),
  );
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
  const { changes, start, notes } = await search(sendQuery, root, period, (_, all) => {
    consumers = consumersOf(root, all);
    consumersDeletions = missingBefore(all).filter(({ session }) => consumers.has(session));
    return all.findLastIndex(({ kind, session }) => kind === "delete" && !consumers.has(session));
  });
  if (start === undefined) return undefined;
  const paths = new Set<string>();
  const consumed = new Set<string>();
  for (const { zxid, kind, path, session } of changes)
    if (kind === "create") paths.delete(path);
    else if (kind !== "update" && zxid >= start.zxid)
      (kind === "delete" && consumers.has(session) ? consumed : paths).add(path);
  const from = before(start);
  const time = timeOf(start);
  const end = changes.at(-1)!;
  const chosen = `${root} still exists. The plan restores the znodes below it that were deleted from ${time} to ${timeOf(end)}, as they were at ${from}, and changes no others`;
  const finished = `It leaves out ${counted(consumed.size, "deletion")} by sessions that seem to consume a queue: ${listed([...consumed])}. To revert the whole period, run ${undoCommand(root, start, end)}`;
  const affected = changes.filter(({ zxid, path }) => zxid < start.zxid || paths.has(path));
  const deletion = {
    from,
    to: zxidText(end.zxid as Zxid),
    time,
    paths,
    notes: [chosen, ...(consumed.size > 0 ? [finished] : []), ...omissions(root, affected, start), ...notes],
  };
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
  const whole = `all changes in ${root} from then until ${timeOf(end)}. A finished job would run again`;
  return {
    deletion,
    candidates: [...earlier, ...doubtful, ...parts],
    periodChoices: parts.length > 1 ? [periodChoice(root, start, end, whole)] : [],
    hasJobs,
    creators: new Map(
      changes.filter(({ kind }) => kind === "create").map(({ path, session }) => [path, session]),
    ),
  };
}

function lastDeletionIndex(root: string, changes: readonly SubtreeChange[]): number {
  return changes.findLastIndex(({ kind, path }) => kind === "delete" || (kind === "reap" && path === root));
}

/** Describes the last deletions below a root that still exists, as when their client was stopped or blocked. */
async function unfinishedDeletion(sendQuery: SendQuery, root: string, from?: string): Promise<string[]> {
  const { changes, start } = await search(sendQuery, root, { from });
  if (start === undefined) return [];
  const advice = `Znodes below the present ${root} were deleted from ${timeOf(start)} to ${timeOf(changes.at(-1)!)}. To revert all its changes in that period, run ${undoCommand(root, start, changes.at(-1)!)}`;
  return [advice];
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
  const notes: string[] = [];
  const zxids: number[] = [];
  let range: RangeLine | undefined;
  for await (const line of sendQuery(query)) {
    if (line.type === "note") notes.push(line.text);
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
    return canWiden && (await expectsDeletion?.()) ? widen() : { changes, start: undefined, notes };
  const start = deletionStart(root, changes);
  const isComplete =
    changes.some(({ kind, path, zxid }) => kind === "create" && path === root && zxid < start.zxid) ||
    start.timeMs - Date.parse(range?.fromTime ?? timeOf(changes[0]!)) > PAUSE_MS.betweenAttempts;
  if (isComplete) return { changes, start, notes };
  if (canWiden && start.zxid <= zxids[last >> 1]!) return widen();
  return {
    changes,
    start,
    notes: [...notes, `Deletions up to ${range?.from} were not searched, and are left out`],
  };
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

function* earlierDeletions(
  root: string,
  changes: readonly SubtreeChange[],
  start: SubtreeChange,
): Iterable<string> {
  const earlier = missingBefore(changes, start).reverse();
  if (earlier.length > 0) {
    const first = earlier.find(
      ({ timeMs }, at) => timeMs - (earlier[at + 1]?.timeMs ?? -Infinity) > PAUSE_MS.withinAttempt,
    )!;
    yield `${counted(earlier.length, "earlier deletion")}, the last at ${timeOf(earlier[0]!)}: ${listed(earlier.map(({ path }) => path))}. To go back to ${timeOf(first)}, run ${undoCommand(root, first, changes.at(-1)!)}`;
  }
}

function* omissions(root: string, changes: readonly SubtreeChange[], start: SubtreeChange): Iterable<string> {
  for (const text of earlierDeletions(root, changes, start)) yield `It leaves out ${text}`;
  const written = new Set(
    changes.flatMap(({ zxid, kind, path }) =>
      zxid >= start.zxid && (kind === "create" || kind === "update") ? path : [],
    ),
  );
  if (written.size > 0)
    yield `It leaves out what was written to ${counted(written.size, "znode")} during the deletion: ${listed([...written])}. To see those writes, run \`menagerie history ${shellWord(root)} -R --from ${before(start)}\``;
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
