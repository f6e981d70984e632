import type { Database } from "../core/tree/database.ts";
import { NO_CHANGE_SINK } from "../core/tree/tree-types.ts";
import type { PointInTime } from "../history/point-in-time.ts";
import { JuteError } from "../protocol/jute-reader.ts";
import { decodeTxn } from "../protocol/txn.ts";
import { counterOf, type Zxid, zxidText } from "../protocol/zxid.ts";
import { NewerSnapshotError } from "../storage/snapshot/snapshot-decoder.ts";
import {
  type BackupArchive,
  type Catalog,
  type DamagedPart,
  isDamage,
  isPartial,
  isReadable,
  type Part,
} from "./backup-archive.ts";
import { BackupRejectedError, damaged } from "./backup-rejected-error.ts";
import { type Branch, branchesOf, chooseBranch, describeBranch, mayBeSame } from "./branches.ts";
import { checkpointOf, mismatchOf, type Position, positionText } from "./checkpoint.ts";
import { seriesOf } from "./format/part-name.ts";
import { decodeTxns, type Txns } from "./format/txn-stream.ts";
import { holesIn, holeText } from "./holes.ts";
import { lastDivergenceOf, simultaneousParts } from "./protected-series.ts";
import { decodeSnapshot, FIELD_BYTES_MAX } from "./snapshot-stream.ts";

/** The data at one point in time, in memory. */
export interface RestoredData {
  readonly database: Database;
  readonly position: Position;
  /** The highest zxid of any backup in the location. */
  readonly zxidMax: Zxid;
  /** Set if the backup is partial: what was wrong with its source. */
  readonly damage: string | undefined;
  /** Set if the location also has data that has diverged from this: what was chosen. */
  readonly choice?: string | undefined;
}

interface RestoreOptions {
  readonly allowsPartial?: boolean | undefined;
  /** The id of a branch, or a host that has written it. */
  readonly branch?: string | undefined;
}

/** Restores the data as it was at a point in time, by default that of the newest backup. @throws BackupRejectedError */
export async function restoreBackup(
  archive: BackupArchive,
  at?: PointInTime,
  { allowsPartial = false, branch }: RestoreOptions = {},
): Promise<RestoredData> {
  const all = await archive.filledCatalog();
  const { location } = archive.store;
  const branches = branchesOf(all);
  const chosen = branches.length > 0 ? chooseBranch(branches, branch, at === undefined, location) : undefined;
  const catalog = chosen?.catalog ?? all;
  const last = at === undefined ? catalog.at(-1)! : partAt(at, catalog, location);
  const zxidMax = all.filter(isReadable).reduce((max, { to }) => Math.max(max, to.zxid), 0) as Zxid;
  const chain = archive.chainTo(last, catalog);
  const choice = alternativesTo(chain.at(-1)!, chosen!, branches).join(" ") || undefined;
  const { damage } = chain[0]!.to;
  if (damage !== undefined && !allowsPartial) throw partial(archive.store.where(last.name), damage, catalog);
  let state = await restoreChain(archive, chain, at);
  if (at !== undefined && "zxid" in at) requireTxn(at.zxid, state.position);
  if (at === undefined || "zxid" in at) return { ...state, zxidMax, damage, choice };
  // A txn is stamped before it is committed, so the next part can begin with txns from before its own start.
  let end = chain.at(-1)!.to;
  for (const part of catalog.slice(catalog.indexOf(last) + 1).filter(isReadable)) {
    if (state.position.zxid !== end.zxid) break;
    if (part.parent === null || part.from.zxid !== end.zxid || part.from.timeMs !== end.timeMs) continue;
    state = await restorePart(archive, part, state, at);
    end = part.to;
  }
  return { ...state, zxidMax, damage, choice };
}

