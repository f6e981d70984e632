import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";

const BLOCK_BYTES = 16 * 1024;
const EMPTY = new Uint8Array(0);

/** A committed txn in its serialized log form. */
export interface CommittedTxn {
  readonly zxid: Zxid;
  /** The payload of the record: header, body, digest. */
  readonly bytes: Uint8Array;
}

/**
 * A ring buffer of the last `commitLogCount` committed txns. A learner that is only slightly behind gets its DIFF from
 * here rather than from disk (quorum-protocol 3.4).
 */
export class CommittedLog {
  readonly #payloads: Uint8Array[] = [];
  /**
   * Kept separately from the payloads, because reading the zxid from the oldest object would miss the cache at every
   * append.
   */
  readonly #zxids: Float64Array;
  readonly #sizes: Int32Array;
  #before: Zxid | undefined;
  /** Copies share a block, because an allocation outside the heap for each txn slows down the replay of the log. */
  #block = new Uint8Array(0);
  #blockUsed = 0;
  #start = 0;
  #count = 0;
  #bytes = 0;
  readonly #budget: { readonly bufferBytesMax: number };

  /** @param budget older txns are dropped above its size, so that large writes do not stay in memory twice */
  constructor(capacity: number, budget = { bufferBytesMax: Number.POSITIVE_INFINITY }) {
    this.#budget = budget;
    this.#zxids = new Float64Array(Math.max(1, capacity));
    this.#sizes = new Int32Array(this.#zxids.length);
  }

  get count(): number {
    return this.#count;
  }

  /** The oldest zxid kept; 0 while there is none. */
  get zxidMin(): Zxid {
    return this.#zxidAt(0);
  }

  /** The newest zxid kept; 0 while there is none. */
  get zxidMax(): Zxid {
    return this.#count === 0 ? ZXID_ZERO : this.#zxidAt(this.#count - 1);
  }

  /** The zxid just before the oldest txn in the buffer, or undefined if the buffer is empty. */
  get zxidBefore(): Zxid | undefined {
    return this.#before;
  }

  /** Appends a copy of `bytes`. A txn whose zxid is not above the newest one is a duplicate and is ignored. */
  append(zxid: Zxid, bytes: Uint8Array, previous: Zxid): void {
    if (this.#blockUsed + bytes.length > this.#block.length) {
      this.#block = new Uint8Array(Math.max(BLOCK_BYTES, bytes.length));
      this.#blockUsed = 0;
    }
    const start = this.#blockUsed;
    this.#block.set(bytes, start);
    this.#blockUsed += bytes.length;
    this.appendOwned(zxid, this.#block.subarray(start, this.#blockUsed), previous);
  }

  /** Appends without copying, so `bytes` must not be modified afterwards. `previous` is the preceding txn's zxid. */
  appendOwned(zxid: Zxid, bytes: Uint8Array, previous: Zxid): void {
    if (this.#count > 0 && zxid <= this.zxidMax) return;
    if (this.#count === 0) this.#before = previous;
    if (this.#count === this.#zxids.length) this.#dropOldest();
    const slot = this.#slotOf(this.#count++);
    this.#zxids[slot] = zxid;
    this.#payloads[slot] = bytes;
    this.#bytes += this.#sizes[slot] = bytes.length;
    while (this.#bytes > this.#budget.bufferBytesMax && this.#count > 1) this.#dropOldest();
  }

  #dropOldest(): void {
    this.#before = this.zxidMin;
    this.#bytes -= this.#sizes[this.#start]!;
    this.#payloads[this.#start] = EMPTY;
    this.#start = this.#slotOf(1);
    this.#count--;
  }

  /** Iterates over the txns, oldest first. */
  *[Symbol.iterator](): Iterator<CommittedTxn> {
    for (let i = 0; i < this.#count; i++)
      yield { zxid: this.#zxidAt(i), bytes: this.#payloads[this.#slotOf(i)]! };
  }

  #zxidAt(index: number): Zxid {
    return this.#zxids[this.#slotOf(index)] as Zxid;
  }

  #slotOf(index: number): number {
    return (this.#start + index) % this.#zxids.length;
  }
}
