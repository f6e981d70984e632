import { Buffer } from "node:buffer";
import { promisify } from "node:util";
import { constants, crc32, createGunzip, deflateRaw } from "node:zlib";
import { JuteError } from "../../protocol/jute-reader.ts";
import { TruncatedSnapshotError } from "./snapshot-format.ts";

/** Header of a gzip member: magic, deflate, no flags, no time, no extra flags, unknown system. */
const HEADER = Buffer.from("1f8b08000000000000ff", "hex");
/** An empty final block. It terminates the deflate stream, because the slices' own blocks are never final. */
const LAST_BLOCK = Buffer.from("0300", "hex");
/** The size of the chunks that decompression yields. */
const CHUNK_BYTES = 256 * 1024;

const deflate = promisify(deflateRaw);

/**
 * Compresses a snapshot slice by slice into one gzip member. Each slice is deflated separately in the thread pool and
 * flushed to a byte boundary. This keeps the event loop free, and no output has to wait for later slices.
 */
export class GzipEncoder {
  #isStarted = false;
  #crc = 0;
  #bytes = 0;

  async encode(bytes: Uint8Array): Promise<Uint8Array> {
    this.#crc = crc32(bytes, this.#crc);
    this.#bytes += bytes.length;
    const blocks = await deflate(bytes, { finishFlush: constants.Z_SYNC_FLUSH });
    const isFirst = !this.#isStarted;
    this.#isStarted = true;
    return isFirst ? Buffer.concat([HEADER, blocks]) : blocks;
  }

  finish(): Uint8Array {
    const trailer = Buffer.alloc(8);
    trailer.writeUInt32LE(this.#crc, 0);
    trailer.writeUInt32LE(this.#bytes % 0x1_0000_0000, 4);
    return Buffer.concat(this.#isStarted ? [LAST_BLOCK, trailer] : [HEADER, LAST_BLOCK, trailer]);
  }
}

/** Decompresses a gzip stream in chunks of bounded size. Throws a JuteError if it is corrupt. */
export async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const stream = createGunzip({ chunkSize: CHUNK_BYTES });
  let failure: unknown;
  const feeding = feed(stream, chunks).catch((error: unknown) => {
    failure = error;
    stream.destroy(error as Error);
  });
  try {
    for await (const chunk of stream) yield chunk as Buffer;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const Damage = code === "Z_BUF_ERROR" ? TruncatedSnapshotError : JuteError;
    throw failure ?? new Damage(`a broken gzip stream: ${message}`);
  } finally {
    stream.destroy();
    await feeding;
  }
}

async function feed(
  stream: ReturnType<typeof createGunzip>,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  for await (const chunk of chunks) {
    if (stream.destroyed) return;
    // Copy the chunk, because the stream holds on to it while the producer reuses its buffer.
    if (!stream.write(Buffer.from(chunk))) await drained(stream);
  }
  stream.end();
}

/** Resolves when the stream has drained or closed. */
function drained(stream: ReturnType<typeof createGunzip>): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off("drain", done);
      stream.off("close", done);
      resolve();
    };
    stream.on("drain", done);
    stream.on("close", done);
  });
}
