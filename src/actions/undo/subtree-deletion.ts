import { counted, shellWord } from "../../base/text.ts";
import type { ChangeLine, HistoryQuery, RangeLine } from "../../protocol/history.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { ActionError, listed } from "../action-error.ts";
import { consumersOf, deletionStart, PAUSE_MS, type SubtreeChange } from "./deletion-start.ts";
import { lastDeletion, type SendQuery } from "./last-deletion.ts";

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

/**
 * Finds the last deletion of a subtree, by any number of sessions.
 * @param allowsPartial whether the caller can undo a deletion that left the root in place
 * @throws ActionError if there is none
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
  if (end instanceof ActionError)
    return (
      (allowsPartial && (await partialDeletion(sendQuery, root))) ||
      Promise.reject(await rejection(end.message))
    );
  const { changes, start = changeOf(end), notes } = await search(sendQuery, root, { to: end.zxid });
  const deletion = changes.filter(({ zxid }) => zxid >= start.zxid);
  let reverted: Promise<boolean> | undefined;
  const isReverted = (): Promise<boolean> => {
    reverted ??= wasReverted(sendQuery, deletion, end.zxid);
    return reverted;
  };
  const newer = await partialDeletion(sendQuery, root, { from: end.zxid, expectsDeletion: isReverted });
  // Undoing the older deletion again would bring back outdated values.
  if (newer !== undefined && (await isReverted())) {
    const older = `${root} was also deleted at ${timeOf(start)}, and most of its znodes were created again`;
    if (!allowsPartial) throw await rejection(`${older}.`, end.zxid);
    return {
      ...newer,
      notes: [
        ...newer.notes,
        `${older}. To undo that deletion, run ${undoCommand(root, start, changeOf(end))}`,
      ],
    };
  }
  const from = before(start);
  const time = timeOf(start);
  const chosen = `The plan restores ${root} as it was at ${from}, before its deletion began at ${time}`;
  const later = await unfinishedDeletion(sendQuery, root, end.zxid);
  return {
    from,
    to: end.zxid,
    time,
    notes: [chosen, ...omissions(root, changes, start), ...notes, ...later],
  };
}

/**
 * Whether most of the znodes that these changes deleted were created again after `from`. Each sampled znode has a query
 * of its own, because the writes of a busy subtree could push its creation out of any window.
 */
async function wasReverted(
  sendQuery: SendQuery,
  changes: readonly SubtreeChange[],
  from: string,
): Promise<boolean> {
  // An undo does not restore what was created during the deletion.
  const created = new Set<string>();
  const deleted = new Set<string>();
  for (const { kind, path } of changes)
    if (kind === "create") created.add(path);
    else if (kind === "delete" && !created.has(path)) deleted.add(path);
  const sample = sampleOf([...deleted]);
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
): Promise<SubtreeDeletion | undefined> {
  let consumers = new Set<string>();
  const { changes, start, notes } = await search(sendQuery, root, period, (_, all) => {
    consumers = consumersOf(root, all);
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
  return {
    from,
    to: zxidText(end.zxid as Zxid),
    time,
    paths,
    notes: [chosen, ...(consumed.size > 0 ? [finished] : []), ...omissions(root, affected, start), ...notes],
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
    if (line.path === root || (line.before ?? line.after)?.mode !== "ephemeral") changes.push(changeOf(line));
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

function* omissions(root: string, changes: readonly SubtreeChange[], start: SubtreeChange): Iterable<string> {
  const missing = new Map<string, SubtreeChange>();
  const written = new Set<string>();
  for (const change of changes) {
    const { zxid, kind, path } = change;
    if (zxid >= start.zxid) {
      if (kind === "create" || kind === "update") written.add(path);
    } else if (kind === "delete") missing.set(path, change);
    else missing.delete(path);
  }
  const earlier = [...missing.values()].reverse();
  if (earlier.length > 0) {
    const first = earlier.find(
      ({ timeMs }, at) => timeMs - (earlier[at + 1]?.timeMs ?? -Infinity) > PAUSE_MS.withinAttempt,
    )!;
    yield `It leaves out ${counted(earlier.length, "earlier deletion")}, the last at ${timeOf(earlier[0]!)}: ${listed(earlier.map(({ path }) => path))}. To go back to ${timeOf(first)}, run ${undoCommand(root, first, changes.at(-1)!)}`;
  }
  if (written.size > 0)
    yield `It leaves out what was written to ${counted(written.size, "znode")} during the deletion: ${listed([...written])}. To see those writes, run \`menagerie history ${shellWord(root)} -R --from ${before(start)}\``;
}

function changeOf({ zxid, time, session, path, kind, cause, after }: ChangeLine): SubtreeChange {
  const effect =
    kind === "create" ? kind : kind !== "delete" ? "update" : cause === undefined ? kind : "reap";
  return {
    zxid: Number(zxid),
    timeMs: Date.parse(time),
    session,
    path,
    kind: effect,
    hasData: (after?.stat.dataLength ?? 0) > 0,
  };
}

function undoCommand(root: string, first: SubtreeChange, last: SubtreeChange): string {
  return `\`menagerie undo --from ${before(first)} --to ${zxidText(last.zxid as Zxid)} ${shellWord(root)}\``;
}

function before({ zxid }: SubtreeChange): string {
  return zxidText((zxid - 1) as Zxid);
}

function timeOf({ timeMs }: SubtreeChange): string {
  return new Date(timeMs).toISOString();
}
