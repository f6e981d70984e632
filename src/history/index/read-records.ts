import type { Buffer } from "node:buffer";
import type { DiskReader } from "../../base/ports.ts";
import { decodeTxn, type LoggedTxn } from "../../protocol/txn.ts";
import { ADLER_START, adlerOf } from "../../storage/checksum.ts";
import { checksumOfRange, readAt } from "../../storage/directory/file-chunks.ts";
import {
  checksumAt,
  type LogRecord,
  lengthAt,
  payloadZxid,
  RECORD_FRAME_BYTES,
  RECORD_HEAD_BYTES,
  verifiedPayloadAt,
} from "../../storage/log/log-format.ts";

/** A longer record is first verified in pieces, so that a corrupt length cannot fill the memory. */
const UNVERIFIED_BYTES_MAX = 2 * 1024 * 1024;
/** Reading this much more than was requested usually completes the last record without a second read. */
const SLACK_BYTES = 2048;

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
  const needed = RECORD_HEAD_BYTES + lengthAt(chunk, 0);
  if (needed <= chunk.length || start + needed > reader.size) return chunk;
  const mayBeRead =
    needed <= UNVERIFIED_BYTES_MAX ||
    (await checksumOfRange(reader, start + RECORD_HEAD_BYTES, start + needed, adlerOf, ADLER_START)) ===
      checksumAt(chunk, 0);
  return mayBeRead ? readAt(reader, start, needed) : chunk;
}

/** The verified records at the beginning of a chunk that was read at offset `start`. The last may lack its end byte. */
export function parseRecords(chunk: Buffer, start: number, end: number): LogRecord[] {
  const records: LogRecord[] = [];
  for (let at = 0; start + at < end;) {
    const bytes = verifiedPayloadAt(chunk, at);
    const zxid = bytes && payloadZxid(bytes);
    if (bytes === undefined || zxid === undefined) break;
    records.push({ zxid, bytes, offset: start + at, checksum: checksumAt(chunk, at) });
    at += bytes.length + RECORD_FRAME_BYTES;
  }
  return records;
}

/** Decodes a record's txn. @throws JuteError */
export function txnIn({ bytes }: Pick<LogRecord, "bytes">): LoggedTxn {
  return decodeTxn(bytes, bytes.length);
}
