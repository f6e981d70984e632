import { Buffer } from "node:buffer";
import { compress, uncompress } from "snappyjs";
import { JuteError } from "../../protocol/jute-reader.ts";
import { TruncatedSnapshotError } from "./snapshot-format.ts";

/**
 * The stream of snappy-java, as snapshots use it (storage-formats 3.2):
 *
 *     header   82 'SNAPPY' 00 | int version 1 | int compatible version 1
 *     block    int compressed length | raw Snappy block, 32 KiB at most when expanded
 */
const MAGIC = Buffer.from("82534e4150505900", "hex");
const HEADER_BYTES = MAGIC.length + 8;
/** The uncompressed size of the blocks that we and snappy-java write. */
const BLOCK_BYTES = 32 * 1024;
/** The largest uncompressed block accepted. It allows for writers with larger blocks but still bounds memory use. */
const BLOCK_BYTES_MAX = 4 * 1024 * 1024;
/** The worst-case compressed size of a block of {@link BLOCK_BYTES_MAX}. */
const COMPRESSED_BYTES_MAX = 32 + BLOCK_BYTES_MAX + Math.ceil(BLOCK_BYTES_MAX / 6);

/** Compresses slices of any size into a snappy-java stream. */
export class SnappyEncoder {
  #isStarted = false;
  #rest = Buffer.alloc(0);

  /** Adds `bytes` and returns the blocks that are now complete. The first result starts with the stream header. */
  encode(bytes: Uint8Array): Uint8Array {
    const input = Buffer.concat([this.#rest, bytes]);
    const whole = input.length - (input.length % BLOCK_BYTES);
    this.#rest = Buffer.from(input.subarray(whole));
    return this.#blocks(input.subarray(0, whole));
  }

  /** Flushes the remaining bytes as a final block. */
  finish(): Uint8Array {
    const rest = this.#rest;
    this.#rest = Buffer.alloc(0);
    return this.#blocks(rest);
  }

  #blocks(bytes: Buffer): Uint8Array {
    const parts: Uint8Array[] = [];
    if (!this.#isStarted) parts.push(header());
    this.#isStarted = true;
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const block = compress(bytes.subarray(at, at + BLOCK_BYTES));
      const length = Buffer.alloc(4);
      length.writeUInt32BE(block.length);
      parts.push(length, block);
    }
    return Buffer.concat(parts);
  }
}

/** Decompresses a snappy-java stream from chunks of any size. Throws a JuteError if it is malformed. */
export class SnappyDecoder {
  #isStarted = false;
  #rest = Buffer.alloc(0);

  /** Adds `bytes` and calls `take` with each decompressed block that is now complete. */
  decode(bytes: Uint8Array, take: (block: Uint8Array) => void): void {
    let input = Buffer.concat([this.#rest, bytes]);
    if (!this.#isStarted && input.length >= HEADER_BYTES) {
      if (!input.subarray(0, MAGIC.length).equals(MAGIC)) throw new JuteError("it is not a snappy stream");
      this.#isStarted = true;
      input = input.subarray(HEADER_BYTES);
    }
    while (this.#isStarted && input.length >= 4) {
      const length = input.readUInt32BE(0);
      if (length > COMPRESSED_BYTES_MAX) throw new JuteError(`a snappy block of ${length} bytes`);
      if (input.length < 4 + length) break;
      take(expand(input.subarray(4, 4 + length)));
      input = input.subarray(4 + length);
    }
    this.#rest = Buffer.from(input);
  }

  /** Marks the end of the input. Throws if the stream is truncated. */
  finish(): void {
    if (!this.#isStarted) throw new TruncatedSnapshotError("the snappy stream ends inside its header");
    if (this.#rest.length > 0) throw new TruncatedSnapshotError("the snappy stream ends inside a block");
  }
}

function header(): Buffer {
  const out = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(out);
  out.writeUInt32BE(1, MAGIC.length);
  out.writeUInt32BE(1, MAGIC.length + 4);
  return out;
}

function expand(block: Buffer): Uint8Array {
  if (!isWellFormed(block)) throw new JuteError("a broken snappy block");
  return uncompress(block, BLOCK_BYTES_MAX);
}

/**
 * Validates a block without decompressing it. Its elements must stay within the block, refer only to earlier output,
 * and add up to the announced length. The library checks less, and can loop forever on a corrupt length.
 */
function isWellFormed(block: Buffer): boolean {
  const announced = readVarint(block);
  if (announced === undefined || announced.value > BLOCK_BYTES_MAX) return false;
  let at = announced.end;
  let expanded = 0;
  while (at < block.length) {
    const tag = block[at++]!;
    const kind = tag & 3;
    let length = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    // The bytes after the tag hold the length of a long literal or the offset of a copy.
    const extraBytes = kind === 0 ? Math.max(0, length - 60) : kind === 3 ? 4 : kind;
    if (at + extraBytes > block.length) return false;
    const extra = extraBytes === 0 ? 0 : block.readUIntLE(at, extraBytes);
    at += extraBytes;
    if (kind === 0) {
      if (extraBytes > 0) length = extra + 1;
      if (at + length > block.length) return false;
      at += length;
    } else {
      const offset = kind === 1 ? ((tag >>> 5) << 8) + extra : extra;
      if (offset === 0 || offset > expanded) return false;
    }
    expanded += length;
    if (expanded > announced.value) return false;
  }
  return expanded === announced.value;
}

function readVarint(bytes: Buffer): { readonly value: number; readonly end: number } | undefined {
  let value = 0;
  for (let i = 0; i < 5 && i < bytes.length; i++) {
    value += (bytes[i]! & 0x7f) * 2 ** (7 * i);
    if (bytes[i]! < 0x80) return { value, end: i + 1 };
  }
  return undefined;
}
