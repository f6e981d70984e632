import { invariant } from "../../base/invariant.ts";
import { allocateBlock } from "./blocks.ts";
import { bytesAt, NATIVE_BYTES_MIN } from "./copy-bytes.ts";
import { slotBytesOf } from "./size-class.ts";

const NONE = -1;
const IS_LITTLE_ENDIAN = new Uint8Array(Int32Array.of(1).buffer)[0] === 1;

/** A block of memory divided into slots of one size, which is a multiple of four. */
export class Slab {
  readonly bytes: Uint8Array;
  /** The same memory. The buffer is kept here because asking a typed array for it is a slow call. */
  readonly buffer: ArrayBuffer;
  readonly number: number;
  readonly sizeClass: number;
  readonly slotBytes: number;
  readonly slots: number;
  used = 0;
  /** Its index among the slabs of its size class that take new payloads, or -1. */
  roomAt: number = NONE;
  /** Whether compaction is moving its payloads elsewhere. */
  isEvacuating = false;
  /** A DataView of a returnable block would be three times as slow. */
  readonly #words: Int32Array;
  /** First free slot; each free slot holds the number of the next one in its first four bytes. */
  #freeHead = NONE;
  /** The first slot that has never been used. */
  #fresh = 0;

  constructor(number: number, sizeClass: number, slots: number, isReturnable: boolean) {
    this.number = number;
    this.sizeClass = sizeClass;
    this.slotBytes = slotBytesOf(sizeClass);
    this.slots = slots;
    const length = slots * this.slotBytes;
    this.buffer = allocateBlock(length, isReturnable);
    this.bytes = new Uint8Array(this.buffer, 0, length);
    this.#words = new Int32Array(this.buffer, 0, length / 4);
  }

  /** Returns a free slot. */
  take(): number {
    this.used++;
    const slot = this.#freeHead;
    if (slot === NONE) return this.#fresh++;
    this.#freeHead = this.#words[(slot * this.slotBytes) >> 2]!;
    return slot;
  }

  free(slot: number): void {
    invariant(this.used > 0 && slot < this.#fresh, "a slot that is not in use was freed");
    this.#words[(slot * this.slotBytes) >> 2] = this.#freeHead;
    this.#freeHead = slot;
    this.used--;
  }

  view(slot: number, length: number): Uint8Array {
    return new Uint8Array(this.buffer, slot * this.slotBytes, length);
  }

  copyIn(slot: number, source: DataView, from: number, length: number): void {
    const at = slot * this.slotBytes;
    if (length >= NATIVE_BYTES_MIN) {
      this.bytes.set(bytesAt(source, from, length), at);
      return;
    }
    const words = this.#words;
    let i = 0;
    for (; i + 4 <= length; i += 4) words[(at + i) >> 2] = source.getInt32(from + i, IS_LITTLE_ENDIAN);
    for (; i < length; i++) this.bytes[at + i] = source.getUint8(from + i);
  }

  copyOut(slot: number, length: number, target: DataView, to: number): void {
    if (length >= NATIVE_BYTES_MIN) {
      bytesAt(target, to, length).set(this.view(slot, length));
      return;
    }
    const at = slot * this.slotBytes;
    const words = this.#words;
    let i = 0;
    for (; i + 4 <= length; i += 4) target.setInt32(to + i, words[(at + i) >> 2]!, IS_LITTLE_ENDIAN);
    for (; i < length; i++) target.setUint8(to + i, this.bytes[at + i]!);
  }
}
