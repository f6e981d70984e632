import { dirname } from "node:path";
import type { Disk, DiskError, DiskFile, DiskReader } from "../../base/ports.ts";
import { pathIn } from "../../storage/directory/file-names.ts";
import { isMissing, unlessMissing } from "../../storage/disk-errors.ts";
import type { Chunks } from "../format/byte-stream.ts";

/** A backup holds all data, whatever its ACLs say, so only its owner may read it. */
export const BACKUP_MODE = 0o600;

const READ_BYTES = 256 * 1024;
/** One large fsync at the end would stall a txn log on the same device. */
const SYNC_BYTES = 16 * 1024 * 1024;

/** Yields the bytes from `start` up to `end`, or up to the end of the file if that comes first. */
export async function* readRange(reader: DiskReader, start: number, end: number): Chunks {
  const last = Math.min(end, reader.size);
  for (let position = start; position < last;) {
    const chunk = new Uint8Array(Math.min(READ_BYTES, last - position));
    const count = await reader.read(chunk, position);
    if (count === 0) return;
    position += count;
    yield chunk.subarray(0, count);
  }
}

/** Writes a stream to an empty file. The caller has to sync its end. */
export async function writeChunks(file: DiskFile, chunks: Chunks): Promise<void> {
  let position = 0;
  let synced = 0;
  for await (const chunk of chunks) {
    await file.write(chunk, position);
    position += chunk.length;
    if (position - synced < SYNC_BYTES) continue;
    await file.sync();
    synced = position;
  }
}

/** The names in a directory. One that does not exist has none. */
export async function namesIn(disk: Disk, directory: string): Promise<string[]> {
  return (await disk.list(directory).catch(unlessMissing)) ?? [];
}

/** Creates a directory and its missing parents so that they survive a power failure. */
export async function makeDurableDirectory(disk: Disk, directory: string): Promise<void> {
  const parent = dirname(directory);
  if (parent === directory || (await disk.size(directory)) !== undefined) return;
  await makeDurableDirectory(disk, parent);
  await disk.makeDirectory(directory);
  await disk.syncDirectory(parent);
}

/** Whether a write has failed because another run took its unfinished file for a leftover. */
export function isDraftRemoved(error: unknown): boolean {
  return isMissing(error) && (error as DiskError).operation === "rename";
}

/** Removes the files of interrupted backups. A failure only wastes space, so it is ignored. */
export async function removeLeftovers(
  disk: Disk,
  directory: string,
  isLeftover: (name: string) => boolean,
): Promise<void> {
  for (const name of (await disk.list(directory)).filter(isLeftover)) {
    await disk.remove(pathIn(directory, name)).catch(() => undefined);
  }
}