/** Names the other data in the location that the operator may have meant instead of `last`. */
function alternativesTo(last: Part, branch: Branch, branches: readonly Branch[]): string[] {
  const others = branches.filter((each) => each !== branch).map(describeBranch);
  const parts = branch.parts.filter((part) => part.name <= last.name && !isPartial(part));
  // Earlier releases recorded no gap when they stored a source that was behind its backups.
  const isEnd = ({ name, to }: Part, next = last): boolean =>
    name < (lastDivergenceOf(next) ?? "") || !mayBeSame(to, next.to) || to.zxid > next.to.zxid;
  const ends = parts
    .filter((part, at) => isEnd(part, parts[at + 1]) && mismatchOf(part.to, last.to) !== undefined)
    .map(({ to }) => positionText(to));
  const hole = holesIn(parts).findLast(({ before }) => before.name < (last.lastGap ?? ""));
  return [
    others.length > 0 &&
      `This is the branch ${describeBranch(branch)}. With --branch, you can also restore ${others.join("; or ")}.`,
    ends.length > 0 &&
      `This backup may be from a restored or copied ensemble. With --at, you can also restore its original at ${ends.join(" or ")}. ` +
        "That discards all later writes, so do it only if a copy has written to this location.",
    ends.length === 0 && hole !== undefined && `This backup is from after a hole. ${holeText(hole)}`,
    simultaneousParts(branch.parts).includes(last) &&
      'Another backup was written at the same time, perhaps by a clone. Compare them in "backup list".',
  ].filter((note) => note !== false);
}

function holds({ from, to }: Part, at: PointInTime): boolean {
  return compare(from, at) <= 0 && compare(to, at) >= 0;
}

function partial(where: string, damage: string, catalog: Catalog): BackupRejectedError {
  const complete = catalog.filter(isReadable).findLast((part) => !isPartial(part));
  const other = complete ? `, or --at ${zxidText(complete.to.zxid)} for the newest complete backup` : "";
  return new BackupRejectedError(
    "partial",
    `${where} is partial, because its source was damaged: ${damage} Add --allow-partial to restore it${other}`,
  );
}

/**
 * Billions of numbers lie between two epochs, so a zxid with a digit missing or a Unix time would restore data of a
 * wholly different age. Servers report the start of an epoch as their zxid, although no txn has it.
 */
function requireTxn(wanted: Zxid, reached: Position): void {
  if (reached.zxid === wanted || counterOf(wanted) === 0) return;
  throw new BackupRejectedError(
    "out-of-range",
    `No txn in the backups has the zxid ${zxidText(wanted)}. The last one before it is ${positionText(reached)}. ` +
      "Correct --at. A plain number is a zxid, so write a time like 2030-01-31T04:00:00Z",
  );
}

/** Restores a full backup and the incremental ones after it. `at` must lie within the last. @throws BackupRejectedError */
async function restoreChain(
  archive: BackupArchive,
  chain: readonly Part[],
  at?: PointInTime,
): Promise<State> {
  let state: State | undefined;
  for (const part of chain)
    state = await restorePart(archive, part, state, part === chain.at(-1) ? at : undefined);
  return state!;
}

/** Restores every part. Returns the catalog, in which those that cannot be restored have their problem. */
export async function verifyBackups(archive: BackupArchive): Promise<Catalog> {
  const catalog = [...(await archive.filledCatalog())];
  let state: State | undefined;
  for (const [index, entry] of catalog.entries()) {
    try {
      const chain = archive.chainTo(entry, catalog);
      const isContinued = state !== undefined && chain.at(-2) === catalog[index - 1];
      state = await (isContinued ? restorePart(archive, chain.at(-1)!, state) : restoreChain(archive, chain));
    } catch (problem) {
      if (!isDamage(problem)) throw problem;
      catalog[index] = { name: entry.name, bytes: entry.bytes, problem };
      state = undefined;
    }
  }
  return catalog;
}

type State = Pick<RestoredData, "database" | "position">;

