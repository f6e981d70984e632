/** A copy of an ensemble can have the names of its original, and then writes to the original's branch. */

import { type Catalog, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { type Branch, isStandalone, mayBeSame, startOf } from "./branches.ts";
import { type Checkpoint, mismatchOf } from "./checkpoint.ts";
import { isOfEarlierSeries, numbersOf, seriesOf } from "./format/part-name.ts";

/** An original that still runs begins a branch of its own within this time after its copy's first backup. */
const PROTECTION_MS = 31 * 24 * 3_600_000;

/** The latest full backup of a branch that nothing connects to the backups before it. */
export function lastGapIn(catalog: Catalog): string | null {
  return catalog.filter(isReadable).findLast(({ lastGap }) => lastGap)?.lastGap ?? null;
}

/** The latest gap up to this part after which the source may be a copy. */
export function lastDivergenceOf({ lastGap = null, lastDivergence = lastGap }: Part): string | null {
  return lastDivergence;
}

/** What a new part repeats about the last gap. The full backup after it may be pruned long before the series before it. */
export function gapRecordOf(catalog: Catalog): Pick<Part, "lastGap" | "lastGapMs" | "lastDivergence"> {
  const lastGap = lastGapIn(catalog);
  const first = catalog.filter(isReadable).find((part) => lastGap !== null && part.lastGap === lastGap);
  const lastDivergence = catalog.filter(isReadable).map(lastDivergenceOf).findLast(Boolean) ?? null;
  return { lastGap, ...(first && { lastGapMs: gapMsOf(first), lastDivergence }) };
}

/** Releases up to 0.6.0 recorded no time, so the gap counts from the first of their parts that is left. */
function gapMsOf({ lastGapMs, to }: Part): number {
  return lastGapMs ?? to.timeMs;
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

/**
 * The series of the source's branch that another ensemble may have written, and that the source must not delete.
 * A restart can look like a copy, so that protection ends after a month, unless the location has another branch.
 *
 * @param keepsByAge whether the retention outlasts the time between two backups. An original that still runs then begins
 *   a branch before its last backup expires, so nothing needs protection unless such a branch exists.
 */
export function protectedSeries(
  catalog: Catalog,
  others: readonly Branch[],
  now: Checkpoint,
  keepsByAge: boolean,
): Set<string> {
  const parts = catalog.filter(isReadable).filter((part) => !isPartial(part));
  const leftBehind = parts.filter(({ name, to }) =>
    others.some((other) => mayBeSame(to, other) && isOfEarlierSeries(name, startOf(other.parts)!)),
  );
  // The period begins with the first backup of the possible copy, because an idle original's can be of any age.
  const isSettled = (sinceMs: number): boolean =>
    others.length === 0 && now.timeMs - sinceMs >= PROTECTION_MS;
  const settled = parts.filter(({ to }) => isSettled(to.timeMs));
  const gap = lastGapIn(catalog);
  const settledGap = lastGapIn(parts.filter((part) => isSettled(gapMsOf(part))));
  const isBefore = (name: string, other: string | null): boolean =>
    other !== null && isOfEarlierSeries(name, other);
  // A standalone server gets another name in each new container.
  const wasRenamed = ({ name, to }: Part): boolean =>
    isStandalone(to) &&
    isStandalone(now) &&
    isSettled(to.timeMs) &&
    settled.some((later) => isOfEarlierSeries(name, later.name) && !mayBeSame(to, later.to));
  const unproven = [
    ...catalog.filter(({ name }) => isBefore(name, gap) && !isBefore(name, settledGap)),
    ...parts.filter(
      (part) => !part.to.servers !== !now.servers || (!mayBeSame(part.to, now) && !wasRenamed(part)),
    ),
    ...simultaneousParts(parts),
  ];
  const isAgeEnough = keepsByAge && !others.some((other) => mayBeSame(other, now));
  return new Set([...leftBehind, ...(isAgeEnough ? [] : unproven)].map(({ name }) => seriesOf(name)));
}
