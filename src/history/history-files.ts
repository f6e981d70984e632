import { type Disk, DiskError, type DiskReader } from "../base/ports.ts";
import type { MemoryClaim } from "../base/working-memory.ts";
import type { VersionDirectories } from "../storage/directory/data-directory.ts";
import { pathIn } from "../storage/directory/file-names.ts";
import { isMissing } from "../storage/disk-errors.ts";
import { HistoryUnavailableError } from "./history-errors.ts";

/** The files from which history is read. */
export interface HistoryFiles {
  readonly disk: Disk;
  readonly directory: VersionDirectories;
  /** Where the index is. The default is {@link historyDirectory}. */
  readonly indexDir?: string | undefined;
  /** Whether missing parts of the index are saved. By default nothing is ever written. */
  readonly savesIndex?: boolean;
  /** The most memory for one copy of a subtree. By default there is no limit. */
  readonly copyBytesMax?: number;
  /** Is told how much memory the copies take. It may throw. */
  readonly claim?: Pick<MemoryClaim, "grow">;
  /** Called for each piece of a log or snapshot that is replayed. It throws to end a query that nobody waits for. */
  readonly checkWanted?: (() => void) | undefined;
  /** Called with the reason why a part of the index could not be saved. Results stay correct without it. */
  readonly onSaveFailed?: (error: DiskError) => void;
  /** Called with the size of each piece of a log that was read to build its index. */
  readonly onScanned?: (bytes: number) => void;
  /** Called with the number of log files that have been scanned. */
  readonly onProgress?: (done: number, total: number) => void;
}

/** The directory of the index. Apache ZooKeeper ignores it, because it looks only for `log.*` and `snapshot.*`. */
export function historyDirectory(logDir: string): string {
  return pathIn(logDir, "history");
}

/** Lists a directory that need not exist. */
export function listOrEmpty(disk: Disk, directory: string): Promise<string[]> {
  return disk.list(directory).catch((error) => {
    if (error instanceof DiskError) return [];
    throw error;
  });
}

/** Opens a log file that was listed a moment ago. @throws HistoryUnavailableError if it has been purged since */
export function openLog(disk: Disk, path: string): Promise<DiskReader> {
  return disk.openRead(path).catch((error) => {
    if (!isMissing(error)) throw error;
    throw new HistoryUnavailableError(`${path} was removed while it was being read. Retry the query`);
  });
}
