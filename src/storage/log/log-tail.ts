import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";
import {
  classifyTail,
  countRecords,
  isLostWrite,
  type Tail,
  TORN_BYTES_MAX,
  unterminatedRecord,
} from "./log-damage.ts";
import {
  LOG_HEADER,
  LOG_HEADER_BYTES,
  type LogEnd,
  type LogRecord,
  RECORD_FRAME_BYTES,
} from "./log-format.ts";

const ZEROS = Buffer.alloc(64 * 1024);
/** The magic number and the version. */
const LOG_START = LOG_HEADER.subarray(0, 8);

/** Collects the bytes after a log file's last readable record, and classifies them at the end of the file. */
export class LogTailGatherer {
  readonly #offset: number;
  readonly #recordBytesMax: number;
  /** How much of the tail is kept: enough for a torn write or one record of the maximum size. */
  readonly #keepBytesMax: number;
  #kept = Buffer.alloc(0);
  /** The length of `#kept` without its trailing zeros. */
  #length = 0;
  #seen = 0;
  #isCutShort = false;

  /** @param offset the file offset at which the next record should have started */
  constructor(offset: number, recordBytesMax: number) {
    this.#offset = offset;
    this.#recordBytesMax = recordBytesMax;
    this.#keepBytesMax = Math.max(TORN_BYTES_MAX, recordBytesMax + RECORD_FRAME_BYTES);
  }

  /** Adds the file's next bytes. The caller may reuse the buffer afterwards. */
  add(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; at += ZEROS.length) {
      this.#addPart(bytes.subarray(at, at + ZEROS.length));
    }
  }

  #addPart(part: Buffer): void {
    const start = this.#seen;
    this.#seen += part.length;
    if (part.equals(part.length === ZEROS.length ? ZEROS : ZEROS.subarray(0, part.length))) return;
    let count = part.length;
    while (part[count - 1] === 0) count--;
    let needed = start + count;
    if (needed > this.#keepBytesMax) {
      this.#isCutShort = true;
      needed = this.#keepBytesMax;
    }
    if (needed > this.#kept.length) {
      const grown = Buffer.alloc(Math.min(this.#keepBytesMax, Math.max(needed, this.#kept.length * 2)));
      this.#kept.copy(grown, 0, 0, this.#length);
      this.#kept = grown;
    }
    // Data beyond the limit is not copied, but it still extends the tail, which must not look like all zeros.
    if (start < needed) part.copy(this.#kept, start, 0, needed - start);
    this.#length = needed;
  }

  get #tail(): Tail {
    return {
      bytes: this.#kept.subarray(0, this.#length),
      offset: this.#offset,
      fileBytes: this.#offset + this.#seen,
      isCutShort: this.#isCutShort,
      recordBytesMax: this.#recordBytesMax,
    };
  }

  /** Classifies how the file ends. Call it after adding the file's last byte. */
  classify(): LogEnd {
    if (this.#length > 0) return classifyTail(this.#tail);
    return { kind: "clean", offset: this.#offset, detail: "end of the records", recordsAfter: 0 };
  }

  /** Returns the record that {@link classify} found to be unterminated: its checksum is valid but it has no end byte. */
  unterminated(): LogRecord {
    const record = unterminatedRecord(this.#tail);
    invariant(record !== undefined, "only an intact record can be unterminated");
    return record;
  }

  /** Like {@link classify}, for a file without a valid header. Either its creation was interrupted or it is not a log. */
  classifyHeader(): LogEnd {
    const { bytes, isCutShort } = this.#tail;
    const start = bytes.subarray(0, LOG_START.length);
    const end = { kind: "torn", offset: 0, recordsAfter: 0 } as const;
    if (bytes.length < LOG_HEADER_BYTES && start.equals(LOG_START.subarray(0, start.length)))
      return { ...end, detail: "the file was created, but its header never written" };
    let zeros = 0;
    while (bytes[zeros] === 0) zeros++;
    if (zeros > 0 && !isCutShort && isLostWrite(0, 0, zeros)) {
      const recordsAfter = countRecords(bytes);
      return { ...end, detail: "the first sectors of a new file never reached the disk", recordsAfter };
    }
    const detail = `it starts with 0x${start.toString("hex")}, a log starts with 0x${LOG_START.toString("hex")}`;
    return { ...end, kind: "foreign", detail };
  }
}
