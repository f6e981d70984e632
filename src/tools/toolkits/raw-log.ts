import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { basename } from "node:path";
import { JuteError } from "../../protocol/jute-reader.ts";
import { decodeTxn, type LoggedTxn } from "../../protocol/txn.ts";
import { adlerOf } from "../../storage/checksum.ts";
import {
  checksumAt,
  hasEndByteAt,
  hasPaddingAt,
  LOG_HEADER_BYTES,
  lengthAt,
  logVersionOf,
  RECORD_FRAME_BYTES,
  RECORD_HEAD_BYTES,
} from "../../storage/log/log-format.ts";
import { ToolkitError } from "./toolkit.ts";

const CHUNK_BYTES = 1024 * 1024;
/** The longest payload that Apache reads with its default settings. */
const USUAL_PAYLOAD_BYTES_MAX = 2 * 0xfffff;

/** A record of a txn log, which may be damaged. */
export interface RawRecord {
  /** Where the record starts in its file. */
  readonly offset: number;
  /** The whole record, from its checksum to its end byte. */
  readonly bytes: Buffer;
  readonly payload: Buffer;
  readonly isChecksumRight: boolean;
  readonly hasEndByte: boolean;
}

/** Data that follows the last readable record. */
export interface UnreadTail {
  readonly message: string;
  /** Whether a crash may have left this length. Apache then takes the place for the end of the log. */
  readonly isLengthPlausible: boolean;
}

/** An open txn log. Unlike the server's reader, it continues after a wrong checksum, which a repair tool needs. */
export class RawLog {
  readonly path: string;
  readonly #descriptor: number;
  #chunk: Buffer = Buffer.alloc(0);
  #chunkOffset = 0;
  #end = LOG_HEADER_BYTES;

  constructor(path: string) {
    this.path = path;
    this.#descriptor = openSync(path, "r");
  }

  /** Returns the file's header. @throws ToolkitError if the file is no txn log */
  header(): Buffer {
    const header = this.#read(0, LOG_HEADER_BYTES);
    if (header.length < LOG_HEADER_BYTES)
      throw new ToolkitError(
        `${this.path} has ${header.length} bytes, which is too short for a transaction log`,
      );
    if (logVersionOf(header) === undefined)
      throw new ToolkitError(`Invalid magic number for ${basename(this.path)}`, 2);
    return header;
  }

  /** Yields the records up to the preallocated zeros, or up to one whose length does not fit into the file. */
  *records(): Generator<RawRecord> {
    const { size } = fstatSync(this.#descriptor);
    for (;;) {
      const offset = this.#end;
      const length = lengthAt(this.#read(offset, RECORD_HEAD_BYTES), 0);
      if (length <= 0 || offset + RECORD_HEAD_BYTES + length > size) return;
      const bytes = this.#read(offset, length + RECORD_FRAME_BYTES);
      const payload = bytes.subarray(RECORD_HEAD_BYTES, RECORD_HEAD_BYTES + length);
      this.#end += bytes.length;
      yield {
        offset,
        bytes,
        payload,
        isChecksumRight: hasPaddingAt(bytes, 0) && checksumAt(bytes, 0) === adlerOf(payload),
        hasEndByte: hasEndByteAt(bytes, 0, length),
      };
    }
  }

  /** After {@link records} has ended, describes any data that follows them. Undefined if there are only zeros. */
  unreadTail(): UnreadTail | undefined {
    const head = this.#read(this.#end, RECORD_HEAD_BYTES);
    const zeros = Buffer.alloc(CHUNK_BYTES);
    for (let offset = this.#end; ; offset += CHUNK_BYTES) {
      const chunk = this.#read(offset, CHUNK_BYTES);
      if (chunk.length === 0) return undefined;
      if (!chunk.equals(zeros.subarray(0, chunk.length))) break;
    }
    // If the end has changed meanwhile, a running server has appended records, and that is no damage.
    this.#load(this.#end, RECORD_HEAD_BYTES);
    if (!this.#chunk.equals(head)) return undefined;
    const length = lengthAt(head, 0);
    return {
      message: `${this.path}: the record at byte ${this.#end} is cut off or has a wrong length; the rest was not read`,
      isLengthPlausible: length >= 0 && length <= USUAL_PAYLOAD_BYTES_MAX,
    };
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #read(offset: number, length: number): Buffer {
    if (offset < this.#chunkOffset || offset + length > this.#chunkOffset + this.#chunk.length)
      this.#load(offset, Math.max(length, CHUNK_BYTES));
    return this.#chunk.subarray(offset - this.#chunkOffset, offset - this.#chunkOffset + length);
  }

  #load(offset: number, length: number): void {
    const chunk = Buffer.allocUnsafe(length);
    this.#chunk = chunk.subarray(0, readSync(this.#descriptor, chunk, 0, length, offset));
    this.#chunkOffset = offset;
  }
}

/** Decodes a record of `log`. @throws ToolkitError naming the file and the offset */
export function decodeRecord(log: RawLog, { payload, offset }: RawRecord): LoggedTxn {
  try {
    return decodeTxn(payload, payload.length);
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    throw new ToolkitError(`${log.path}: the record at byte ${offset} cannot be decoded: ${error.message}`);
  }
}
