/** A copy can look like its original, so a branch may have passed from one to the other. */

import { epochOf } from "../protocol/zxid.ts";
import { type Catalog, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { type Branch, mayBeSame, SUCCESSION_MS } from "./branches.ts";
import { isOfEarlierSeries, seriesOf } from "./format/part-name.ts";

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

function causeBetween({ to: end }: Part, { parent, to }: Part): Discontinuity["cause"] | undefined {
  const hasGap = parent === null && to.zxid > end.zxid;
  if (hasGap && epochOf(to.zxid) > epochOf(end.zxid)) return "restore";
  if (!end.servers !== !to.servers || !mayBeSame(end, to)) return "names";
  return hasGap ? "purge" : undefined;
}

/** Whether an original that still runs may have yet to take its next backup. A copy inherits its schedule. */
export function isRecent({ after }: Discontinuity, nowMs: number, fullIntervalMs = 0): boolean {
  return nowMs - after.to.timeMs < Math.min(SUCCESSION_MS, fullIntervalMs || Infinity);
}

/**
 * The series of a branch that may be another ensemble's: those before a recent takeover, and those whose servers have
 * since begun another branch. Only the first discontinuity after a series counts, or daily ones would end all pruning.
 */
export function contestedSeries(
  catalog: Catalog,
  others: readonly Branch[],
  nowMs: number,
  fullIntervalMs: number,
): Set<string> {
  const discontinuities = discontinuitiesIn(catalog);
  const isContested = ({ name, to }: Part): boolean => {
    const next = discontinuities.find(({ before }) => !isOfEarlierSeries(before.name, name));
    return (
      (next !== undefined && next.cause !== "purge" && isRecent(next, nowMs, fullIntervalMs)) ||
      others.some((other) => isOfEarlierSeries(name, other.parts[0]!.name) && mayBeSame(to, other))
    );
  };
  return new Set(
    catalog
      .filter(isReadable)
      .filter(isContested)
      .map(({ name }) => seriesOf(name)),
  );
}
