/** A copy can look like its original, so a branch may have passed from one to the other. */

import { epochOf } from "../protocol/zxid.ts";
import { type Catalog, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { type Branch, isRival, mayBeSame, RIVALRY_MS, SUCCESSION_MS, startOf } from "./branches.ts";
import { type Checkpoint, mismatchOf } from "./checkpoint.ts";
import { isOfEarlierSeries, numbersOf, seriesOf } from "./format/part-name.ts";

/** Clones share their schedule, so the backups that separate them come a whole day after simultaneous ones. */
const SIMULTANEOUS_KEEP_MS = 2 * SUCCESSION_MS;

/** Two adjacent parts of a branch, of which the second does not simply continue the first. */
export interface Discontinuity {
  readonly before: Part;
  readonly after: Part;
  /** A restored data directory jumps to a later epoch without a log. A purge with an election looks the same. */
  readonly cause: "restore" | "names" | "purge";
}

/** The places where another ensemble may have begun to write a branch, oldest first. */
export function takeoversIn(catalog: Catalog): Discontinuity[] {
  return discontinuitiesIn(catalog).filter(({ cause }) => cause !== "purge");
}

/** The parts with different data whose writers ran at the same time, and so could not compare their histories. */
export function simultaneousParts(catalog: Catalog): Part[] {
  const byNumbers = new Map<string, Part[]>();
  for (const part of catalog.filter(isReadable))
    byNumbers.set(numbersOf(part.name), [...(byNumbers.get(numbersOf(part.name)) ?? []), part]);
  return [...byNumbers.values()]
    .filter((parts) => parts.some(({ to }) => mismatchOf(to, parts[0]!.to) !== undefined))
    .flat();
}

function discontinuitiesIn(catalog: Catalog): Discontinuity[] {
  const parts = catalog
    .filter(isReadable)
    .filter((part) => !isPartial(part))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return parts.slice(1).flatMap((after, at) => {
    const before = parts[at]!;
    const cause = causeBetween(before, after);
    return cause === undefined ? [] : { before, after, cause };
  });
}

function causeBetween(
  { name, to: end }: Part,
  { parent, to, lastTakeover }: Part,
): Discontinuity["cause"] | undefined {
  if (lastTakeover && name < lastTakeover) return "restore";
  // A full backup that is lost or unreadable may have recorded a takeover.
  if (parent !== null && seriesOf(parent) !== seriesOf(name)) return "restore";
  const hasGap = parent === null && to.zxid > end.zxid;
  // Pruning leaves gaps too, so the epochs decide only where the writer has recorded nothing.
  if (hasGap && lastTakeover === undefined && mayBeRestored(end, to)) return "restore";
  if (!end.servers !== !to.servers || !mayBeSame(end, to)) return "names";
  return hasGap ? "purge" : undefined;
}

/** Whether a restore can explain a gap between two checkpoints. */
export function mayBeRestored(end: Checkpoint, { zxid, restoreId }: Checkpoint): boolean {
  return epochOf(zxid) > epochOf(end.zxid) || (restoreId !== undefined && restoreId !== end.restoreId);
}

/**
 * Whether an original that still runs may have yet to take its next backup. A copy inherits the server's schedule, but a
 * command cannot know how often it is run.
 * @param periodMs the time between two scheduled full backups, or 0 if it is unknown
 */
export function isRecent({ after }: Discontinuity, nowMs: number, periodMs = 0): boolean {
  return nowMs - after.to.timeMs < (periodMs || RIVALRY_MS);
}

/**
 * The series of a branch that may be another ensemble's: those before a recent takeover, and those whose servers have
 * since begun another branch. Only the first takeover after a series counts, or daily ones would end all pruning.
 * While a rival runs, it may have written any series that no log connects to the source's data.
 */
export function contestedSeries(
  catalog: Catalog,
  others: readonly Branch[],
  now: Checkpoint,
  periodMs: number,
): Set<string> {
  const discontinuities = discontinuitiesIn(catalog);
  const hasRival = others.some((other) => isRival(other, now));
  const simultaneous = simultaneousParts(catalog).filter(
    ({ to }) => now.timeMs - to.timeMs < SIMULTANEOUS_KEEP_MS,
  );
  const fulls = catalog.filter(isReadable).filter((part) => part.parent === null && !isPartial(part));
  const isContested = ({ name, parent, to }: Part): boolean => {
    const later = discontinuities.filter(({ before }) => !isOfEarlierSeries(before.name, name));
    const takeovers = later.filter(({ cause }) => cause !== "purge");
    // A series without its full backup replaces nothing, so the takeover that ends it counts too.
    const successor = parent === null && fulls.find((full) => isOfEarlierSeries(name, full.name));
    const takeover = takeovers.find(({ after }) => after === successor) ?? takeovers[0];
    return (
      (hasRival && later.length > 0) ||
      (takeover !== undefined && isRecent(takeover, now.timeMs, periodMs)) ||
      others.some((other) => isOfEarlierSeries(name, startOf(other.parts)!) && mayBeSame(to, other))
    );
  };
  const contested = new Set(
    catalog
      .filter(isReadable)
      .filter(isContested)
      .concat(simultaneous)
      .map(({ name }) => seriesOf(name)),
  );
  // Without the part that records it, a takeover would always look as recent as the oldest series after it.
  const recording = discontinuities.filter(
    ({ before, cause }) => cause !== "purge" && contested.has(seriesOf(before.name)),
  );
  return new Set([...contested, ...recording.map(({ after }) => seriesOf(after.name))]);
}
