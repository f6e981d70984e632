import { Buffer } from "node:buffer";
import type { Disk, DiskReader } from "../../base/ports.ts";

const CHUNK_BYTES = 1024 * 1024;
/** A small file can grow while it is read. */
const READ_BYTES_MIN = 64 * 1024;

/** Reads `length` bytes, or fewer if the file ends. */
export async function readAt(reader: DiskReader, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, reader.size - position)));
  let filled = 0;
  while (filled < bytes.length) {
    const count = await reader.read(bytes.subarray(filled), position + filled);
    if (count === 0) break;
    filled += count;
  }
  return bytes.subarray(0, filled);
}

/** Like {@link readAt}, for a file that is not open. */
export async function readPart(disk: Disk, path: string, position: number, length: number): Promise<Buffer> {
  const reader = await disk.openRead(path);
  return readAt(reader, position, length).finally(() => reader.close());
}

/** Continues a checksum with a range of a file, or with the part that exists. It needs memory for only one chunk. */
export async function checksumOfRange(
  reader: DiskReader,
  start: number,
  end: number,
  update: (bytes: Uint8Array, checksum: number) => number,
  seed: number,
): Promise<number> {
  const piece = Buffer.allocUnsafe(Math.max(0, Math.min(CHUNK_BYTES, end - start)));
  let checksum = seed;
  for (let at = start; at < end;) {
    const count = await reader.read(piece.subarray(0, end - at), at);
    if (count === 0) break;
    checksum = update(piece.subarray(0, count), checksum);
    at += count;
  }
  return checksum;
}

/** Reads a file from offset `from` to its end. The bytes of a chunk are valid until the next one is read. */
export async function* fileChunks(
  disk: Disk,
  path: string,
  from = 0,
): AsyncGenerator<{ readonly bytes: Buffer; readonly position: number }> {
  const reader = await disk.openRead(path);
  try {
    const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, reader.size));
    for (let position = from; position < reader.size;) {
      const count = await reader.read(buffer, position);
      if (count === 0) return;
      yield { bytes: buffer.subarray(0, count), position };
      position += count;
    }
  } finally {
    await reader.close();
  }
}

/** Yields a file in chunks, reading the next chunk while the caller processes the current one. */
export async function* readAhead(
  disk: Disk,
  path: string,
  chunkBytes: number = CHUNK_BYTES,
): AsyncGenerator<Buffer, void, void> {
  const reader = await disk.openRead(path);
  let current = Buffer.allocUnsafe(Math.min(chunkBytes, Math.max(reader.size, READ_BYTES_MIN)));
  let next = Buffer.allocUnsafe(current.length);
  let position = 0;
  let pending = reader.read(current, position);
  try {
    for (let count = await pending; count > 0; count = await pending) {
      position += count;
      const full = current.subarray(0, count);
      [current, next] = [next, current];
      pending = reader.read(current, position);
      // The loop reports a failure. While the caller waits for something else, it must not count as unhandled.
      pending.catch(() => undefined);
      yield full;
    }
  } finally {
    await pending.catch(() => undefined);
    await reader.close();
  }
}
