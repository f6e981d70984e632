import { invariant } from "../../base/invariant.ts";
import { BlockPool } from "./block-pool.ts";
import { RETURNABLE_FROM_BYTES } from "./blocks.ts";
import { bytesAt } from "./copy-bytes.ts";
import { LargePayloads } from "./large-payloads.ts";
import { LARGE_PAYLOAD_BYTES } from "./memory-costs.ts";
import { CLASS_COUNT, classOfLength, SLOT_BYTES_MAX, slotBytesOf } from "./size-class.ts";
import { Slab } from "./slab.ts";

/** An opaque handle to a payload: a slot in a slab if >= 0, or a large payload if < 0. */
export type PayloadRef = number;

const SLAB_BYTES_MIN = SLOT_BYTES_MAX;
const SLAB_BYTES_MAX = 256 * 1024;
/** Smaller slabs would lose too much by being rounded up to whole pages. */
const RESIZABLE_SLAB_BYTES_MIN = 64 * 1024;
/** Smaller payloads are read byte by byte, which is slow in a resizable block. */
const RESIZABLE_SLOT_BYTES_MIN = 256;
const SLOT_BITS = 15; // 256 KiB in slots of at least 8 bytes
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const SLABS_MAX = 1 << (31 - SLOT_BITS);
const NONE = -1;

/**
 * Stores the data and names of all znodes outside the JavaScript heap. Small payloads go into slab slots. Freed slots
 * are reused, empty slabs are released, and `compaction.ts` empties sparse ones. Zero-length payloads are not supported,
 * so the caller must handle them.
 */
export class PayloadArena {
  readonly large: LargePayloads = new LargePayloads();
  /** The bytes of all slots that have ever been freed. */
  freedBytes = 0;
  readonly #slabs: (Slab | undefined)[] = [];
  readonly #unusedSlabNumbers: number[] = [];
  /** By size class: the slabs that have a free slot and are not being evacuated. */
  readonly #withRoom: Slab[][] = Array.from({ length: CLASS_COUNT }, () => []);
  /** By size class: the slots in use. */
  readonly #slotsUsed = new Int32Array(CLASS_COUNT);
  #slabBytes = 0;
  #slotBytesUsed = 0;
  #evacuating = 0;
  readonly #pool: BlockPool;

  constructor(pool = new BlockPool()) {
    this.#pool = pool;
  }

  /** The total memory allocated, in bytes, including free slots. */
  get bytesReserved(): number {
    return this.#slabBytes + this.large.bytesReserved;
  }

  /** The bytes of all slots and large payloads that are in use. */
  get bytesUsed(): number {
    return this.#slotBytesUsed + this.large.bytesUsed;
  }

  get freeSlotBytes(): number {
    return this.#slabBytes - this.#slotBytesUsed;
  }

  /** The estimated size of the objects that describe the large payloads. */
  get heapBytes(): number {
    return this.large.count * LARGE_PAYLOAD_BYTES;
  }

  /** The share of the slab numbers that is in use. It leaves a margin for members whose slabs are less full. */
  get slabFullness(): number {
    return (this.#slabs.length - this.#unusedSlabNumbers.length) / (SLABS_MAX * 0.875);
  }

  /** Whether any slab still has payloads to {@link evacuate}. */
  get isEvacuating(): boolean {
    return this.#evacuating > 0;
  }

  /** Allocates `length` bytes, which must be more than 0. The contents are not initialized. */
  allocate(length: number): PayloadRef {
    if (length > SLOT_BYTES_MAX) return ~this.large.allocate(length, false);
    const sizeClass = classOfLength(length);
    const room = this.#withRoom[sizeClass]!;
    const slab = room.length > 0 ? room[room.length - 1]! : this.#addSlab(sizeClass);
    const slot = slab.take();
    this.#slotsUsed[sizeClass]!++;
    this.#slotBytesUsed += slab.slotBytes;
    if (slab.used === slab.slots) {
      room.pop();
      slab.roomAt = NONE;
    }
    return (slab.number << SLOT_BITS) | slot;
  }

  /** Stores a copy of `bytes`, which must not be empty. */
  store(bytes: Uint8Array): PayloadRef {
    return this.#fill(this.allocate(bytes.length), bytes);
  }

  /** Replaces a payload of `length` bytes by a copy of `bytes`, which must not be empty, in place if possible. */
  replace(ref: PayloadRef, length: number, bytes: Uint8Array): PayloadRef {
    const isLarge = bytes.length > SLOT_BYTES_MAX;
    const fits =
      ref < 0 || isLarge ? length === bytes.length : classOfLength(length) === classOfLength(bytes.length);
    if (fits) return this.#fill(ref, bytes);
    this.free(ref);
    return ref < 0 && isLarge
      ? this.#fill(~this.large.allocate(bytes.length, true), bytes)
      : this.store(bytes);
  }

  #fill(ref: PayloadRef, bytes: Uint8Array): PayloadRef {
    this.bytesOf(ref).set(bytes, this.offsetOf(ref));
    return ref;
  }

  free(ref: PayloadRef): void {
    if (ref < 0) {
      this.large.free(~ref);
      return;
    }
    const slab = this.#slabs[ref >> SLOT_BITS];
    invariant(slab !== undefined, "a payload that is in no slab was freed");
    slab.free(ref & SLOT_MASK);
    this.#slotsUsed[slab.sizeClass]!--;
    this.#slotBytesUsed -= slab.slotBytes;
    if (slab.isEvacuating) {
      if (slab.used === 0) this.#removeSlab(slab);
      return;
    }
    this.freedBytes += slab.slotBytes;
    const room = this.#withRoom[slab.sizeClass]!;
    if (slab.roomAt === NONE) slab.roomAt = room.push(slab) - 1;
    // Keep the last slab with free slots, or creating and deleting one znode would allocate a slab every time.
    if (slab.used === 0 && room.length > 1) this.#removeSlab(slab);
  }

