import type { PointInTime } from "../history/point-in-time.ts";
import { zxidText } from "../protocol/zxid.ts";
import { type Catalog, type DamagedPart, isPartial, isReadable, type Part } from "./backup-archive.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { type Position, positionText } from "./checkpoint.ts";
import { seriesOf } from "./format/part-name.ts";

function holds({ from, to }: Part, at: PointInTime): boolean {
  return compare(from, at) <= 0 && compare(to, at) >= 0;
}

function compare({ zxid, timeMs }: Position, at: PointInTime): number {
  return "zxid" in at ? zxid - at.zxid : timeMs - at.timeMs;
}

/** The part that holds a point in time, by the headers alone. @throws BackupRejectedError */
export function partAt(at: PointInTime, catalog: Catalog, location: string): Part {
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
  throw outOfRange(at, parts, location);
}

/** The error for a point in time that no backup holds. It lists those that can be restored. */
export function outOfRange(at: PointInTime, parts: readonly Part[], location: string): BackupRejectedError {
  const wanted = "zxid" in at ? zxidText(at.zxid) : new Date(at.timeMs).toISOString();
  const problem = `No backup in ${location} holds ${wanted}. These points in time can be restored:`;
  const advice = parts.slice(-1).every(({ to }) => compare(to, at) < 0)
    ? '\nIf the data has changed since the last backup, run "menagerie backup" first. Otherwise leave out --at.'
    : "";
  return new BackupRejectedError("out-of-range", [problem, ...rangesOf(parts)].join("\n  ") + advice);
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
