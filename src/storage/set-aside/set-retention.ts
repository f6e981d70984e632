import { nextZxid } from "../../protocol/zxid.ts";
import { CLOCK_TOLERANCE_MS } from "../believed-times.ts";
import { logNames, snapshotNames } from "../directory/file-names.ts";
import { isOutOfSpace } from "../disk-errors.ts";
import { firstTimeMs } from "../history-start.ts";
import { listSets, type ServerFiles, SetAside } from "./set-aside.ts";
import type { SetFiles } from "./set-names.ts";

/** How many expendable sets of one state are kept. Frequent truncations thus cannot evict what a snapshot replaced. */
export const SETS_PER_STATE_MAX = 5;
/** A purge leaves younger sets alone, so that an operator has time to notice a loss that no member could see. */
export const SET_AGE_MIN_MS = 7 * 24 * 3_600_000;
const DATE_FILE = /^dated\.(\d+)$/;

/** Whether a server may delete a set. Doubtful sets, and those of a repair or a recovery, are left to the operator. */
export function isExpendable({ kind, state }: SetFiles): boolean {
  return kind === "dropped" && state !== "doubtful";
}

/** Selects the expendable sets that exceed {@link SETS_PER_STATE_MAX}. */
export async function surplusSets(files: ServerFiles, sets: readonly SetFiles[]): Promise<SetFiles[]> {
  const counts = new Map<string | undefined, number>();
  const surplus: SetFiles[] = [];
  for (const set of sets.filter(isExpendable).reverse()) {
    // Under a leader without a lineage, truncations have this state too. Their markers say where they cut.
    const isCut =
      set.state === "unknown" && (await new SetAside(files, set.name).readDrop("unknown")).after > 0;
    const group = isCut ? "cut" : set.state;
    counts.set(group, (counts.get(group) ?? 0) + 1);
    if (counts.get(group)! > SETS_PER_STATE_MAX) surplus.unshift(set);
  }
  return surplus;
}

/** The files of a set that may be deleted for space, because all their txns are known to remain in the member's history. */
export async function spareFiles(files: ServerFiles, set: SetFiles): Promise<readonly string[]> {
  if (!isExpendable(set) || set.state === undefined) return [];
  const { after, last } = await new SetAside(files, set.name).readDrop(set.state);
  if (after === 0) return [];
  // A leader without a lineage cannot prove that it has even the txns up to `after`.
  if (last <= after) return set.state === "uncommitted" && last > 0 ? set.files : [];
  // A log ends where the next one begins.
  const logs = logNames(set.files).filter((_, at, all) => (all[at + 1]?.zxid ?? Infinity) <= nextZxid(after));
  return [...snapshotNames(set.files).filter(({ zxid }) => zxid <= after), ...logs].map(({ name }) => name);
}

/** Whether a restore on any member may have created the set. The ensemble then lacks its data, and that of older sets. */
export async function mayStemFromRestore(files: ServerFiles, { name, state }: SetFiles): Promise<boolean> {
  if (state === undefined) return false;
  const { isRestore, mayBeRestore } = await new SetAside(files, name).readDrop(state);
  return isRestore ?? mayBeRestore ?? false;
}

/** The files of a set that a restore on this server has replaced. */
export async function filesReplacedByRestore(files: ServerFiles, set: SetFiles): Promise<readonly string[]> {
  if (!isExpendable(set) || set.state !== "unknown") return [];
  return (await new SetAside(files, set.name).readDrop(set.state)).isRestore ? set.files : [];
}

/**
 * Groups files of a set from oldest to newest. Until the last group is deleted, the rest holds the set's newest state.
 * It makes a single pass, because a set can hold thousands of snapshots and a serving member calls this.
 */
export function oldestFirst(names: readonly string[]): string[][] {
  const [snapshots, logs] = [snapshotNames(names).reverse(), logNames(names)];
  let nextLog = 0;
  const groups = snapshots.map(({ zxid }, at) => {
    const group = at === 0 ? [] : [snapshots[at - 1]!.name];
    while ((logs[nextLog + 1]?.zxid ?? Infinity) <= zxid) group.push(logs[nextLog++]!.name);
    return group;
  });
  const grouped = new Set(groups.flat());
  return [...groups, names.filter((name) => !grouped.has(name))];
}

/** Deletes the expendable sets that are older than {@link SET_AGE_MIN_MS}, and returns the paths of their files. */
export async function purgeSets(files: ServerFiles, nowMs: number): Promise<string[]> {
  const removed: string[] = [];
  for (const set of await listSets(files)) {
    // A set without a marker may be in the making, and turn out to be doubtful.
    if (!isExpendable(set) || set.state === undefined) continue;
    if (nowMs - (await dateOf(files, set, nowMs)) >= SET_AGE_MIN_MS)
      removed.push(...(await new SetAside(files, set.name).remove(set.files)));
  }
  return removed;
}

/**
 * The time from which a set's age counts. The time in its name is not believed if it lies in the future, or before the
 * set's own txns. The first purge that finds this records the present in the name of an empty file of the set.
 */
async function dateOf(files: ServerFiles, set: SetFiles, nowMs: number): Promise<number> {
  const aside = new SetAside(files, set.name);
  const isPast = (timeMs: number): boolean => timeMs <= nowMs + CLOCK_TOLERANCE_MS;
  let writtenMs = 0;
  for (const log of logNames(set.files)) {
    const timeMs = (await firstTimeMs(files, log, aside.pathOf(log.name))) ?? 0;
    if (isPast(timeMs)) writtenMs = Math.max(writtenMs, timeMs);
  }
  const recorded = set.files.flatMap((file) => DATE_FILE.exec(file)?.[1] ?? []).map(Number);
  const believed = [set.wallMs, ...recorded].filter(
    (timeMs) => isPast(timeMs) && timeMs >= writtenMs - CLOCK_TOLERANCE_MS,
  );
  if (believed.length > 0) return Math.max(...believed);
  try {
    await (await files.disk.create(aside.pathOf(`dated.${Math.floor(nowMs)}`))).close();
  } catch (error) {
    // The rest of the purge may be what frees the space.
    if (!isOutOfSpace(error)) throw error;
  }
  return nowMs;
}
