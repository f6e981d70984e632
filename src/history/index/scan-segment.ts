import type { Buffer } from "node:buffer";
import type { DiskReader } from "../../base/ports.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { DIGEST_VERSION, type LoggedTxn } from "../../protocol/txn.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { endOf, timeOf } from "../../storage/log/log-format.ts";
import { BLOCK_BYTES, crcOf, IndexWriter } from "./index-format.ts";
import { addKeysOfTxn, isRareKey } from "./keys.ts";
import { parseRecords, readChunk, txnIn } from "./read-records.ts";

/** The approximate maximum size of a segment. It bounds what a query has to scan at the growing end of the log. */
export const SEGMENT_BYTES = 32 * 1024 * 1024;
/** How much of a log is handled between two turns of the event loop. */
export const SLICE_BYTES = 128 * 1024;

/** Runs one slice of a scan. It can slow the scan down, or abort it by throwing. */
export type Pace = <T>(work: () => T) => Promise<T>;

/** Builds the index of the segment that begins at `start`. Returns undefined if no intact record begins there. */
export async function scanSegment(
  log: DiskReader,
  start: number,
  pace: Pace = async (work) => work(),
  onRead?: (bytes: number) => void,
): Promise<Buffer | undefined> {
  const scan = new SegmentScan(start);
  for (let isOpen = true; isOpen && scan.end - start < SEGMENT_BYTES;) {
    const from = scan.end;
    const to = scan.end + SLICE_BYTES;
    const chunk = await readChunk(log, from, to);
    onRead?.(chunk.length);
    isOpen = await pace(() => scan.take(parseRecords(chunk, from, to)));
  }
  return pace(() => scan.finish());
}

class SegmentScan {
  readonly #start: number;
  readonly #writer = new IndexWriter();
  readonly #rareKeys = new Set<number>();
  readonly #add = (key: number): void => {
    this.#writer.add(key, this.#block);
    if (isRareKey(key)) this.#rareKeys.add(key);
  };
  #block = 0;
  #first: LogRecord | undefined;
  #last: LogRecord | undefined;
  #timeMsMax = Number.NEGATIVE_INFINITY;

  constructor(start: number) {
    this.#start = start;
  }

  get end(): number {
    return this.#last === undefined ? this.#start : endOf(this.#last);
  }

  /** Returns false if the segment has ended. */
  take(records: readonly LogRecord[]): boolean {
    this.#first ??= records[0];
    for (const record of records) {
      if (this.#last !== undefined && record.zxid !== this.#last.zxid + 1) return false;
      const offset = record.offset - this.#start;
      if (offset >= this.#block + BLOCK_BYTES) this.#block = offset;
      addKeysOfTxn(record.bytes, this.#add);
      this.#timeMsMax = Math.max(this.#timeMsMax, timeOf(record));
      this.#last = record;
    }
    return records.length > 0;
  }

  finish(): Buffer | undefined {
    const first = this.#first;
    const last = this.#last;
    if (first === undefined || last === undefined) return undefined;
    const opening = txnIn(first);
    return this.#writer.finish({
      start: this.#start,
      end: this.end,
      first: first.zxid,
      last: last.zxid,
      firstTimeMs: timeOf(first),
      timeMsMax: this.#timeMsMax,
      rareKeys: [...this.#rareKeys],
      lastOffset: last.offset,
      lastCrc: crcOf(last.bytes),
      digestBefore: leavesTreeAlone(opening) ? digestOf(opening) : undefined,
      digestAfter: digestOf(txnIn(last)),
    });
  }
}

function leavesTreeAlone({ body }: LoggedTxn): boolean {
  if (body.type === OpCode.closeSession) return body.paths2Delete?.length === 0;
  return body.type === OpCode.createSession || body.type === OpCode.error;
}

function digestOf({ digest }: LoggedTxn): string | undefined {
  return digest?.version === DIGEST_VERSION ? digest.treeDigest.key : undefined;
}
