import { counterOf, follows, nextZxid, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import {
  type LogName,
  logNames,
  type SnapshotName,
  snapshotNames,
} from "../../storage/directory/file-names.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { filesFrom } from "../../storage/log/log-reader.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import type { HistoryFiles } from "../history-files.ts";
import { hasKey } from "../index/keys.ts";
import type { LogIndex, Segment } from "../index/log-index.ts";
import { EMPTY_SNAPSHOT, loadSnapshot } from "./load-snapshot.ts";

/**
 * The number of files read concurrently. Node has four threads for files, and a server needs one for writing its log.
 */
const FILES_AT_ONCE = 3;

/** A zxid, and the digest of the tree after it if that is known. */
interface Mark {
  readonly zxid: Zxid;
  readonly digest?: string | undefined;
}

/** The digest after the txn `zxid`, and the different one with which the next epoch begins. */
export interface DigestChange {
  readonly zxid: Zxid;
  readonly from: string;
  readonly to: string;
}

/** Decides whether the tree is the same although its digest has changed. */
type ChangeVerifier = (archive: Archive, change: DigestChange) => Promise<boolean>;

/** A part of the log in which no txn is missing. */
export interface LogSpan {
  readonly segments: readonly Segment[];
  readonly end: Zxid;
}

/** The snapshots and logs as they were listed for one query. It knows where the log has gaps. */
export class Archive {
  readonly files: HistoryFiles;
  readonly index: LogIndex;
  /** Newest first. */
  readonly snapshots: readonly SnapshotName[];
  /** Oldest first. */
  readonly logs: readonly LogName[];
  /** The last zxid that results may show. */
  present: Zxid = ZXID_ZERO;
  /** The last zxid in the files. */
  stored: Zxid = ZXID_ZERO;
  /** The last zxid that a server has confirmed. */
  #committed: Zxid = ZXID_ZERO;
  readonly #segments = new Map<string, Segment[]>();
  #verifyChange: ChangeVerifier | undefined;

  private constructor(files: HistoryFiles, index: LogIndex, snapshots: SnapshotName[], logs: LogName[]) {
    this.files = files;
    this.index = index;
    this.snapshots = logs[0]?.zxid === 1 ? [...snapshots, EMPTY_SNAPSHOT] : snapshots;
    this.logs = logs;
  }

  /** Lists the files. Without `committed`, everything in them counts as committed. */
  static async open(
    files: HistoryFiles,
    index: LogIndex,
    committed: Zxid | undefined,
    verifyChange?: ChangeVerifier,
  ): Promise<Archive> {
    const { disk, directory } = files;
    const snapshots = snapshotNames(await disk.list(directory.snapDir));
    const archive = new Archive(files, index, snapshots, logNames(await disk.list(directory.logDir)));
    archive.#committed = committed ?? ZXID_ZERO;
    archive.#verifyChange = verifyChange;
    let newest: Segment | undefined;
    for (const log of archive.logs.toReversed()) newest ??= (await archive.segmentsOf(log)).at(-1);
    archive.stored = Math.max(newest?.last ?? 0, snapshots[0]?.zxid ?? 0) as Zxid;
    archive.present = committed ?? archive.stored;
    return archive;
  }

  /** The segments of one log file. */
  async segmentsOf(log: LogName): Promise<Segment[]> {
    const known = this.#segments.get(log.name);
    if (known !== undefined) return known;
    const next = this.logs[this.logs.indexOf(log) + 1];
    const found =
      next !== undefined && next.zxid <= this.#committed
        ? await this.index.settledSegments(log.name, next.zxid)
        : await this.index.segments(log.name, next === undefined);
    this.#segments.set(log.name, found);
    this.files.onProgress?.(this.#segments.size, this.logs.length);
    return found;
  }

  /** Yields the segments of the log file that contains `from`, and of all later files. */
  async *segmentsFrom(from: Zxid): AsyncGenerator<Segment> {
    const logs = filesFrom(this.logs, from);
    for (let at = 0; at < logs.length; at += FILES_AT_ONCE) {
      yield* (
        await Promise.all(logs.slice(at, at + FILES_AT_ONCE).map((log) => this.segmentsOf(log)))
      ).flat();
    }
  }

  /** The segment that contains this txn. */
  async segmentWith(zxid: Zxid): Promise<Segment | undefined> {
    const [log] = filesFrom(this.logs, zxid);
    return log && (await this.segmentsOf(log)).find(({ first, last }) => first <= zxid && zxid <= last);
  }

  /** Follows the log from a mark until `through` or the first gap. */
  async span(from: Mark, through: Zxid): Promise<LogSpan> {
    const segments: Segment[] = [];
    let end = from.zxid;
    // A new epoch can only be joined to a zxid that a file confirms. Any other may have had successors.
    let mark = this.snapshots.some(({ zxid }) => zxid === end) ? from : undefined;
    for await (const segment of this.segmentsFrom(end)) {
      rejectReusedZxids(segments.at(-1), segment);
      if (end >= through) break;
      if (segment.last > end) {
        const isJoined =
          segment.first <= end + 1 || (await this.#joins(mark, segment.first, segment.digestBefore));
        if (!isJoined) return { segments, end };
        segments.push(segment);
        end = segment.last;
      }
      if (segment.last >= (mark?.zxid ?? 0)) mark = { zxid: segment.last, digest: segment.digestAfter };
    }
    // After an election, the present is the start of an epoch that has no txn yet.
    const isReached = end >= through || (await this.#joins(mark, nextZxid(this.present), undefined));
    return { segments, end: isReached ? through : end };
  }

  /** Yields each record of a span above `after` once. With `keys`, txns that have none of them are skipped. */
  async *records(
    { segments, end }: LogSpan,
    after: Zxid,
    keys?: readonly number[],
  ): AsyncGenerator<LogRecord[]> {
    const wanted = segments.filter(({ first, last }) => last > after && first <= end);
    let passed = after;
    for (let at = 0; at < wanted.length && passed < end; at += FILES_AT_ONCE) {
      const group = wanted.slice(at, at + FILES_AT_ONCE);
      const blocks = await Promise.all(group.map((segment) => keys && this.index.blocks(segment, keys)));
      for (const [number, segment] of group.entries()) {
        for await (const read of this.index.read(segment, blocks[number])) {
          this.files.checkWanted?.();
          const records = read.filter(
            ({ zxid, bytes }) => zxid > passed && zxid <= end && (keys === undefined || hasKey(bytes, keys)),
          );
          passed = records.at(-1)?.zxid ?? passed;
          if (records.length > 0) yield records;
          if (read.at(-1)!.zxid >= end) return;
        }
      }
    }
  }

  /**
   * Whether a new epoch that begins with `next` directly follows the mark. Zxids alone cannot tell, because Apache
   * keeps its old log when it receives a snapshot from its leader. So the digests must agree where they are known, and
   * a snapshot between the two counts as a gap unless a digest shows that the tree is the same.
   */
  async #joins(mark: Mark | undefined, next: Zxid, digestBefore: string | undefined): Promise<boolean> {
    if (mark === undefined || !follows(mark.zxid, next)) return false;
    const isBetween = ({ zxid }: { zxid: Zxid }) => zxid > mark.zxid && zxid < next;
    const between = this.snapshots.filter(isBetween);
    if (between.some(({ zxid }) => counterOf(zxid) !== 0)) return false;
    if (mark.digest !== undefined && digestBefore !== undefined) return this.#isSameTree(mark, digestBefore);
    if (await this.#isDamagedAfter(mark.zxid, this.logs.filter(isBetween))) return false;
    if (between[0] === undefined) return true;
    const loaded = await loadSnapshot(this.files, between[0], { path: "/", depth: 0 });
    if (mark.zxid === 0) return loaded?.tree.znode("/")?.stat.pzxid === 0;
    return this.#isSameTree(mark, loaded?.digest);
  }

  async #isSameTree({ zxid, digest: from }: Mark, to: string | undefined): Promise<boolean> {
    if (from === undefined || to === undefined) return false;
    return from === to || (await this.#verifyChange?.(this, { zxid, from, to })) === true;
  }

  /** Whether unreadable bytes follow this txn, in its own file or in the given ones. */
  async #isDamagedAfter(zxid: Zxid, unreadable: readonly LogName[]): Promise<boolean> {
    const [log] = filesFrom(this.logs, zxid);
    const last = log && (await this.segmentsOf(log)).at(-1);
    // The newest file may end with a record that is being written.
    return unreadable.length > 0 || (last?.last === zxid && last.isFollowed && log !== this.logs.at(-1));
  }
}

/** A learner may log the same txns twice. If the second ones have a later time, they are different txns. */
function rejectReusedZxids(previous: Segment | undefined, next: Segment): void {
  if (previous === undefined || next.first > previous.last || next.firstTimeMs <= previous.timeMsMax) return;
  throw new HistoryUnavailableError(
    `${next.logName} uses the zxid ${zxidText(next.first)} for a second txn, so the files mix two different lineages`,
  );
}
