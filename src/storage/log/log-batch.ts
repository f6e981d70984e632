import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { LOG_HEADER, LOG_HEADER_BYTES, RECORD_FRAME_BYTES, writeRecord } from "./log-format.ts";

const BATCH_BYTES_INITIAL = 64 * 1024;
/** The largest buffer that a batch keeps for reuse. */
const BATCH_BYTES_KEPT = 1024 * 1024;

/** Buffers log records for a single write. Space for a file header is reserved, in case the batch starts a new file. */
export class LogBatch {
  #buffer: Buffer = Buffer.allocUnsafe(BATCH_BYTES_INITIAL);
  #view = viewOf(this.#buffer);
  #end = LOG_HEADER_BYTES;
  #firstZxid = -1 as Zxid;
  #lastZxid = -1 as Zxid;
  #records = 0;
  /** Whether this batch starts a new log file. */
  startsFile = false;

  get records(): number {
    return this.#records;
  }

  get firstZxid(): Zxid {
    return this.#firstZxid;
  }

  get lastZxid(): Zxid {
    return this.#lastZxid;
  }

  /** The total size of the records, including their framing. */
  get bytes(): number {
    return this.#end - LOG_HEADER_BYTES;
  }

  add(zxid: Zxid, payload: Uint8Array): void {
    this.#reserve(payload.length + RECORD_FRAME_BYTES);
    if (this.#records === 0) this.#firstZxid = zxid;
    this.#lastZxid = zxid;
    this.#records++;
    this.#end = writeRecord(this.#buffer, this.#end, payload, this.#view);
  }

  /** Returns the bytes to write: a file header if the batch starts a file, the records, and `zeros` zero bytes. */
  encode(zeros: number): Buffer {
    invariant(this.#records > 0, "an empty batch is not written");
    const end = this.#end;
    this.#reserve(zeros);
    this.#buffer.fill(0, end, end + zeros);
    if (this.startsFile) this.#buffer.set(LOG_HEADER);
    return this.#buffer.subarray(this.startsFile ? 0 : LOG_HEADER_BYTES, end + zeros);
  }

  /** Empties the batch for reuse. */
  clear(): void {
    if (this.#buffer.length > BATCH_BYTES_KEPT) this.#use(Buffer.allocUnsafe(BATCH_BYTES_INITIAL));
    this.#end = LOG_HEADER_BYTES;
    this.#records = 0;
    this.startsFile = false;
  }

  #reserve(count: number): void {
    const needed = this.#end + count;
    if (needed <= this.#buffer.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
    this.#buffer.copy(grown, 0, 0, this.#end);
    this.#use(grown);
  }

  #use(buffer: Buffer): void {
    this.#buffer = buffer;
    this.#view = viewOf(buffer);
  }
}

function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
}
