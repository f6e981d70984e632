import { Buffer } from "node:buffer";
import { isExactZxid, type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { adlerOf, adlerOfRange } from "../checksum.ts";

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
const LOG_MAGIC = 0x5a4b4c47;
export const LOG_VERSION = 2;
/** The header that this server writes. It is shared, and must not be changed. */
export const LOG_HEADER: Buffer = Buffer.alloc(LOG_HEADER_BYTES);
LOG_HEADER.writeUInt32BE(LOG_MAGIC, 0);
LOG_HEADER.writeUInt32BE(LOG_VERSION, 4);

/** The size of the checksum and length that precede a payload. */
export const RECORD_HEAD_BYTES = 12;
/** The framing overhead of a record: its head and its end byte. */
export const RECORD_FRAME_BYTES = RECORD_HEAD_BYTES + 1;
/** The last byte of every record. */
export const END_OF_RECORD = 0x42;
/** The smallest possible payload, which is a TxnHeader alone. */
export const PAYLOAD_BYTES_MIN = 32;

/** Offsets in a record. The four bytes before the checksum are always zero. */
export const CHECKSUM_AT = 4;
export const LENGTH_AT = 8;
/** Offsets in a payload. */
export const ZXID_AT = 12;
export const TIME_AT = 20;

/** The format version in a file's header, or undefined if the header is incomplete or not that of a log. */
export function logVersionOf(header: Buffer): number | undefined {
  const isLog = header.length >= LOG_HEADER_BYTES && header.readUInt32BE(0) === LOG_MAGIC;
  return isLog ? header.readUInt32BE(4) : undefined;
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
  view.setUint32(at + CHECKSUM_AT, adlerOfRange(into, view, start, end));
  view.setUint32(at + LENGTH_AT, payload.length);
  into[end] = END_OF_RECORD;
  return end + 1;
}

/** Reads a big-endian int without the bounds checks of Buffer, because a startup reads millions of them. */
function intAt(bytes: Buffer, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

/** The payload length that the record at offset `at` states, or 0 if its head is incomplete. */
export function lengthAt(bytes: Buffer, at: number): number {
  return at + RECORD_HEAD_BYTES <= bytes.length ? intAt(bytes, at + LENGTH_AT) : 0;
}

/** The checksum that the record at offset `at` states. */
export function checksumAt(bytes: Buffer, at: number): number {
  return intAt(bytes, at + CHECKSUM_AT) >>> 0;
}

/** Whether the record at offset `at` starts with the four zero bytes that pad its checksum to a long. */
export function hasPaddingAt(bytes: Buffer, at: number): boolean {
  return intAt(bytes, at) === 0;
}

/** Whether the record at offset `at`, with a payload of `length` bytes, has its end byte. */
export function hasEndByteAt(bytes: Buffer, at: number, length: number): boolean {
  return bytes[at + RECORD_HEAD_BYTES + length] === END_OF_RECORD;
}

/** The payload of the record at offset `at`, if it is complete and has its checksum. The rest of the frame is ignored. */
export function verifiedPayloadAt(
  bytes: Buffer,
  at: number,
  length = lengthAt(bytes, at),
): Buffer | undefined {
  const start = at + RECORD_HEAD_BYTES;
  if (length < PAYLOAD_BYTES_MIN || start + length > bytes.length) return undefined;
  const payload = bytes.subarray(start, start + length);
  return adlerOf(payload) === checksumAt(bytes, at) ? payload : undefined;
}

/** The payload of the record at offset `at`, if every byte of the record is intact. */
export function intactPayloadAt(bytes: Buffer, at: number, length = lengthAt(bytes, at)): Buffer | undefined {
  // The checksum comes last, because a search for records tries every offset.
  const isFramed = length > 0 && hasPaddingAt(bytes, at) && hasEndByteAt(bytes, at, length);
  return isFramed ? verifiedPayloadAt(bytes, at, length) : undefined;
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

/** The offset at which the next record begins. */
export function endOf({ offset, bytes }: LogRecord): number {
  return offset + bytes.length + RECORD_FRAME_BYTES;
}

/** The time in a record's txn header, in milliseconds since 1970. */
export function timeOf({ bytes }: Pick<LogRecord, "bytes">): number {
  return bytes.readInt32BE(TIME_AT) * 0x1_0000_0000 + bytes.readUInt32BE(TIME_AT + 4);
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
  readonly recordsAfter: number;
}

/** Whether a file ends in a way that a crash can explain, so that all its records have been read. */
export function isReadableToEnd({ kind }: LogEnd): boolean {
  return kind === "clean" || kind === "torn" || kind === "unterminated";
}