async function restorePart(
  archive: BackupArchive,
  part: Part,
  before: State | undefined,
  at?: PointInTime,
): Promise<State> {
  const where = archive.store.where(part.name);
  const content = archive.read(part, `Restoring ${zxidText(part.to.zxid)} in memory`);
  try {
    const database = before?.database ?? (await decodeSnapshot(content, part.to.zxid));
    const early = before && (await applyUntil(at, before, decodeTxns(content, where)));
    const mismatch = early === undefined ? mismatchOf(checkpointOf(database, 0), part.to) : undefined;
    if (mismatch !== undefined) throw damaged("broken", where, `restoring it gives ${mismatch}`);
    const timeMs = at !== undefined && "timeMs" in at ? at.timeMs : (early ?? part.to).timeMs;
    return { database, position: { zxid: database.lastProcessedZxid, timeMs } };
  } catch (error) {
    throw decodingError(error, where);
  }
}

/** Converts an error in the content of a part into its rejection. Other errors stay as they are. */
export function decodingError(error: unknown, where: string): unknown {
  if (error instanceof NewerSnapshotError)
    return new BackupRejectedError("newer-format", `${where} needs a newer release: ${error.message}`);
  return error instanceof JuteError ? damaged("broken", where, error.message) : error;
}

/** Applies the txns up to `at`, and reads the others to verify them. Returns where it stopped, if it left any out. */
async function applyUntil(
  at: PointInTime | undefined,
  state: State,
  txns: Txns,
): Promise<Position | undefined> {
  let { position } = state;
  let isPast = false;
  for await (const bytes of txns) {
    if (isPast) continue;
    const txn = decodeTxn(bytes, FIELD_BYTES_MAX);
    const next = { zxid: txn.header.zxid, timeMs: txn.header.time };
    isPast = at !== undefined && compare(next, at) > 0;
    if (isPast) continue;
    state.database.applyTxn(txn, NO_CHANGE_SINK);
    position = next;
  }
  return isPast ? position : undefined;
}

function compare({ zxid, timeMs }: Position, at: PointInTime): number {
  return "zxid" in at ? zxid - at.zxid : timeMs - at.timeMs;
}

function partAt(at: PointInTime, catalog: Catalog, location: string): Part {
  const parts = catalog.filter(isReadable);
  const holding = parts.filter((part) => holds(part, at) && !isPartial(part));
  // A point in time between two parts needs only the earlier one. That matters when the later one is damaged.
  const found =
    holding.findLast(({ parent }) => !holding.some(({ name }) => name === parent)) ??
    parts.findLast((part) => holds(part, at));
  if (found !== undefined) return found;
  // Only an unreadable part after the last one that ends too early can contain the requested point in time.
  const before = catalog.findLastIndex(
    (entry) => isReadable(entry) && !isPartial(entry) && compare(entry.to, at) < 0,
  );
  const unreadable = catalog.slice(before + 1).find((entry): entry is DamagedPart => !isReadable(entry));
  if (unreadable !== undefined) throw unreadable.problem;
  const wanted = "zxid" in at ? zxidText(at.zxid) : new Date(at.timeMs).toISOString();
  const problem = `No backup in ${location} holds ${wanted}. These points in time can be restored:`;
  const advice = parts.every(({ to }) => compare(to, at) < 0)
    ? '\nIf the data has changed since the last backup, run "menagerie backup" first. Otherwise leave out --at.'
    : "";
  throw new BackupRejectedError("out-of-range", [problem, ...rangesOf(parts)].join("\n  ") + advice);
}

/** Describes what each series can restore. A series ends before its first missing part. */
function rangesOf(parts: readonly Part[]): Iterable<string> {
  const starts = new Map<string, Position>();
  const ranges = new Map<string, string>();
  for (const { name, parent, from, to } of parts) {
    const start = parent === null ? from : starts.get(parent);
    if (start === undefined) continue;
    starts.set(name, start);
    const mark = to.damage === undefined ? "" : ", partial";
    ranges.set(seriesOf(name), `${positionText(start)} to ${positionText(to)}${mark}`);
  }
  return ranges.values();
}
