import { invariant } from "../../base/invariant.ts";
import { allocateBlock, RETURNABLE_FROM_BYTES, releaseBlock } from "./blocks.ts";

const SEGMENT_BYTES = 2 * 1024 * 1024;
/** Segments are compacted while their gaps exceed this share of the payloads, plus one segment. */
const GAP_SHARE_MAX = 1 / 10;

/** A returnable block that payloads are appended to. Gaps are not reused, and pages beyond `end` take no memory. */
interface Segment {
  readonly buffer: ArrayBuffer;
  /** The numbers of its payloads. */
  readonly payloads: Set<number>;
  end: number;
  usedBytes: number;
}

/**
 * Stores the payloads that are too large for a slab, by number. In a large tree they share segments, so that their
 * memory can be returned to the system without being rounded up to whole pages.
 */
export class LargePayloads {
  readonly #views: (Uint8Array | undefined)[] = [];
  /** Undefined for a payload that has an allocation of its own. */
  readonly #segmentOf: (Segment | undefined)[] = [];
  readonly #unusedNumbers: number[] = [];
  /** The segments that take no more payloads. */
  readonly #closed = new Set<Segment>();
  #open: Segment | undefined;
  #bytesUsed = 0;
  #gapBytes = 0;

  get count(): number {
    return this.#views.length - this.#unusedNumbers.length;
  }

  get bytesUsed(): number {
    return this.#bytesUsed;
  }

  get bytesReserved(): number {
    return this.#bytesUsed + this.#gapBytes;
  }

  get isFragmented(): boolean {
    return this.#gapBytes > this.#bytesUsed * GAP_SHARE_MAX + SEGMENT_BYTES;
  }

  view(number: number): Uint8Array {
    return this.#views[number]!;
  }

  /** @param isVolatile gives it an allocation of its own, because it would soon leave a gap */
  allocate(length: number, isVolatile: boolean): number {
    const number = this.#unusedNumbers.pop() ?? this.#views.length;
    if (isVolatile || this.#bytesUsed < RETURNABLE_FROM_BYTES || length > SEGMENT_BYTES) {
      this.#views[number] = new Uint8Array(length);
      this.#segmentOf[number] = undefined;
    } else this.#append(number, length);
    this.#bytesUsed += length;
    return number;
  }

  free(number: number): void {
    const view = this.#views[number];
    invariant(view !== undefined, () => `large payload ${number} is freed twice`);
    const segment = this.#segmentOf[number];
    this.#bytesUsed -= view.length;
    if (segment !== undefined) this.#leave(segment, number, view.length);
    this.#views[number] = this.#segmentOf[number] = undefined;
    this.#unusedNumbers.push(number);
  }

  /** Moves about `bytesMax` out of the emptiest segment. Call it only while {@link isFragmented}. */
  compact(bytesMax: number): void {
    let emptiest: Segment | undefined;
    for (const segment of this.#closed)
      if (emptiest === undefined || segment.usedBytes * emptiest.end < emptiest.usedBytes * segment.end)
        emptiest = segment;
    let movedBytes = 0;
    for (const number of emptiest!.payloads) {
      const view = this.#views[number]!;
      const { length } = view;
      this.#append(number, length).set(view);
      this.#leave(emptiest!, number, length);
      movedBytes += length;
      if (movedBytes >= bytesMax) return;
    }
  }

  #append(number: number, length: number): Uint8Array {
    const segment = this.#withRoom(length);
    const view = new Uint8Array(segment.buffer, segment.end, length);
    segment.end += length;
    segment.usedBytes += length;
    segment.payloads.add(number);
    this.#views[number] = view;
    this.#segmentOf[number] = segment;
    return view;
  }

  #withRoom(length: number): Segment {
    const open = this.#open;
    if (open !== undefined && open.end + length <= SEGMENT_BYTES) return open;
    if (open !== undefined) this.#closed.add(open);
    this.#open = { buffer: allocateBlock(SEGMENT_BYTES), payloads: new Set(), end: 0, usedBytes: 0 };
    return this.#open;
  }

  #leave(segment: Segment, number: number, length: number): void {
    segment.payloads.delete(number);
    segment.usedBytes -= length;
    this.#gapBytes += length;
    if (segment.usedBytes > 0) return;
    this.#gapBytes -= segment.end;
    segment.end = 0;
    // The open segment starts over instead, or one znode that comes and goes would cost a segment every time.
    if (this.#closed.delete(segment)) releaseBlock(segment.buffer);
  }
}