  /** Returns the block that contains the payload. Use {@link offsetOf} to find it there. */
  bytesOf(ref: PayloadRef): Uint8Array {
    return ref < 0 ? this.large.view(~ref) : this.#slabs[ref >> SLOT_BITS]!.bytes;
  }

  /** Returns the payload's offset within {@link bytesOf}. */
  offsetOf(ref: PayloadRef): number {
    return ref < 0 ? 0 : (ref & SLOT_MASK) * this.#slabs[ref >> SLOT_BITS]!.slotBytes;
  }

  /** A view of the payload; valid until it is freed, overwritten or moved. */
  view(ref: PayloadRef, length: number): Uint8Array {
    return ref < 0 ? this.large.view(~ref) : this.#slabs[ref >> SLOT_BITS]!.view(ref & SLOT_MASK, length);
  }

  /** Like {@link store}, for `length` bytes from offset `from` of `source`. */
  storeRange(source: DataView, from: number, length: number): PayloadRef {
    const ref = this.allocate(length);
    if (ref < 0) this.large.view(~ref).set(bytesAt(source, from, length));
    else this.#slabs[ref >> SLOT_BITS]!.copyIn(ref & SLOT_MASK, source, from, length);
    return ref;
  }

  /** Copies the payload, which has `length` bytes, to offset `to` of `target`. */
  copyOut(ref: PayloadRef, length: number, target: DataView, to: number): void {
    if (ref < 0) bytesAt(target, to, length).set(this.large.view(~ref));
    else this.#slabs[ref >> SLOT_BITS]!.copyOut(ref & SLOT_MASK, length, target, to);
  }

  /**
   * Closes the sparse slabs to new payloads, if emptying them would gain at least `gainBytesMin`. The owners of all
   * payloads must then be passed to {@link evacuate}.
   */
  beginEvacuation(gainBytesMin: number): void {
    const sparse = this.#withRoom.flatMap((_, sizeClass) => this.#sparseSlabs(sizeClass));
    if (sparse.reduce((sum, slab) => sum + (slab.slots - slab.used) * slab.slotBytes, 0) < gainBytesMin)
      return;
    for (const slab of sparse) {
      this.#closeSlab(slab);
      slab.isEvacuating = true;
      this.#evacuating++;
      if (slab.used === 0) this.#removeSlab(slab);
    }
  }

  /** Moves the payload if its slab is being evacuated, and returns where it is now. */
  evacuate(ref: PayloadRef, length: number): PayloadRef {
    if (ref < 0 || !this.#slabs[ref >> SLOT_BITS]!.isEvacuating) return ref;
    const moved = this.store(this.view(ref, length));
    this.free(ref);
    return moved;
  }

  /** The slabs that are not needed if the fullest ones take all payloads. One that is far too large is among them. */
  #sparseSlabs(sizeClass: number): Slab[] {
    const room = this.#withRoom[sizeClass]!;
    // Sorting plain numbers is several times faster than sorting with a comparator.
    const byFullness = Int32Array.from(
      room,
      (slab, at) => (((slab.used / slab.slots) * 0x7fff) << 16) | at,
    ).sort();
    const spareSlots = this.#slotsOfNewSlab(sizeClass);
    let needed = room.reduce((sum, { used }) => sum + used, 0);
    const sparse: Slab[] = [];
    for (const key of byFullness.reverse()) {
      const slab = room[key & 0xffff]!;
      if (needed > 0 && slab.slots <= needed + spareSlots) needed -= slab.slots;
      else sparse.push(slab);
    }
    return sparse;
  }

  /** Slabs grow with their size class, so that a rarely used class does not reserve much. */
  #slotsOfNewSlab(sizeClass: number): number {
    const slotBytes = slotBytesOf(sizeClass);
    const bytes = Math.min(
      SLAB_BYTES_MAX,
      Math.max(SLAB_BYTES_MIN, (this.#slotsUsed[sizeClass]! * slotBytes) / 2),
    );
    return Math.floor(bytes / slotBytes);
  }

  #addSlab(sizeClass: number): Slab {
    const number = this.#unusedSlabNumbers.pop() ?? this.#slabs.length;
    invariant(
      number < SLABS_MAX,
      `more than ${SLABS_MAX} slabs of ${SLAB_BYTES_MAX} bytes of small payloads`,
    );
    const slots = this.#slotsOfNewSlab(sizeClass);
    const bytes = slots * slotBytesOf(sizeClass);
    const isResizable =
      this.#slabBytes >= RETURNABLE_FROM_BYTES &&
      bytes >= RESIZABLE_SLAB_BYTES_MIN &&
      slotBytesOf(sizeClass) >= RESIZABLE_SLOT_BYTES_MIN;
    const slab = new Slab(number, sizeClass, slots, isResizable ? undefined : this.#pool);
    this.#slabs[number] = slab;
    slab.roomAt = this.#withRoom[sizeClass]!.push(slab) - 1;
    this.#slabBytes += bytes;
    return slab;
  }

  #closeSlab(slab: Slab): void {
    const room = this.#withRoom[slab.sizeClass]!;
    const last = room.pop()!;
    if (last !== slab) {
      room[slab.roomAt] = last;
      last.roomAt = slab.roomAt;
    }
    slab.roomAt = NONE;
  }

  #removeSlab(slab: Slab): void {
    if (slab.isEvacuating) this.#evacuating--;
    else this.#closeSlab(slab);
    this.#slabs[slab.number] = undefined;
    this.#unusedSlabNumbers.push(slab.number);
    this.#slabBytes -= slab.slots * slab.slotBytes;
    slab.release();
  }
}
