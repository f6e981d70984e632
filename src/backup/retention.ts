import { shellWords } from "../base/shell-words.ts";
import { believedTimes } from "../storage/believed-times.ts";
import {
  type BackupArchive,
  type Catalog,
  isDamage,
  isPartial,
  isReadable,
  type Part,
} from "./backup-archive.ts";
import { type BackupRejectedError, isRejection } from "./backup-rejected-error.ts";
import { isOfEarlierSeries, seriesOf } from "./format/part-name.ts";

/** Which series stay. */
export interface Retention {
  readonly keepCount: number;
  /** The usual length of a series, or 0 if only the count matters. */
  readonly fullIntervalMs: number;
  readonly nowMs: number;
  /** The series that another ensemble may need. */
  readonly protectedSeries: ReadonlySet<string>;
}

/**
 * Removes the old series of a catalog, and returns the names of the removed parts.
 *
 * A restore or a purge forces early full backups, which must not shorten the period that `keepCount` series of the usual
 * length cover. So a series is removed only if it is that old, `keepCount` later ones stay, and one of them began at
 * least `keepCount - 1` intervals ago. A full backup does not count if it is partial or cannot be read, or has only
 * replaced a long series.
 */
export async function prune(
  archive: BackupArchive,
  catalog: Catalog,
  { keepCount, fullIntervalMs, nowMs, protectedSeries }: Retention,
  warn: (text: string) => void,
): Promise<string[]> {
  const allFulls = catalog.filter(isReadable).filter(({ parent }) => parent === null);
  const timesMs = believedTimes(
    allFulls.map(({ to }) => to.timeMs),
    nowMs,
  );
  const hasAge = (full: Part, intervals: number) =>
    fullIntervalMs === 0 ||
    Math.max(0, nowMs - timesMs[allFulls.indexOf(full)]!) >= intervals * fullIntervalMs;
  const young = new Set(
    allFulls.filter((full) => !hasAge(full, keepCount)).map(({ name }) => seriesOf(name)),
  );
  const expired = catalog.map(({ name }) => name).filter((name) => !young.has(seriesOf(name)));
  const replacedBy = (full: Part) => expired.filter((name) => isOfEarlierSeries(name, full.name));
  const isCounted = (full: Part): boolean => !isPartial(full) && full.regularMs === undefined;
  const checked = new Set<Part>();
  for (let fulls = allFulls.filter(isCounted).reverse(); ;) {
    const oldestKept = fulls.slice(keepCount - 1).find((full) => hasAge(full, keepCount - 1));
    if (oldestKept === undefined) return [];
    const replaced = replacedBy(oldestKept);
    const removable = replaced.filter((name) => !protectedSeries.has(seriesOf(name)));
    const next = [...fulls.slice(0, keepCount), oldestKept].find((full) => !checked.has(full));
    if (next === undefined || removable.length === 0) {
      const kept = [...new Set(replaced.map(seriesOf))].filter((series) => protectedSeries.has(series));
      // The command keeps by count alone, so its count must include the series that a schedule keeps by age.
      const count = fulls.filter(({ name }) => !replaced.includes(name)).length;
      if (kept.length > 0)
        warn(
          `Older series are kept, because another ensemble may have written them: ${kept.join(", ")}. ` +
            `If none needs them, delete them with your usual flags and: menagerie backup ${shellWords(archive.store.location)} --keep ${count} --force-prune`,
        );
      return removeSeries(archive, removable, warn);
    }
    checked.add(next);
    const damage = await damageOf(archive, next);
    if (damage === undefined) continue;
    warn(`An older series is kept, because ${damage}`);
    fulls = fulls.filter((full) => full !== next);
  }
}

/** A store may protect young objects, so a denial spares only its own series, and the next backup tries again. */
async function removeSeries(
  { store }: BackupArchive,
  names: readonly string[],
  warn: (text: string) => void,
): Promise<string[]> {
  // The newest parts go first, so that whatever an interruption leaves can still be restored.
  const ordered = names.toSorted().reverse();
  let denial: BackupRejectedError | undefined;
  for (const series of new Set(ordered.map(seriesOf))) {
    try {
      await store.remove(ordered.filter((name) => seriesOf(name) === series));
    } catch (error) {
      if (!isRejection(error, "denied")) throw error;
      denial = error;
    }
  }
  if (denial === undefined) return ordered;
  const stored = new Set(await store.names());
  const removed = ordered.filter((name) => !stored.has(name));
  warn(`Old backups that could not be removed yet: ${ordered.length - removed.length}. ${denial.message}`);
  return removed;
}

async function damageOf(archive: BackupArchive, part: Part): Promise<string | undefined> {
  try {
    for await (const _piece of archive.read(part, "Checking the backups that stay"));
    return undefined;
  } catch (error) {
    if (isDamage(error)) return error.message;
    throw error;
  }
}
