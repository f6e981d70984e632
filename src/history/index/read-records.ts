import { Buffer } from "node:buffer";
import type { DiskReader } from "../../base/ports.ts";
import { adlerOf } from "../../storage/checksum.ts";
import {
  type LogRecord,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_FRAME_BYTES,
  RECORD_HEAD_BYTES,
} from "../../storage/log/log-format.ts";

/** The longest record that is read. It is generous, because the `jute.maxbuffer` of the writer is not known. */
export const RECORD_BYTES_MAX = 128 * 1024 * 1024;
/** Reading this much more than was requested usually completes the last record without a second read. */
const SLACK_BYTES = 2048;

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

/**
 * Reads the records that begin at offsets in `[start, end)`. It may stop early, but it returns none only if the first
 * is not intact. Unlike recovery's scanner, it can begin anywhere and does not examine the rest of the file.
 */
export async function readRecords(reader: DiskReader, start: number, end: number): Promise<LogRecord[]> {
  return parseRecords(await readChunk(reader, start, end), start, end);
}

/** Reads the bytes for {@link parseRecords}. The first record is read whole, however long it is. */
export async function readChunk(reader: DiskReader, start: number, end: number): Promise<Buffer> {
  const chunk = await readAt(reader, start, end - start + SLACK_BYTES);
  const needed = chunk.length < RECORD_HEAD_BYTES ? 0 : RECORD_HEAD_BYTES + chunk.readInt32BE(8);
  return needed > chunk.length && needed <= RECORD_BYTES_MAX ? readAt(reader, start, needed) : chunk;
}

/** The intact records at the beginning of a chunk that was read at offset `start`. */
export function parseRecords(chunk: Buffer, start: number, end: number): LogRecord[] {
  const records: LogRecord[] = [];
  for (let at = 0; start + at < end && at + RECORD_HEAD_BYTES <= chunk.length; ) {
    const length = chunk.readInt32BE(at + 8);
    const from = at + RECORD_HEAD_BYTES;
    if (length < PAYLOAD_BYTES_MIN || from + length > chunk.length) break;
    const bytes = chunk.subarray(from, from + length);
    const checksum = chunk.readUInt32BE(at + 4);
    const zxid = adlerOf(bytes) === checksum ? payloadZxid(bytes) : undefined;
    if (zxid === undefined) break;
    records.push({ zxid, bytes, offset: start + at, checksum });
    at += length + RECORD_FRAME_BYTES;
  }
  return records;
}

/** The offset at which the next record begins. */
export function endOf({ offset, bytes }: LogRecord): number {
  return offset + bytes.length + RECORD_FRAME_BYTES;
}

/** The time in a record's txn header, in milliseconds since 1970. */
export function timeOf({ bytes }: LogRecord): number {
  return bytes.readInt32BE(20) * 0x1_0000_0000 + bytes.readUInt32BE(24);
}
