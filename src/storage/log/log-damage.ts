import { Buffer } from "node:buffer";
import { ADLER_START, adlerOf, isOneByteOff } from "../checksum.ts";
import {
  CHECKSUM_AT,
  checksumAt,
  END_OF_RECORD,
  hasPaddingAt,
  intactPayloadAt,
  LENGTH_AT,
  type LogEnd,
  type LogRecord,
  lengthAt,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_FRAME_BYTES,
  RECORD_HEAD_BYTES,
  TIME_AT,
  verifiedPayloadAt,
} from "./log-format.ts";

/**
 * Decides whether an unreadable record in a log file is a torn write or corruption.
 *
 * A crash can leave the last write incomplete, or "torn". Nothing in that write was acknowledged, so it can be dropped.
 * Because the file is preallocated, the missing bytes are zeros or lie past the end of the file. They are at the end of
 * the write if it stopped halfway, or in the middle if the disk wrote its sectors out of order.
 *
 * Anything else, such as a flipped bit, an impossible length or zeros that are not sector-aligned, is corruption. The
 * records may have been acknowledged, so the only safe response is to reject the start. This is stricter than Apache
 * (storage-formats 2.6).
 */

/** The smallest unit that a disk writes atomically. Unwritten sectors appear as zeros aligned to this size. */
const SECTOR_BYTES = 512;
/** The most data that a torn write can leave after the first bad record, since no batch is larger than this. */
export const TORN_BYTES_MAX = 4 * 1024 * 1024;
/** How far a run of zeros may start before an unwritten sector, because valid data can itself end in zeros. */
const ZEROS_BEFORE_MAX = 15;
/**
 * How far a run of zeros may continue after an unwritten sector. An internal txn's header starts with up to 19 zeros
 * (clientId, cxid and a zxid of epoch 0), and the last byte of its length field can be zero too.
 */
const ZEROS_AFTER_MAX = 20;
/** A record always starts with four zero bytes, so it takes at least five to indicate an unwritten sector. */
const START_ZEROS_MIN = 5;

/** The offset of the txn's time in a record. The time and the type end the txn header, and neither is ever zero. */
const RECORD_TIME_AT = RECORD_HEAD_BYTES + TIME_AT;
const BODY_AT = RECORD_HEAD_BYTES + PAYLOAD_BYTES_MIN;

/** The part of a log file that follows its last readable record. */
export interface Tail {
  /** The bytes from {@link offset} to the file's last non-zero byte. */
  readonly bytes: Buffer;
  /** The file offset at which the next record should start. */
  readonly offset: number;
  readonly fileBytes: number;
  /** Whether the file has more non-zero bytes than would fit in {@link bytes}. */
  readonly isCutShort: boolean;
  /** The size limit of a record's payload. */
  readonly recordBytesMax: number;
}

/** Classifies the bytes after the last readable record. `tail.bytes` must not be empty: that is a clean end. */
export function classifyTail(tail: Tail): LogEnd {
  const { bytes, offset, fileBytes, recordBytesMax } = tail;
  const { hasPadding, checksum, length } = headOf(bytes);
  if (!hasPadding) return damaged(tail, "a checksum above 32 bits");
  if (isLengthSplit(offset) && isTornInside(tail, RECORD_HEAD_BYTES)) {
    return tornInside(tail, "the end of a sector is inside a record's length");
  }
  if (fileBytes - offset < RECORD_HEAD_BYTES)
    return torn(tail, "the file ends inside the checksum or length of a record");
  if (length === 0 && bytes.length <= LENGTH_AT) return torn(tail, "a record's checksum without its length");
  if (length >= 0 && length < PAYLOAD_BYTES_MIN) {
    if (bytes.length <= RECORD_HEAD_BYTES) return torn(tail, "a record's length was written only in part");
    return tornInsideOrDamaged(tail, unreasonable(tail, length));
  }
  if (length < 0) return damaged(tail, unreasonable(tail, length));
  if (length > recordBytesMax) {
    const hint = "If a crash has interrupted so large a write, start with the earlier jute.maxbuffer";
    return damaged(tail, `${unreasonable(tail, length)}, whose checksum does not match. ${hint}`);
  }
  const trueLength = findTrueLength(bytes, checksum);
  if (trueLength !== undefined && trueLength !== length) {
    return damaged(tail, `a record of ${trueLength} bytes with a damaged length of ${length}`);
  }
  return bytes.length <= RECORD_HEAD_BYTES + length ? classifyLast(tail) : classifyInner(tail);
}

