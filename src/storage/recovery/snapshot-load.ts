import { Buffer } from "node:buffer";
import { type Disk, DiskError } from "../../base/ports.ts";
import { DisallowedError } from "../../protocol/jute-reader.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { readAt } from "../directory/file-chunks.ts";
import { pathIn, type SnapshotName, snapshotNames } from "../directory/file-names.ts";
import { NewerSnapshotError } from "../snapshot/snapshot-decoder.ts";
import type { RecoveryTarget } from "../snapshot/snapshot-port.ts";
import { readSnapshot, verifySnapshot } from "../snapshot/snapshot-reader.ts";
import { StartRejectedError } from "../start-rejected-error.ts";

/** A snapshot that was not used, and why. */
export interface SkippedSnapshot {
  readonly file: string;
  readonly zxid: Zxid;
  readonly reason: string;
  /** Whether the file appears to have been written completely, which means that it holds data we cannot read. */
  readonly wasComplete: boolean;
  /** Set if the file may be intact: the system failed to read it, or only a setting or the memory prevents its load. */
  readonly obstacle?: Error;
}

export interface LoadedSnapshot<T> {
  readonly target: T;
  readonly zxid: Zxid;
  readonly file: string;
}

export interface SnapshotSearch<T> {
  readonly loaded: LoadedSnapshot<T> | undefined;
  /** The snapshots newer than the loaded one, or all of them if none could be loaded. */
  readonly skipped: readonly SkippedSnapshot[];
}

export interface LoadOptions<T> {
  readonly disk: Disk;
  readonly directory: string;
  /** Creates an empty database for each attempt, so that a corrupt snapshot leaves no state (storage-formats 3.3). */
  readonly createTarget: () => T;
  readonly fieldBytesMax?: number | undefined;
}

/** Loads the newest snapshot whose checksums are all valid. Throws StartRejectedError if one has a newer format. */
export async function loadNewestSnapshot<T extends RecoveryTarget>(
  options: LoadOptions<T>,
): Promise<SnapshotSearch<T>> {
  const { disk, directory, createTarget, fieldBytesMax } = options;
  const skipped: SkippedSnapshot[] = [];
  for (const snapshot of snapshotNames(await disk.list(directory))) {
    const file = pathIn(directory, snapshot.name);
    const target = createTarget();
    try {
      await readSnapshot(snapshot, target, { disk, directory, fieldBytesMax });
      target.snapshotLoaded(snapshot.zxid);
      return { loaded: { target, zxid: snapshot.zxid, file }, skipped };
    } catch (error) {
      if (error instanceof NewerSnapshotError) throw newer(file, error);
      // A corrupt file can make the database throw any kind of error. In every case, try the next older snapshot.
      const reason = (error as Error).message;
      const mayBeIntact =
        error instanceof DiskError ||
        ((error instanceof DisallowedError || error instanceof RangeError) &&
          (await verifySnapshot(snapshot, { disk, directory, fieldBytesMax }).catch(() => undefined)) ===
            undefined);
      skipped.push({
        file,
        zxid: snapshot.zxid,
        reason,
        wasComplete: await looksComplete(disk, file, snapshot),
        ...(mayBeIntact ? { obstacle: error } : {}),
      });
    }
  }
  return { loaded: undefined, skipped };
}

function newer(file: string, error: NewerSnapshotError): StartRejectedError {
  return new StartRejectedError(
    "newer-format",
    `${file} was written by a newer version: ${error.message}. Start the version that wrote it; nothing was changed.`,
    { file },
  );
}

const END_OF_SNAPSHOT = Buffer.from("000000012f", "hex");
const GZIP_START = Buffer.from("1f8b", "hex");
const SNAPPY_START = Buffer.from("82534e4150505900", "hex");

/** Apache's quick test whether a snapshot was written to its end (storage-formats 3.3). */
async function looksComplete(disk: Disk, path: string, snapshot: SnapshotName): Promise<boolean> {
  try {
    const reader = await disk.openRead(path);
    try {
      if (reader.size < 10) return false;
      const isPlain = snapshot.compression === "";
      const expected = isPlain ? END_OF_SNAPSHOT : snapshot.compression === "gz" ? GZIP_START : SNAPPY_START;
      return expected.equals(
        await readAt(reader, isPlain ? reader.size - expected.length : 0, expected.length),
      );
    } finally {
      await reader.close();
    }
  } catch (error) {
    if (error instanceof DiskError) return true;
    throw error;
  }
}
