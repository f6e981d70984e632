import type { Disk } from "../../base/ports.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { pathIn, TEMPORARY_SUFFIX } from "../../storage/directory/file-names.ts";
import { isMissing, unlessMissing } from "../../storage/disk-errors.ts";
import { damaged } from "../backup-rejected-error.ts";
import { isPartName, numbersOf } from "../format/part-name.ts";
import {
  BACKUP_MODE,
  isDraftRemoved,
  makeDurableDirectory,
  namesIn,
  readRange,
  removeLeftovers,
  writeChunks,
} from "./disk-streams.ts";
import type { BackupStore } from "./store.ts";

/** Keeps each part as a file in a directory. */
export function directoryStore(disk: Disk, directory: string): BackupStore {
  const where = (name: string) => pathIn(directory, name);
  const removed = (name: string) => damaged("missing", where(name), "another process has removed it");
  const names = async () => (await namesIn(disk, directory)).filter(isPartName);
  return {
    location: directory,
    where,
    names,
    async list() {
      const measure = async (name: string) => ({ name, bytes: (await disk.size(where(name))) ?? 0 });
      return Promise.all((await names()).map(measure));
    },
    async *read(name, bytesMax = Number.POSITIVE_INFINITY) {
      const reader = await disk.openRead(where(name)).catch((error) => {
        throw isMissing(error) ? removed(name) : error;
      });
      try {
        yield* readRange(reader, 0, bytesMax);
      } finally {
        await reader.close();
      }
    },
    async write(name, chunks) {
      await makeDurableDirectory(disk, directory);
      await writeAtomically(disk, directory, name, (file) => writeChunks(file, chunks), BACKUP_MODE).catch(
        (error) => {
          throw isDraftRemoved(error) ? removed(name) : error;
        },
      );
      // Another process may still be writing a file with the same numbers, or with later ones.
      await removeLeftovers(
        disk,
        directory,
        (other) => isUnfinished(other) && numbersOf(other) < numbersOf(name),
      );
    },
    async remove(names) {
      for (const name of names) await disk.remove(where(name)).catch(unlessMissing);
      await disk.syncDirectory(directory);
    },
  };
}

function isUnfinished(name: string): boolean {
  return name.endsWith(TEMPORARY_SUFFIX) && isPartName(name.slice(0, -TEMPORARY_SUFFIX.length));
}
