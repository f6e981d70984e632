import { Buffer } from "node:buffer";
import { FIELD_BYTES_MAX } from "../../protocol/jute-reader.ts";
import {
  checksumAt,
  intactPayloadAt,
  LOG_HEADER_BYTES,
  LOG_VERSION,
  type LogEnd,
  type LogRecord,
  lengthAt,
  logVersionOf,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_FRAME_BYTES,
  RECORD_HEAD_BYTES,
  ZXID_AT,
} from "./log-format.ts";
import { LogTailGatherer } from "./log-tail.ts";

/** The default record size limit: twice the largest field. Apache allows only slightly more than one such field. */
const RECORD_BYTES_MAX = 2 * FIELD_BYTES_MAX;
const BUFFER_BYTES = 1024 * 1024;

/** The payload of a record that is longer than the scanner's limit: its offsets in the file, and its stated checksum. */
export interface OversizedPayload {
  readonly start: number;
  readonly end: number;
  readonly checksum: number;
}

/**
 * An incremental parser for one log file. Copy bytes into `space()`, report their count with `filled()`, call `next()`
 * until it returns undefined, and repeat. At the end of the file call `finish()` and drain `next()` once more. {@link
 * end} then tells how the file ended. For any input, memory use is bounded by the buffer, the largest record and a
 * limited part of the unreadable tail.
 *
 * The scanner stops at an {@link oversized} record, because a corrupt length must not fill the memory. The caller has to
 * verify it in the file, and call {@link verified}.
 */
export class LogScanner {
  #recordBytesMax: number;
  #oversized: OversizedPayload | undefined;
  #buffer: Buffer;
  /** Unread bytes are #from … #to-1 of the buffer. */
  #from = 0;
  #to = 0;
  /** The file offset of the buffer's first byte. */
  #base = 0;
  #isFinished = false;
  #isHeaderRead = false;
  /** Set at the first position where no record can be read. It collects the rest of the file. */
  #tail: LogTailGatherer | undefined;
  #end: LogEnd | undefined;

  constructor(
    options: { readonly recordBytesMax?: number | undefined; readonly bufferBytes?: number | undefined } = {},
  ) {
    this.#recordBytesMax = options.recordBytesMax ?? RECORD_BYTES_MAX;
    this.#buffer = Buffer.allocUnsafe(options.bufferBytes ?? BUFFER_BYTES);
  }

  /** How the file ends; set once `next()` has returned undefined after `finish()`, or as soon as it is certain. */
  get end(): LogEnd | undefined {
    return this.#end;
  }

  /** Set while `next()` waits for {@link verified}. */
  get oversized(): OversizedPayload | undefined {
    return this.#oversized;
  }

  /** Reports whether the {@link oversized} payload has its checksum. If so, the writer's limit was at least that high. */
  verified(isIntact: boolean): void {
    const { start, end } = this.#oversized!;
    this.#oversized = undefined;
    if (isIntact) this.#recordBytesMax = end - start;
    else this.#beginTail();
  }

  /** Returns a non-empty buffer for the file's next bytes. This invalidates the views of earlier records. */
  space(): Buffer {
    if (this.#from > 0) {
      this.#buffer.copyWithin(0, this.#from, this.#to);
      this.#base += this.#from;
      this.#to -= this.#from;
      this.#from = 0;
    }
    if (this.#to === this.#buffer.length) {
      const grown = Buffer.allocUnsafe(this.#buffer.length * 2);
      this.#buffer.copy(grown, 0, 0, this.#to);
      this.#buffer = grown;
    }
    return this.#buffer.subarray(this.#to);
  }

  /** Reports that `count` bytes were written to the start of the last `space()`. */
  filled(count: number): void {
    this.#to += count;
    if (this.#tail !== undefined) this.#gather(this.#tail);
  }

  /** Reports that the end of the file was reached. */
  finish(): void {
    this.#isFinished = true;
  }

  /** Returns the next record, or undefined if more bytes are needed or no records are left. */
  next(): LogRecord | undefined {
    if (this.#end !== undefined) return undefined;
    if (this.#tail === undefined && (this.#isHeaderRead || this.#readHeader())) {
      const record = this.#readRecord();
      if (record !== undefined) return record;
    }
    return this.#isFinished && this.#tail !== undefined ? this.#classify(this.#tail) : undefined;
  }

  /** Classifies the tail at the end of the file. Returns the last record if it lacks only its end byte. */
  #classify(tail: LogTailGatherer): LogRecord | undefined {
    this.#end = this.#isHeaderRead ? tail.classify() : tail.classifyHeader();
    return this.#end.kind === "unterminated" ? tail.unterminated() : undefined;
  }

  #readHeader(): boolean {
    if (this.#to < LOG_HEADER_BYTES) {
      if (this.#isFinished) this.#beginTail();
      return false;
    }
    const version = logVersionOf(this.#buffer);
    if (version === LOG_VERSION) {
      this.#isHeaderRead = true;
      this.#from = LOG_HEADER_BYTES;
      return true;
    }
    if (version !== undefined && version > LOG_VERSION) {
      this.#end = {
        kind: "newer",
        offset: 4,
        detail: `format version ${version}, but this server supports ${LOG_VERSION}`,
        recordsAfter: 0,
      };
    } else {
      this.#beginTail();
    }
    return false;
  }

  /** Returns the next record, or undefined if it is incomplete or invalid. An invalid record starts the tail. */
  #readRecord(): LogRecord | undefined {
    const at = this.#from;
    const available = this.#to - at;
    if (available < RECORD_HEAD_BYTES) return this.#wait();
    const length = lengthAt(this.#buffer, at);
    if (length < PAYLOAD_BYTES_MIN) return this.#beginTail();
    if (length > this.#recordBytesMax) {
      const start = this.#base + at + RECORD_HEAD_BYTES;
      this.#oversized = { start, end: start + length, checksum: checksumAt(this.#buffer, at) };
      return undefined;
    }
    if (available < length + RECORD_FRAME_BYTES) return this.#wait();
    const bytes = intactPayloadAt(this.#buffer, at, length);
    if (bytes === undefined) return this.#beginTail();
    const zxid = payloadZxid(bytes);
    if (zxid === undefined) return this.#rejectZxid(bytes);
    this.#from += length + RECORD_FRAME_BYTES;
    return { zxid, bytes, offset: this.#base + at, checksum: checksumAt(this.#buffer, at) };
  }

  #wait(): undefined {
    if (this.#isFinished) this.#beginTail();
    return undefined;
  }

  #rejectZxid(bytes: Buffer): undefined {
    const detail = `a zxid of 0x${bytes.toString("hex", ZXID_AT, ZXID_AT + 8)}: its epoch is above 0x1fffff`;
    this.#end = { kind: "newer", offset: this.#base + this.#from, detail, recordsAfter: 0 };
    return undefined;
  }

  #beginTail(): undefined {
    this.#tail = new LogTailGatherer(this.#base + this.#from, this.#recordBytesMax);
    this.#gather(this.#tail);
    return undefined;
  }

  #gather(tail: LogTailGatherer): void {
    tail.add(this.#buffer.subarray(this.#from, this.#to));
    this.#from = this.#to;
  }
}
