import { invariant } from "../../base/invariant.ts";
import type { Block, BlockPool } from "./block-pool.ts";
import { allocateBlock, releaseBlock } from "./blocks.ts";
import { bytesAt, copyBytes } from "./copy-bytes.ts";
import { slotBytesOf } from "./size-class.ts";

const NONE = -1;

/** A block of memory divided into slots of one size. */
export class Slab {
  bytes!: Uint8Array;
  readonly number: number;
  readonly sizeClass: number;
  readonly slotBytes: number;
  readonly slots: number;
  used = 0;
  /** Its index among the slabs of its size class that take new payloads, or -1. */
  roomAt: number = NONE;
  /** Whether compaction is moving its payloads elsewhere. */
  isEvacuating = false;
  /** The same memory as `bytes`. It is kept here because asking a typed array for its buffer is a slow call. */
  readonly #block: Block;
  #view!: DataView;
  /** Undefined for a resizable block, which would be three times as slow to copy through a DataView. */
  readonly #pool: BlockPool | undefined;
  /** First free slot; each free slot holds the number of the next one in its first four bytes. */
  #freeHead = NONE;
  /** The first slot that has never been used. */
  #fresh = 0;

  /** @param pool without one, the slab gets a resizable block */
  constructor(number: number, sizeClass: number, slots: number, pool: BlockPool | undefined) {
    this.number = number;
    this.sizeClass = sizeClass;
    this.slotBytes = slotBytesOf(sizeClass);
    this.slots = slots;
    const bytes = slots * this.slotBytes;
    const moved = (): void => {
      this.bytes = new Uint8Array(this.#block.buffer, this.#block.offset, bytes);
      this.#view = new DataView(this.#block.buffer, this.#block.offset, bytes);
    };
    this.#pool = pool;
    this.#block = pool?.allocate(bytes, moved) ?? {
      buffer: allocateBlock(bytes),
      offset: 0,
      bytes,
      region: undefined,
      moved,
    };
    moved();
  }

  /** Gives up the memory. */
  release(): void {
    if (this.#pool === undefined) releaseBlock(this.#block.buffer);
    else this.#pool.free(this.#block);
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
    return new Uint8Array(this.#block.buffer, this.#block.offset + slot * this.slotBytes, length);
  }

  copyIn(slot: number, source: DataView, from: number, length: number): void {
    if (this.#pool === undefined) this.bytes.set(bytesAt(source, from, length), slot * this.slotBytes);
    else copyBytes(source, from, this.#view, slot * this.slotBytes, length);
  }

  copyOut(slot: number, length: number, target: DataView, to: number): void {
    if (this.#pool === undefined) bytesAt(target, to, length).set(this.view(slot, length));
    else copyBytes(this.#view, slot * this.slotBytes, target, to, length);
  }
}
