import type { Buffer } from "node:buffer";
import { isExactZxid, type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { adlerOfRange } from "../checksum.ts";

/**
 * The log file format (storage-formats 2). A file is a header, then records, then zeros up to its preallocated size.
 *
 *     header   int magic "ZKLG" | int version 2 | long dbid 0
 *     record   long Adler-32 of the payload | int length | payload | byte 'B'
 *     payload  TxnHeader | body | optional TxnDigest
 *
 * A TxnHeader has 32 bytes: long clientId, int cxid, long zxid, long time, int type.
 */
export const LOG_HEADER_BYTES = 16;
export const LOG_MAGIC = 0x5a4b4c47;
export const LOG_VERSION = 2;

/** The size of the checksum and length that precede a payload. */
export const RECORD_HEAD_BYTES = 12;
/** The framing overhead of a record: its head and its end byte. */
export const RECORD_FRAME_BYTES = RECORD_HEAD_BYTES + 1;
/** The last byte of every record. */
export const END_OF_RECORD = 0x42;
/** The smallest possible payload, which is a TxnHeader alone. */
export const PAYLOAD_BYTES_MIN = 32;

/** Offset of the zxid in a payload. */
const ZXID_AT = 12;

/** Writes the 16 bytes that start a file. */
export function writeLogHeader(into: Buffer, at: number): void {
  into.writeUInt32BE(LOG_MAGIC, at);
  into.writeUInt32BE(LOG_VERSION, at + 4);
  into.fill(0, at + 8, at + LOG_HEADER_BYTES);
}

/**
 * Writes a framed record at offset `at` of `into`, which must be large enough. Returns the end offset.
 * @param view the same memory as `into`. A caller that writes many records saves much time by keeping it.
 */
export function writeRecord(
  into: Buffer,
  at: number,
  payload: Uint8Array,
  view: DataView = new DataView(into.buffer, into.byteOffset, into.length),
): number {
  const start = at + RECORD_HEAD_BYTES;
  const end = start + payload.length;
  into.set(payload, start);
  view.setUint32(at, 0);
  view.setUint32(at + 4, adlerOfRange(into, view, start, end));
  view.setUint32(at + 8, payload.length);
  into[end] = END_OF_RECORD;
  return end + 1;
}

/** Reads the zxid from a payload of at least {@link PAYLOAD_BYTES_MIN} bytes. Undefined if its epoch is too large. */
export function payloadZxid(payload: Buffer): Zxid | undefined {
  const zxid = zxidFromHalves(payload.readInt32BE(ZXID_AT), payload.readInt32BE(ZXID_AT + 4));
  return isExactZxid(zxid) ? zxid : undefined;
}

/** One record as it was read. */
export interface LogRecord {
  readonly zxid: Zxid;
  /** The txn's header, body and digest. This view is valid only until more of the file is read. */
  readonly bytes: Buffer;
  /** Where the record starts in its file. */
  readonly offset: number;
  readonly checksum: number;
}

/**
 * Describes how the readable part of a log file ends.
 *
 * - "clean": the last record is followed by nothing, or only by preallocated zeros.
 * - "torn": a crash left an incomplete record, which was never acknowledged.
 * - "unterminated": the last record has a valid checksum and lacks only its end byte. It is kept.
 * - "corrupt": the file has damage that a crash cannot explain.
 * - "newer": the file uses a newer format than this server supports.
 * - "foreign": the file is not a txn log.
 */
export interface LogEnd {
  readonly kind: "clean" | "torn" | "unterminated" | "corrupt" | "newer" | "foreign";
  /** Where the readable part ends; for "unterminated" the place of the missing end byte. */
  readonly offset: number;
  /** A human-readable description of what was found. */
  readonly detail: string;
  /** The number of intact records after a torn one, all from the same unacknowledged write. 0 for other kinds. */
  readonly recordsBehind: number;
}
