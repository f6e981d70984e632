import { Buffer } from "node:buffer";
import type { DiskReader } from "../../base/ports.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { checksumOfRange, readAt } from "../../storage/directory/file-chunks.ts";
import { logNames, pathIn } from "../../storage/directory/file-names.ts";
import { unlessMissing } from "../../storage/disk-errors.ts";
import {
  endOf,
  LOG_HEADER_BYTES,
  LOG_VERSION,
  type LogRecord,
  logVersionOf,
  RECORD_HEAD_BYTES,
} from "../../storage/log/log-format.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { type HistoryFiles, openLog } from "../history-files.ts";
import { BLOCK_BYTES, crcOf, findBlocks, type SegmentSummary, summaryOf } from "./index-format.ts";
import { IndexStore, indexName } from "./index-store.ts";
import { isRareKey } from "./keys.ts";
import { readRecords } from "./read-records.ts";
import { type Pace, SEGMENT_BYTES, SLICE_BYTES, scanSegment } from "./scan-segment.ts";

/** A shorter segment is scanned as quickly as its index is read, so it gets no index file. */
const SAVED_BYTES_MIN = 32 * 1024;

/** A segment whose index has been checked against the log. */
export interface Segment extends SegmentSummary {
  readonly logName: string;
  readonly head: Buffer;
  /** Whether anything but zeros follows it in the file. */
  readonly isFollowed: boolean;
}

/**
 * Finds and reads the parts of the log that concern a path. The index only says where to look: every result comes from
 * log records with verified checksums. An index is used only while the log has the same record at its end, so a log
 * that was truncated or replaced is scanned again.
 */
export class LogIndex {
  readonly #files: HistoryFiles;
  readonly #store: IndexStore;
  /** The finished log files that {@link update} has processed, with the names of their indexes. */
  readonly #updated = new Map<string, string[]>();
  readonly #settled = new Map<string, Segment[]>();
  /**
   * The last segment that {@link update} has found in the newest log, where it continues. Checking a segment reads its
   * last record, so with large values a new start would read the whole log each time.
   */
  #reached: Segment | undefined;

  constructor(files: HistoryFiles) {
    this.#files = files;
    this.#store = new IndexStore(files);
  }

  /**
   * The segments of the intact part of a log file, or none if it has just been purged. Missing indexes are built.
   *
   * @param pace passed by background work, which skips a segment that is still growing
   * @param from the offset of the first segment to return
   */
  async segments(
    logName: string,
    isNewest: boolean,
    pace?: Pace,
    from = LOG_HEADER_BYTES,
  ): Promise<Segment[]> {
    const { disk, directory } = this.#files;
    const log = await disk.openRead(pathIn(directory.logDir, logName)).catch(unlessMissing);
    if (log === undefined) return [];
    const found: Segment[] = [];
    try {
      for (let start = from; found.at(-1)?.isFollowed !== false;) {
        if (pace && isNewest && isBlank(await readAt(log, start + SEGMENT_BYTES + SLICE_BYTES, SLICE_BYTES)))
          break;
        const segment = await this.#segmentAt(log, logName, start, pace);
        if (segment === undefined) break;
        const isFinished = !isNewest || (segment.isFollowed && segment.end - start >= SEGMENT_BYTES);
        if (isFinished && segment.end - start >= SAVED_BYTES_MIN)
          await this.#store.save(indexName(logName, start));
        found.push(segment);
        start = segment.end;
      }
      return found;
    } finally {
      await log.close();
    }
  }

  /**
   * The segments of a file whose successor begins with the committed txn `next`. No truncation can reach such a file,
   * so it is checked against its index only once, provided that it ends just before that txn.
   */
  async settledSegments(logName: string, next: Zxid): Promise<Segment[]> {
    const known = this.#settled.get(logName);
    if (known?.at(-1)?.last === next - 1) return known;
    const found = await this.segments(logName, false);
    this.#settled.set(logName, found);
    return found;
  }

