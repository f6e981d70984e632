import { Buffer } from "node:buffer";
import { crc32OfBytes } from "../../core/tree/crc32.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/**
 * The index of one segment of a log file. All numbers are little-endian.
 *
 *     head      "MHI1" | CRC-32 of the rest of the head | summary as JSON, padded with spaces | 128 * bucket row
 *     row       int offset of the bucket | int length | CRC-32 of the bucket
 *     bucket    (int key | int offset of a block, from the start of the segment) ...
 *
 * A query reads the head and one bucket for each key, and verifies just those.
 */
const MAGIC = "MHI1";
const SUMMARY_AT = 8;
const ROWS_AT = 512;
const ROW_BYTES = 12;
const ENTRY_BYTES = 8;
const BUCKETS = 128;
export const HEAD_BYTES = ROWS_AT + BUCKETS * ROW_BYTES;

/** A block is the records that begin less than this many bytes after its first one. */
export const BLOCK_BYTES = 8 * 1024;

/** Describes a segment: records with consecutive zxids that follow each other in one log file. */
export interface SegmentSummary {
  /** The offsets in the log file. */
  readonly start: number;
  readonly end: number;
  readonly first: Zxid;
  readonly last: Zxid;
  readonly firstTimeMs: number;
  /** The latest time of any record. It need not be that of the last, because clocks can be set back. */
  readonly timeMsMax: number;
  /** Where the last record begins, and the CRC-32 of its payload. They tie the index to the log. */
  readonly lastOffset: number;
  readonly lastCrc: number;
  /** The tree's digest before the first txn. It is known only if that txn does not change the tree. */
  readonly digestBefore: string | undefined;
  readonly digestAfter: string | undefined;
  /** Those of the rare keys that occur. The others need no lookup. */
  readonly rareKeys: readonly number[];
}

/** Reads a part of an index. */
export type ReadIndex = (position: number, length: number) => Promise<Buffer>;

/** The checksum that the index uses. */
export function crcOf(bytes: Uint8Array, seed = 0): number {
  return ~crc32OfBytes(~seed, bytes, 0, bytes.length);
}

function bucketOf(key: number): number {
  return (key ^ (key >>> 16)) & (BUCKETS - 1);
}

/** Collects the entries of an index. */
export class IndexWriter {
  readonly #buckets: number[][] = Array.from({ length: BUCKETS }, () => []);

  /** Indexes a block under a key. An immediate repetition is left out, which is the usual case for parent paths. */
  add(key: number, block: number): void {
    const bucket = this.#buckets[bucketOf(key)]!;
    const { length } = bucket;
    if (length === 0 || bucket[length - 2] !== key || bucket[length - 1] !== block) bucket.push(key, block);
  }

  /** Returns the bytes of the index. */
  finish(summary: SegmentSummary): Buffer {
    const bytes = Buffer.alloc(this.#buckets.reduce((sum, bucket) => sum + bucket.length * 4, HEAD_BYTES));
    let at = HEAD_BYTES;
    for (const [number, bucket] of this.#buckets.entries()) {
      const start = at;
      for (const value of bucket) at = bytes.writeInt32LE(value, at);
      const row = ROWS_AT + number * ROW_BYTES;
      bytes.writeInt32LE(start, row);
      bytes.writeInt32LE(at - start, row + 4);
      bytes.writeInt32LE(crcOf(bytes.subarray(start, at)), row + 8);
    }
    bytes.write(MAGIC);
    bytes.write(JSON.stringify(summary).padEnd(ROWS_AT - SUMMARY_AT), SUMMARY_AT);
    bytes.writeInt32LE(crcOf(bytes.subarray(SUMMARY_AT, HEAD_BYTES)), 4);
    return bytes;
  }
}

/** Reads the summary from a head. Returns undefined if the head is damaged or has another format. */
export function summaryOf(head: Buffer): SegmentSummary | undefined {
  if (head.length < HEAD_BYTES || head.toString("latin1", 0, 4) !== MAGIC) return undefined;
  if (head.readInt32LE(4) !== crcOf(head.subarray(SUMMARY_AT, HEAD_BYTES))) return undefined;
  try {
    const summary: SegmentSummary = JSON.parse(head.toString("latin1", SUMMARY_AT, ROWS_AT));
    return isPlausible(summary) ? summary : undefined;
  } catch {
    return undefined;
  }
}

/** A correct checksum does not prove that the writer was correct, and readers use these numbers as file offsets. */
function isPlausible({ start, end, first, last, lastOffset, rareKeys }: SegmentSummary): boolean {
  const areIntegers = [start, end, first, last, lastOffset, ...rareKeys].every(Number.isInteger);
  return areIntegers && start >= 0 && start <= lastOffset && lastOffset < end;
}

/** Finds the blocks that are indexed under any of the keys, in ascending order. Undefined if a bucket is damaged. */
export async function findBlocks(
  head: Buffer,
  read: ReadIndex,
  keys: readonly number[],
): Promise<number[] | undefined> {
  const blocks = new Set<number>();
  for (const key of keys) {
    const row = ROWS_AT + bucketOf(key) * ROW_BYTES;
    const bucket = await read(head.readUInt32LE(row), head.readUInt32LE(row + 4));
    if (bucket.length % ENTRY_BYTES !== 0 || crcOf(bucket) !== head.readInt32LE(row + 8)) return undefined;
    for (let at = 0; at < bucket.length; at += ENTRY_BYTES) {
      if (bucket.readInt32LE(at) === key) blocks.add(bucket.readInt32LE(at + 4));
    }
  }
  return [...blocks].sort((a, b) => a - b);
}
