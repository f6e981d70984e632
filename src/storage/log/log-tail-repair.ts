import { Buffer } from "node:buffer";
import type { Disk, DiskFile } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { readPart } from "../directory/file-chunks.ts";
import { pathIn } from "../directory/file-names.ts";
import { unlessMissing } from "../disk-errors.ts";
import { TORN_BYTES_MAX } from "./log-damage.ts";
import { END_OF_RECORD } from "./log-format.ts";

/** The repairs that the end of the log needs before anything is appended. */
export interface TailRepairs {
  /** The files with a torn write, and the offsets at which to truncate them. */
  readonly torn: readonly { readonly name: string; readonly offset: number }[];
  /** The files whose last record lacks only its end byte, and the offsets at which to write it. */
  readonly unterminated: readonly { readonly name: string; readonly offset: number }[];
  /** The names of files that hold no records and are to be deleted. */
  readonly empty: readonly string[];
}

/** The end of the log after recovery. */
export interface LogTail extends TailRepairs {
  /** Zxid of the last readable record, or of the snapshot when that is newer; -1 when there is neither. */
  readonly lastZxid: Zxid;
}

/**
 * Durably repairs the end of the log before anything is appended. This ensures that the next reader sees exactly the
 * records that we recovered, even if it is Apache, which stops or fails at such defects.
 */
export async function clearLogTail(disk: Disk, directory: string, tail: TailRepairs): Promise<void> {
  for (const { name, offset } of tail.unterminated) {
    await change(disk, pathIn(directory, name), (file) => file.write(Buffer.of(END_OF_RECORD), offset));
  }
  for (const { name, offset } of tail.torn) {
    await change(disk, pathIn(directory, name), (file) => file.truncate(offset));
  }
  for (const name of tail.empty) await disk.remove(pathIn(directory, name)).catch(unlessMissing);
  if (tail.empty.length > 0) await disk.syncDirectory(directory);
}

/**
 * Makes the recovered end of the log durable, up to `offset` in the file `name`.
 *
 * Readable data is not necessarily on disk. A process that was killed or ran out of space can leave its last write in
 * the page cache, and after a failed fsync those pages are even marked clean. A server that trusted such records would
 * vote with them and acknowledge them, and then lose them in a power failure. So the range that the last write could
 * have covered is written again and flushed, along with the file's directory entry.
 */
export async function settleLog(
  disk: Disk,
  directory: string,
  { name, offset }: { readonly name: string; readonly offset: number },
): Promise<void> {
  const path = pathIn(directory, name);
  const start = Math.max(0, offset - TORN_BYTES_MAX);
  const bytes = await readPart(disk, path, start, offset - start);
  await Promise.all([change(disk, path, (file) => file.write(bytes, start)), disk.syncDirectory(directory)]);
}

/** Changes an existing file durably. */
async function change(disk: Disk, path: string, run: (file: DiskFile) => Promise<void>): Promise<void> {
  const file = await disk.openWrite(path);
  try {
    await run(file);
    await file.sync();
  } finally {
    await file.close();
  }
}
