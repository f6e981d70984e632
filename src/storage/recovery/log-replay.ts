import { JuteError } from "../../protocol/jute-reader.ts";
import { epochOf, follows, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { type LogName, pathIn } from "../directory/file-names.ts";
import type { LogEnd, LogRecord } from "../log/log-format.ts";
import { findRecord, type LogSource, visitRecords } from "../log/log-reader.ts";
import type { LogTail } from "../log/log-tail-repair.ts";
import type { DigestVerdict, RecoveryTarget } from "../snapshot/snapshot-port.ts";
import type { StartRejectedError } from "../start-rejected-error.ts";
import { type EpochGap, EpochGapFinder } from "./epoch-gap.ts";
import {
  type RejectionContext,
  rejectDamage,
  rejectGap,
  rejectNewer,
  rejectOrder,
  rejectUndecodable,
} from "./recovery-rejections.ts";
import type { SkippedSnapshot } from "./snapshot-load.ts";

export interface ReplayOptions extends LogSource {
  readonly directory: string;
  /** The log files that may hold records after the snapshot, oldest first. */
  readonly files: readonly LogName[];
  readonly target: RecoveryTarget;
  /** Zxid of the snapshot; 0 for an empty database. */
  readonly base: Zxid;
  /** What recovery has found so far, for error messages. */
  readonly context: RejectionContext;
}

export interface Replayed {
  readonly records: number;
  readonly tail: LogTail;
  /** Where the last record ends; undefined without one. */
  readonly end: { readonly name: string; readonly offset: number } | undefined;
  /** Where a file was taken to end although intact records follow, because sectors before them are zero. */
  readonly zeroed: { readonly path: string; readonly offset: number; readonly after: Zxid } | undefined;
  readonly epochGap: EpochGap | undefined;
  readonly notices: readonly string[];
}

/**
 * Replays the log after a snapshot and validates it. Every record must follow its predecessor, and an incomplete record
 * is accepted only where a crash could have left it. Anything else throws StartRejectedError. Nothing on disk is changed: the
 * necessary repairs are returned in `tail`.
 */
export async function replayLog(options: ReplayOptions): Promise<Replayed> {
  const replay = new LogReplay(options);
  for (const file of options.files) await replay.readFile(file);
  return replay.result();
}

class LogReplay {
  readonly #options: ReplayOptions;
  #lastZxid: Zxid;
  #records = 0;
  readonly #torn: { name: string; offset: number }[] = [];
  readonly #unterminated: { name: string; offset: number }[] = [];
  readonly #empty: string[] = [];
  readonly #notices: string[] = [];
  readonly #gaps = new EpochGapFinder(() => this.#checkDigest());
  #end: Replayed["end"];
  #zeroed: Replayed["zeroed"];
  /** An earlier file ends with a torn record: the next record must follow without a gap. */
  #tornBefore: { readonly path: string; readonly end: LogEnd } | undefined;

  constructor(options: ReplayOptions) {
    this.#options = options;
    this.#lastZxid = options.base;
  }

  result(): Replayed {
    const tail = {
      lastZxid: this.#lastZxid,
      torn: this.#torn,
      unterminated: this.#unterminated,
      empty: this.#empty,
    };
    return {
      records: this.#records,
      tail,
      end: this.#end,
      zeroed: this.#zeroed,
      epochGap: this.#gaps.gap,
      notices: this.#notices,
    };
  }

  async readFile({ name }: LogName): Promise<void> {
    const { directory, files } = this.#options;
    const path = pathIn(directory, name);
    let count = 0;
    const end = await visitRecords(this.#options, path, (record) => {
      count++;
      if (record.zxid > this.#lastZxid) return this.#take(record, path);
      if (this.#records > 0) return this.#takeRepeated(record, path);
    });
    this.#closeFile(name, path, end, count, name === files.at(-1)!.name);
  }

  #take(record: LogRecord, path: string): void {
    const { context } = this.#options;
    const last = this.#lastZxid;
    const isNewEpoch = epochOf(record.zxid) !== epochOf(last);
    const bridge = context.skipped.find(({ zxid }) => zxid > last && zxid < record.zxid);
    const isNext = follows(last, record.zxid) && bridge === undefined;
    if (!isNext && (this.#tornBefore !== undefined || !isNewEpoch)) {
      throw rejectGap(context, last, record, path, { torn: this.#tornBefore, bridge });
    }
    const before = isNewEpoch ? this.#checkDigest() : "unknown";
    // A standalone server, whose txns are of epoch 0, deletes stale ephemeral znodes without a txn.
    const wasStandalone = isNewEpoch && last > 0 && epochOf(last) === 0;
    if (isNewEpoch && !wasStandalone) this.#gaps.epochBegins({ path, after: last });
    this.#replay(record, path);
    this.#gaps.replayed();
    if (isNewEpoch) this.#checkEpoch(record, path, { isNext, before, bridge });
    // Zxids do not show whether the end of an epoch is missing, so only a record of the same epoch settles the doubt.
    if (this.#zeroed?.after === last && !isNewEpoch) this.#zeroed = undefined;
    this.#tornBefore = undefined;
    this.#lastZxid = record.zxid;
    this.#records++;
  }

  #checkDigest(): DigestVerdict {
    return this.#options.target.validateLastTxn?.() ?? "unknown";
  }

  #replay(record: LogRecord, path: string): void {
    try {
      this.#options.target.replay(record.bytes);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      throw rejectUndecodable(path, record, error);
    }
  }

  #damaged(file: string, offset: number, detail: string): StartRejectedError {
    return rejectDamage(this.#options.context, { file, offset, lastZxid: this.#lastZxid }, detail);
  }

  /**
   * Checks for missing txns at an epoch boundary, where zxids alone do not reveal a gap. Such gaps exist because Apache
   * keeps its old log when it receives a snapshot from its leader. One is suspected if the epoch does not start with
   * its first txn, if an unreadable snapshot lies between the two records, if the file before ends inside a record, or
   * if there is no snapshot at all. In those cases only the tree digest can show whether the log is complete.
   */
  #checkEpoch(
    record: LogRecord,
    path: string,
    {
      isNext,
      before,
      bridge,
    }: { isNext: boolean; before: DigestVerdict; bridge: SkippedSnapshot | undefined },
  ): void {
    const { context } = this.#options;
    const verdict = this.#checkDigest();
    const isCutOff = this.#tornBefore !== undefined && before === "agrees" && verdict === "differs";
    const isIntact = isNext && !isCutOff && (verdict !== "differs" || context.snapshot !== undefined);
    if (verdict !== "agrees" && !isIntact) {
      throw rejectGap(context, this.#lastZxid, record, path, { torn: this.#tornBefore, bridge });
    }
    if (verdict === "differs" && before !== "differs") {
      this.#notices.push(
        `${path}: txn ${zxidText(record.zxid)} has a digest that does not match the tree recovered up to ${zxidText(this.#lastZxid)}. If a ` +
          "snapshot was removed here, txns are missing: compare this server with the others",
      );
    }
  }

  /**
   * Handles a record whose zxid was already passed. A learner may log a proposal twice around a sync, so an identical
   * record is ignored. A different one stops the startup.
   */
  async #takeRepeated(record: LogRecord, path: string): Promise<void> {
    if (!(await this.#hasEarlierCopy(record, path))) {
      throw rejectOrder(this.#options.context, this.#lastZxid, record, path);
    }
    this.#notices.push(
      `${path} holds txn ${zxidText(record.zxid)} a second time at offset ${record.offset}: ignored`,
    );
  }

  /** Whether the log has an earlier record with the same zxid, length and checksum. It is slow but rarely needed. */
  async #hasEarlierCopy({ zxid, bytes, checksum, offset }: LogRecord, ownPath: string): Promise<boolean> {
    const isCopy = (other: LogRecord): boolean =>
      other.zxid === zxid && other.bytes.length === bytes.length && other.checksum === checksum;
    for (const { name } of this.#options.files) {
      const path = pathIn(this.#options.directory, name);
      // The search ends at the record itself, if not before.
      const { record: first } = await findRecord(this.#options, path, isCopy);
      if (first !== undefined) return path !== ownPath || first.offset < offset;
    }
    return false;
  }

  #closeFile(name: string, path: string, end: LogEnd, count: number, isNewest: boolean): void {
    if (count > 0) this.#end = { name, offset: end.offset };
    switch (end.kind) {
      case "clean":
        if (isNewest && count === 0) this.#empty.push(name);
        return;
      case "unterminated":
        this.#unterminated.push({ name, offset: end.offset });
        this.#notices.push(`${path}: ${end.detail}; by its checksum the record is complete, so it counts`);
        return;
      case "torn":
        this.#closeTorn(name, path, end, isNewest);
        return;
      case "newer":
        throw rejectNewer(path, end);
      case "foreign":
      case "corrupt":
        throw this.#damaged(path, end.offset, end.detail);
    }
  }

  #closeTorn(name: string, path: string, end: LogEnd, isNewest: boolean): void {
    const isHeaderTorn = end.offset === 0;
    if (isHeaderTorn && !isNewest) {
      throw this.#damaged(path, 0, "a file without a header that is not the newest");
    }
    if (isHeaderTorn) this.#empty.push(name);
    else this.#torn.push({ name, offset: end.offset });
    if (!isNewest) this.#tornBefore = { path, end };
    if (end.recordsAfter > 0) this.#zeroed ??= { path, offset: end.offset, after: this.#lastZxid };
    const later = end.recordsAfter > 0 ? `, with ${end.recordsAfter} later records of the same write` : "";
    this.#notices.push(
      `${path} ends with an incomplete write at offset ${end.offset} (${end.detail}); it was never acknowledged and is ` +
        `dropped${later}. The last txn is ${zxidText(this.#lastZxid)}`,
    );
  }
}
