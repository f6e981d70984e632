import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";

const CHUNK_BYTES = 1024 * 1024;

/** Reads a file from offset `from` to its end. The bytes of a chunk are valid until the next one is read. */
export async function* fileChunks(
  disk: Disk,
  path: string,
  from = 0,
): AsyncGenerator<{ readonly bytes: Buffer; readonly position: number }> {
  const reader = await disk.openRead(path);
  try {
    const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, reader.size));
    for (let position = from; position < reader.size; ) {
      const count = await reader.read(buffer, position);
      if (count === 0) return;
      yield { bytes: buffer.subarray(0, count), position };
      position += count;
    }
  } finally {
    await reader.close();
  }
}