/** Classifies a record with only zeros after its payload. It is the last one, and lacks at least its end byte. */
function classifyLast(tail: Tail): LogEnd {
  const { length } = headOf(tail.bytes);
  const payloadEnd = RECORD_HEAD_BYTES + length;
  const isInFile = tail.fileBytes - tail.offset >= payloadEnd;
  if (isInFile && unterminatedRecord(tail) !== undefined) {
    const detail = "the end byte of the last record is missing";
    return { kind: "unterminated", offset: tail.offset + payloadEnd, detail, recordsAfter: 0 };
  }
  if (countRecords(tail.bytes) > 0) {
    return damaged(tail, `whole records inside a record of ${length} bytes: a damaged length`);
  }
  return torn(tail, `only part of a record of ${length} bytes was written`);
}

/** Classifies a bad record that has non-zero bytes at or after the position of its end byte. */
function classifyInner(tail: Tail): LogEnd {
  const { checksum, length } = headOf(tail.bytes);
  const payloadEnd = RECORD_HEAD_BYTES + length;
  const endByte = tail.bytes[payloadEnd]!;
  if (endByte !== END_OF_RECORD) {
    const detail = `the end byte of a record is 0x${endByte.toString(16)}, not 0x42`;
    return endByte === 0 ? tornInsideOrDamaged(tail, detail) : damaged(tail, detail);
  }
  const detail = "CRC check failed: the checksum of a record does not match its bytes";
  const payload = tail.bytes.subarray(RECORD_HEAD_BYTES, payloadEnd);
  if (isOneByteOff(payload, checksum) && !lacksFirstByte(tail, payload)) return damaged(tail, detail);
  return tornInsideOrDamaged(tail, detail);
}

/** Whether only the checksum's first byte is missing and that byte ends a sector, which was therefore not written. */
function lacksFirstByte({ bytes, offset }: Tail, payload: Buffer): boolean {
  const { checksum } = headOf(bytes);
  const isAtEnd = (offset + CHECKSUM_AT + 1) % SECTOR_BYTES === 0;
  return isAtEnd && checksum >>> 24 === 0 && (adlerOf(payload) & 0xff_ffff) === checksum;
}

function torn(tail: Tail, detail: string, recordsAfter = 0): LogEnd {
  return { kind: "torn", offset: tail.offset, detail, recordsAfter };
}

function damaged(tail: Tail, detail: string): LogEnd {
  return { kind: "corrupt", offset: tail.offset, detail, recordsAfter: 0 };
}

function tornInsideOrDamaged(tail: Tail, detail: string): LogEnd {
  const { length } = headOf(tail.bytes);
  // Without a valid length the record's extent is unknown, so the zeros must start within its head. They can, for
  // example, if the checksum ends a sector.
  const isKnown = length > 0 && length <= tail.recordBytesMax;
  const recordBytes = isKnown ? RECORD_FRAME_BYTES + length : RECORD_HEAD_BYTES;
  return isTornInside(tail, recordBytes) ? tornInside(tail, detail) : damaged(tail, detail);
}

function tornInside(tail: Tail, detail: string): LogEnd {
  const cause = `a write of which some sectors never reached the disk (${detail})`;
  return torn(tail, cause, countRecords(tail.bytes));
}

function unreasonable(tail: Tail, length: number): string {
  return `Unreasonable length = ${length} of a record (${PAYLOAD_BYTES_MIN} to ${tail.recordBytesMax} bytes)`;
}

/** Decodes the head of the tail's first record. Bytes past the end of `bytes` are zeros. */
function headOf(bytes: Buffer): { hasPadding: boolean; checksum: number; length: number } {
  const head = Buffer.concat([bytes], RECORD_HEAD_BYTES);
  return { hasPadding: hasPaddingAt(head, 0), checksum: checksumAt(head, 0), length: lengthAt(head, 0) };
}

