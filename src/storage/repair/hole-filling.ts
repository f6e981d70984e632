import { Buffer } from "node:buffer";
import { counterOf, epochOf, follows, nextZxid, type Zxid } from "../../protocol/zxid.ts";
import { countRecords } from "../log/log-damage.ts";
import { CHECKSUM_AT, LOG_HEADER, RECORD_HEAD_BYTES, TIME_AT, ZXID_AT } from "../log/log-format.ts";
import { DonorPositions } from "./donor-positions.ts";
import { type FramedRecord, framedRecordAt } from "./framed-records.ts";
import { type LogHole, ZEROS_AT_END_MAX } from "./log-hole.ts";

/** The bytes that a hole held before the damage. */
export interface Filling {
  readonly bytes: Buffer;
  readonly records: number;
}

/** The places of the checksum, the zxid and the time in a record. */
const IDENTIFYING_FIELDS = [
  [CHECKSUM_AT, CHECKSUM_AT + 4],
  [RECORD_HEAD_BYTES + ZXID_AT, RECORD_HEAD_BYTES + ZXID_AT + 8],
  [RECORD_HEAD_BYTES + TIME_AT, RECORD_HEAD_BYTES + TIME_AT + 8],
] as const;

/** A copy, and its offset in the remains of the hole. */
interface Placed extends FramedRecord {
  readonly at: number;
}

/**
 * Fills a hole in a log with other servers' copies of its records. Their logs can differ from this one in txns that
 * were never committed, so each copy must be proven to be the lost record. Decision 44 explains the proofs.
 */
export class HoleFilling {
  readonly hole: LogHole;
  readonly donors: DonorPositions;
  readonly #copies = new Map<Zxid, FramedRecord>();
  /** The copies that are the first txn of their epoch. Each of them can follow any txn of an earlier epoch. */
  readonly #epochStarts: FramedRecord[] = [];
  #chain: Placed[] = [];
  #result: Filling | undefined;

  constructor(hole: LogHole) {
    this.hole = hole;
    const start = hole.previous ?? ((hole.file.zxid - 1) as Zxid);
    this.donors = new DonorPositions(start, Math.min(hole.usedBytes + ZEROS_AT_END_MAX, hole.remains.length));
    this.#fill();
  }

  /** Undefined until the whole hole is filled and proven. */
  get result(): Filling | undefined {
    return this.#result;
  }

  /** The records that are needed next from a server are those above this zxid. Undefined if it has no more to give. */
  wantedFrom(sid: number): Zxid | undefined {
    return this.donors.wantedFrom(sid);
  }

  /** Takes records from another server's log. Returns whether any of them is new. */
  offer(records: readonly FramedRecord[], sid: number): boolean {
    const known = this.#copies.size;
    for (const record of records) {
      this.donors.advance(sid, record);
      if (this.#copies.has(record.zxid)) continue;
      this.#copies.set(record.zxid, record);
      if (counterOf(record.zxid) === 1) this.#epochStarts.push(record);
    }
    if (this.#result === undefined) this.#fill();
    return this.#copies.size > known;
  }

  /** Starts from the beginning each time, because a new copy may fit better than one that was chosen before. */
  #fill(): void {
    const { offset, remains, usedBytes } = this.hole;
    const header = offset === 0 ? LOG_HEADER : Buffer.alloc(0);
    let { previous } = this.hole;
    let at = header.length;
    this.#chain = [];
    while (at < Math.min(usedBytes, remains.length) && framedRecordAt(remains, at) === undefined) {
      const copy = this.#choose(previous, at);
      if (copy === undefined) return;
      this.#chain.push({ ...copy, at });
      previous = copy.zxid;
      at += copy.frame.length;
    }
    if (!this.#fits(previous, at) || !this.#isProven(framedRecordAt(remains, at)?.zxid)) return;
    const bytes = Buffer.concat([header, ...this.#chain.map(({ frame }) => frame)]);
    this.#result = { bytes, records: this.#chain.length };
  }

  #choose(previous: Zxid | undefined, at: number): FramedRecord | undefined {
    if (previous === undefined) return this.#copies.get(this.hole.file.zxid);
    const next = this.#copies.get(nextZxid(previous));
    const starts = this.#epochStarts.filter(({ zxid }) => follows(previous, zxid));
    const candidates = next === undefined ? starts : [next, ...starts];
    return candidates.find(({ frame }) => this.#resembles(frame, at)) ?? candidates[0];
  }

  /**
   * Whether the fetched records, which end at `end` with the txn `last`, fill the hole exactly without overwriting an
   * intact record.
   */
  #fits(last: Zxid | undefined, end: number): boolean {
    const { remains, usedBytes, file } = this.hole;
    if (end === 0 || end > remains.length || countRecords(remains.subarray(0, end)) > 0) return false;
    const following = framedRecordAt(remains, end);
    if (following === undefined)
      return this.#chain.length > 0 && end >= usedBytes && end - usedBytes <= ZEROS_AT_END_MAX;
    return last === undefined ? following.zxid === file.zxid : follows(last, following.zxid);
  }

  /** @param following the intact record after the hole, if there is one */
  #isProven(following: Zxid | undefined): boolean {
    const { previous, file, isInLastEpoch } = this.hole;
    return this.#chain.every(({ zxid, frame, at }, index) => {
      if (this.#resembles(frame, at)) return true;
      // Every standalone server counts in epoch 0, so such a zxid does not identify a txn.
      if (epochOf(zxid) === 0) return false;
      if (zxid === file.zxid || (this.#chain[index + 1]?.zxid ?? following) === nextZxid(zxid)) return true;
      return isInLastEpoch && epochOf(zxid) === epochOf(previous ?? file.zxid);
    });
  }

  /** One field is not enough: a single flipped bit can turn a zxid into that of another epoch's first txn. */
  #resembles(frame: Buffer, at: number): boolean {
    const damaged = this.hole.remains.subarray(at);
    const equal = IDENTIFYING_FIELDS.filter(([from, to]) =>
      frame.subarray(from, to).equals(damaged.subarray(from, to)),
    );
    return equal.length >= 2;
  }
}
