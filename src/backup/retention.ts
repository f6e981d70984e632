import { type BackupArchive, type Catalog, isDamage, isReadable, type Part } from "./backup-archive.ts";
import { seriesOf } from "./format/part-name.ts";

/** Bounds the space that young series take, as a multiple of the number to keep. */
const YOUNG_FACTOR_MAX = 2;

/** Which series stay. */
export interface Retention {
  readonly keepCount: number;
  /**
   * A series that began after this time stays beyond `keepCount`. A restore or a purge forces an early full backup,
   * which would otherwise push out the series that an operator is just restoring from.
   */
  readonly youngAfterMs: number;
}

/**
 * Removes the old series of a catalog, and returns the names of the removed parts. A series whose full backup is
 * damaged restores nothing, so it does not count as one of those to keep.
 */
export async function prune(
  archive: BackupArchive,
  catalog: Catalog,
  { keepCount, youngAfterMs }: Retention,
  warn: (text: string) => void,
): Promise<string[]> {
  const fulls = catalog
    .filter(isReadable)
    .filter(({ parent }) => parent === null)
    .reverse();
  const youngCount = fulls.filter(({ to }) => to.timeMs > youngAfterMs).length;
  let wanted = Math.max(keepCount, Math.min(youngCount, YOUNG_FACTOR_MAX * keepCount));
  // The newest parts go first, so that whatever an interruption leaves can still be restored.
  const names = catalog
    .map(({ name }) => name)
    .sort()
    .reverse();
  const olderThan = (full: Part | undefined) =>
    full === undefined ? [] : names.filter((name) => seriesOf(name) < seriesOf(full.name));
  for (const [index, full] of fulls.entries()) {
    if (index === wanted || olderThan(fulls[wanted - 1]).length === 0) break;
    const damage = await damageOf(archive, full);
    if (damage === undefined) continue;
    warn(`An older series is kept, because ${damage}`);
    wanted++;
  }
  const removed = olderThan(fulls[wanted - 1]);
  if (removed.length > 0) await archive.store.remove(removed);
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