/** The tail's first record with its trailing zeros restored, if it then has its checksum. Its length must be valid. */
export function unterminatedRecord({ bytes: tail, offset }: Tail): LogRecord | undefined {
  const { checksum, length } = headOf(tail);
  const bytes = verifiedPayloadAt(Buffer.concat([tail], RECORD_HEAD_BYTES + length), 0);
  if (bytes === undefined) return undefined;
  const zxid = payloadZxid(bytes);
  return zxid === undefined ? undefined : { zxid, bytes, offset, checksum };
}

/**
 * Finds a record's real length, ignoring its length field, by looking for an end byte at which the checksum matches.
 * This distinguishes a corrupt length field from a write that stopped halfway.
 */
function findTrueLength(bytes: Buffer, checksum: number): number | undefined {
  let from = RECORD_HEAD_BYTES;
  let sum: number = ADLER_START;
  for (let at = bytes.indexOf(END_OF_RECORD, from); at >= 0; at = bytes.indexOf(END_OF_RECORD, at + 1)) {
    sum = adlerOf(bytes.subarray(from, at), sum);
    from = at;
    if (sum === checksum && at - RECORD_HEAD_BYTES >= PAYLOAD_BYTES_MIN) return at - RECORD_HEAD_BYTES;
  }
  return undefined;
}

/** Whether the record's length field spans two sectors. If only one of them was written, the length is meaningless. */
function isLengthSplit(offset: number): boolean {
  const firstSectorBytes = SECTOR_BYTES - (offset % SECTOR_BYTES);
  return firstSectorBytes > LENGTH_AT && firstSectorBytes < RECORD_HEAD_BYTES;
}

/** Whether a gap of unwritten sectors starts within the first `recordBytes` of the tail and is followed by data. */
function isTornInside({ bytes, offset, isCutShort }: Tail, recordBytes: number): boolean {
  // The tail must fit in one write. Only a single oversized record, written alone, can exceed TORN_BYTES_MAX.
  if (isCutShort || bytes.length > Math.max(TORN_BYTES_MAX, recordBytes)) return false;
  for (let at = 0; at < Math.min(recordBytes, bytes.length);) {
    if (bytes[at] !== 0) {
      at++;
      continue;
    }
    let stop = at;
    while (stop < bytes.length && bytes[stop] === 0) stop++;
    const from = offset + at;
    const to = offset + stop;
    if (isLostWrite(offset, from, to) || isHeaderLost(offset, from, to)) return true;
    at = stop;
  }
  return false;
}

/**
 * Whether the zeros at file offsets `[from, to)` cover the sectors holding the txn's time and type, which are never
 * zero. This detects an unwritten sector even if the data around it is also zeros, so that the run is not aligned.
 */
function isHeaderLost(recordStart: number, from: number, to: number): boolean {
  const sectorStart = Math.floor((recordStart + RECORD_TIME_AT) / SECTOR_BYTES) * SECTOR_BYTES;
  const sectorEnd = Math.ceil((recordStart + BODY_AT) / SECTOR_BYTES) * SECTOR_BYTES;
  return from <= Math.max(recordStart, sectorStart) && to >= sectorEnd;
}

/**
 * Whether the zeros at file offsets `[from, to)` are whole sectors, or run from the record's start to a sector's end.
 */
export function isLostWrite(recordStart: number, from: number, to: number): boolean {
  const sectorEnd = Math.floor(to / SECTOR_BYTES) * SECTOR_BYTES;
  if (to - sectorEnd > ZEROS_AFTER_MAX || sectorEnd <= from) return false;
  if (from === recordStart) return sectorEnd - from >= START_ZEROS_MIN;
  const sectorStart = Math.ceil(from / SECTOR_BYTES) * SECTOR_BYTES;
  return sectorStart - from <= ZEROS_BEFORE_MAX && sectorEnd > sectorStart;
}

/** Counts the intact records anywhere after the bad one. */
export function countRecords(bytes: Buffer): number {
  let count = 0;
  for (let at = 1; at + RECORD_FRAME_BYTES + PAYLOAD_BYTES_MIN <= bytes.length;) {
    const length = lengthAt(bytes, at);
    const isIntact = intactPayloadAt(bytes, at, length) !== undefined;
    if (isIntact) count++;
    at += isIntact ? RECORD_FRAME_BYTES + length : 1;
  }
  return count;
}
