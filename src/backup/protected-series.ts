/** A copy of an ensemble can have the names of its original, and then writes to the original's branch. */

import { type Catalog, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { type Branch, mayBeSame, startOf } from "./branches.ts";
import { type Checkpoint, mismatchOf } from "./checkpoint.ts";
import { isOfEarlierSeries, numbersOf, seriesOf } from "./format/part-name.ts";

/** The latest full backup of a branch that nothing connects to the backups before it. */
export function lastGapIn(catalog: Catalog): string | null {
  return catalog.filter(isReadable).findLast(({ lastGap }) => lastGap)?.lastGap ?? null;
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
  const gap = lastGapIn(catalog);
  const unproven = [
    ...catalog.filter(({ name }) => gap !== null && isOfEarlierSeries(name, gap)),
    ...parts.filter(({ to }) => !to.servers !== !now.servers || !mayBeSame(to, now)),
    ...simultaneousParts(parts),
  ];
  const isAgeEnough = keepsByAge && !others.some((other) => mayBeSame(other, now));
  return new Set([...leftBehind, ...(isAgeEnough ? [] : unproven)].map(({ name }) => seriesOf(name)));
}