  /** Indexes every finished segment, newest file first, and removes the indexes of purged logs. */
  async update(pace: Pace): Promise<void> {
    const { disk, directory } = this.#files;
    const names = logNames(await disk.list(directory.logDir)).map(({ name }) => name);
    const present = new Set(names);
    await this.#store.prune(present);
    for (const name of this.#settled.keys()) if (!present.has(name)) this.#settled.delete(name);
    for (const [name, indexes] of this.#updated) {
      if (!indexes.every((index) => this.#store.has(index))) this.#updated.delete(name);
    }
    for (const [age, name] of names.reverse().entries()) {
      if (this.#updated.has(name)) continue;
      if (age === 0) {
        // An operator may have deleted the indexes.
        const canContinue =
          this.#reached?.logName === name && this.#store.has(indexName(name, LOG_HEADER_BYTES));
        const from = canContinue ? this.#reached!.start : undefined;
        this.#reached = (await this.segments(name, true, pace, from)).at(-1);
        continue;
      }
      const indexes = (await this.segments(name, false, pace)).map(({ start }) => indexName(name, start));
      if (indexes.length > 0) this.#updated.set(name, indexes);
    }
  }

  /** The blocks of a segment that may have txns with one of the keys. A damaged index is rebuilt. */
  async blocks(segment: Segment, wanted: readonly number[]): Promise<number[]> {
    const { logName, start, end, head, rareKeys } = segment;
    const keys = wanted.filter((key) => !isRareKey(key) || rareKeys.includes(key));
    if (keys.length === 0) return [];
    const name = indexName(logName, start);
    const known = await this.#store.blocks(name, head, keys);
    if (known !== undefined) return known;
    const log = await this.#open(logName);
    const index = await scan(log, logName, start, undefined, this.#files.onScanned).finally(() =>
      log.close(),
    );
    const reached = index === undefined ? start : summaryOf(index)!.end;
    if (index === undefined || reached < end) throw damaged(logName, reached);
    this.#store.put(name, index);
    if (reached === end) await this.#store.save(name);
    return (await findBlocks(index, async (at, length) => index.subarray(at, at + length), keys))!;
  }

  /** Reads the given blocks of a segment, or all of it. @throws HistoryUnavailableError if the log is damaged there */
  async *read(segment: Segment, blocks?: readonly number[]): AsyncGenerator<LogRecord[]> {
    if (blocks?.length === 0) return;
    const log = await this.#open(segment.logName);
    try {
      for (const [start, end] of rangesOf(segment, blocks)) {
        for (let at = start; at < end;) {
          const records = await readRecords(log, at, Math.min(end, at + SLICE_BYTES));
          const last = records.at(-1);
          if (last === undefined || last.zxid > segment.last) throw damaged(segment.logName, at);
          at = endOf(last);
          yield records;
        }
      }
    } finally {
      await log.close();
    }
  }

  async #segmentAt(
    log: DiskReader,
    logName: string,
    start: number,
    pace?: Pace,
  ): Promise<Segment | undefined> {
    const name = indexName(logName, start);
    const known = await verified(log, logName, await this.#store.head(name));
    if (known?.start === start && !(await hasGrown(log, known))) return known;
    const index = await scan(log, logName, start, pace, this.#files.onScanned);
    return index && verified(log, logName, this.#store.put(name, index));
  }

  #open(logName: string): Promise<DiskReader> {
    return openLog(this.#files.disk, pathIn(this.#files.directory.logDir, logName));
  }
}

async function scan(
  log: DiskReader,
  logName: string,
  start: number,
  pace: Pace | undefined,
  onScanned: HistoryFiles["onScanned"],
): Promise<Buffer | undefined> {
  if (logVersionOf(await readAt(log, 0, LOG_HEADER_BYTES)) !== LOG_VERSION) return undefined;
  return scanSegment(log, start, pace, onScanned).catch((error) => {
    if (!(error instanceof JuteError || error instanceof RangeError)) throw error;
    throw new HistoryUnavailableError(`${logName} has a txn that cannot be decoded: ${error.message}`);
  });
}

/** Returns the segment that an index header describes, if the log still has its last record. */
async function verified(
  log: DiskReader,
  logName: string,
  head: Buffer | undefined,
): Promise<Segment | undefined> {
  const summary = head && summaryOf(head);
  if (head === undefined || summary === undefined) return undefined;
  const { lastOffset, end, lastCrc } = summary;
  if ((await checksumOfRange(log, lastOffset + RECORD_HEAD_BYTES, end - 1, crcOf, 0)) !== lastCrc)
    return undefined;
  return { ...summary, logName, head, isFollowed: !isBlank(await readAt(log, end, RECORD_HEAD_BYTES)) };
}

async function hasGrown(log: DiskReader, { isFollowed, start, end, last }: Segment): Promise<boolean> {
  if (!isFollowed || end - start >= SEGMENT_BYTES) return false;
  return (await readRecords(log, end, end + 1))[0]?.zxid === last + 1;
}

/** Compares natively, because a callback for each byte of a slice is costly for a lightly loaded server. */
function isBlank(bytes: Buffer): boolean {
  return bytes.equals(Buffer.alloc(bytes.length));
}

/** Turns blocks into ranges of file offsets. Neighbours are joined, so that they are read together. */
function rangesOf({ start, end }: Segment, blocks: readonly number[] | undefined): [number, number][] {
  if (blocks === undefined) return [[start, end]];
  const ranges: [number, number][] = [];
  for (const block of blocks) {
    const previous = ranges.at(-1);
    const to = Math.min(end, start + block + BLOCK_BYTES);
    if (previous !== undefined && start + block < previous[1] + BLOCK_BYTES) previous[1] = to;
    else ranges.push([start + block, to]);
  }
  return ranges;
}

function damaged(logName: string, offset: number): HistoryUnavailableError {
  return new HistoryUnavailableError(`${logName} is damaged at offset ${offset}`);
}
