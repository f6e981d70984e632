import { invariant } from "../../base/invariant.ts";
import { allocateBlock } from "./blocks.ts";
import { bytesAt, copyBytes } from "./copy-bytes.ts";
import { slotBytesOf } from "./size-class.ts";

const NONE = -1;

/** A block of memory divided into slots of one size. */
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
  readonly #view: DataView;
  /** Copying a returnable block through a DataView would be three times as slow. */
  readonly #isReturnable: boolean;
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
    this.#view = new DataView(this.buffer, 0, length);
    this.#isReturnable = isReturnable;
  }

  /** Returns a free slot. */
  take(): number {
    this.used++;
    const slot = this.#freeHead;
    if (slot === NONE) return this.#fresh++;
    this.#freeHead = this.#view.getInt32(slot * this.slotBytes, true);
    return slot;
  }

  free(slot: number): void {
    invariant(this.used > 0 && slot < this.#fresh, "a slot that is not in use was freed");
    this.#view.setInt32(slot * this.slotBytes, this.#freeHead, true);
    this.#freeHead = slot;
    this.used--;
  }

  view(slot: number, length: number): Uint8Array {
    return new Uint8Array(this.buffer, slot * this.slotBytes, length);
  }

  copyIn(slot: number, source: DataView, from: number, length: number): void {
    if (this.#isReturnable) this.bytes.set(bytesAt(source, from, length), slot * this.slotBytes);
    else copyBytes(source, from, this.#view, slot * this.slotBytes, length);
  }

  copyOut(slot: number, length: number, target: DataView, to: number): void {
    if (this.#isReturnable) bytesAt(target, to, length).set(this.view(slot, length));
    else copyBytes(this.#view, slot * this.slotBytes, target, to, length);
  }
}
