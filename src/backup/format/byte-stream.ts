import { Buffer } from "node:buffer";
import type { WorkingMemory } from "../../base/working-memory.ts";

/** A stream of bytes. Its producer never changes a chunk that it has handed out. */
export type Chunks = AsyncIterable<Uint8Array>;

const CHUNK_BYTES_MAX = 2 * 1024 * 1024;

/**
 * Yields a copy of `bytes` in chunks of limited size. A raised `jute.maxbuffer` allows huge znodes and txns. A leader
 * that copied and encrypted one in a single turn of its event loop could be silent for so long that it is replaced.
 */
export function* copyInChunks(bytes: Uint8Array): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES_MAX)
    yield Buffer.from(bytes.subarray(at, at + CHUNK_BYTES_MAX));
}

/** Reads a stream in pieces of the sizes that the caller requests. */
export class ByteStream {
  /** The number of bytes that have been taken. */
  position = 0;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(chunks: Chunks) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns the next `length` bytes, or fewer if the stream ends first. */
  async take(length: number): Promise<Buffer> {
    if (this.#rest.length < length) await this.#fill(length);
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    this.position += taken.length;
    return taken;
  }

  /** Releases the file or connection behind the stream. */
  async close(): Promise<void> {
    await this.#chunks.return?.();
  }

  async #fill(length: number): Promise<void> {
    const gathered: Uint8Array[] = [this.#rest];
    for (let count = this.#rest.length; count < length;) {
      const next = await this.#chunks.next();
      if (next.done) break;
      gathered.push(next.value);
      count += next.value.length;
    }
    this.#rest = Buffer.concat(gathered);
  }
}

/** Yields the same bytes in pieces of `length` bytes. Only the last can be shorter, and none is empty. */
export async function* inPieces(chunks: Chunks, length: number): AsyncGenerator<Buffer> {
  const stream = new ByteStream(chunks);
  try {
    for (let piece = await stream.take(length); piece.length > 0; piece = await stream.take(length))
      yield piece;
  } finally {
    await stream.close();
  }
}

/** Passes a stream on, and tells `memory` how much has passed. */
export async function* streamedThrough(memory: WorkingMemory | undefined, chunks: Chunks): Chunks {
  for await (const chunk of chunks) {
    memory?.streamed(chunk.length);
    yield chunk;
  }
}

/** The four bytes of a big-endian integer. */
export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
