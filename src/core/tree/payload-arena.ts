import { invariant } from "../../base/invariant.ts";
import { bytesAt, copyBytes } from "./copy-bytes.ts";
import { LARGE_PAYLOAD_BYTES } from "./memory-costs.ts";
import { CLASS_COUNT, classOfLength, SLOT_BYTES_MAX, slotBytesOf } from "./size-class.ts";

/** An opaque handle to a payload: a slot in a slab if >= 0, or a separately allocated block if < 0. */
export type PayloadRef = number;

const SLAB_BYTES = 256 * 1024;
/** The first slab of each size class is small. Otherwise an empty tree would reserve almost a megabyte. */
const FIRST_SLAB_BYTES = SLOT_BYTES_MAX;
const SLOT_BITS = 15; // 256 KiB in slots of at least 8 bytes
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const SLABS_MAX = 1 << (31 - SLOT_BITS);
const NONE = -1;

/** A block of memory divided into slots of one size. */
interface Slab {
  readonly bytes: Uint8Array;
  /** The same memory. The buffer is kept here because asking a typed array for it is a slow call. */
  readonly buffer: ArrayBuffer;
  readonly view: DataView;
  readonly sizeClass: number;
  readonly slotBytes: number;
  readonly slots: number;
  /** First free slot; each free slot holds the number of the next one in its first four bytes. */
  freeHead: number;
  /** The first slot that has never been used. */
  fresh: number;
  used: number;
  /** This slab's index in its size class's `#withRoom` list, or NONE if the slab is full. */
  roomAt: number;
}

/**
 * Stores the data and names of all znodes outside the JavaScript heap. Small payloads go into slab slots, and large
 * ones get their own allocation. Freed slots are reused, and empty slabs are released. Zero-length payloads are not
 * supported, so the caller must handle them.
 */
export class PayloadArena {
  readonly #slabs: (Slab | undefined)[] = [];
  readonly #unusedSlabNumbers: number[] = [];
  /** By size class: numbers of the slabs that have a free slot. */
  readonly #withRoom: number[][] = Array.from({ length: CLASS_COUNT }, () => []);
  /** The size classes that have had a slab. */
  readonly #begun = new Set<number>();
  readonly #large: (Uint8Array | undefined)[] = [];
  readonly #unusedLarge: number[] = [];
  #bytesReserved = 0;
  /** The bytes of all slots and large payloads that are in use. */
  #bytesUsed = 0;

  /** The total memory allocated, in bytes, including free slots. */
  get bytesReserved(): number {
    return this.#bytesReserved;
  }

  get bytesUsed(): number {
    return this.#bytesUsed;
  }

  /** The estimated size of the objects that describe the large payloads. */
  get heapBytes(): number {
    return (this.#large.length - this.#unusedLarge.length) * LARGE_PAYLOAD_BYTES;
  }

  /** The share of the slab numbers that is in use. It leaves a margin for members whose slabs are less full. */
  get slabFullness(): number {
    return (this.#slabs.length - this.#unusedSlabNumbers.length) / (SLABS_MAX * 0.875);
  }

  /** Allocates `length` bytes, which must be more than 0. The contents are not initialized. */
  allocate(length: number): PayloadRef {
    if (length > SLOT_BYTES_MAX) return this.#allocateLarge(length);
    const sizeClass = classOfLength(length);
    const room = this.#withRoom[sizeClass]!;
    const number = room.length > 0 ? room[room.length - 1]! : this.#addSlab(sizeClass);
    const slab = this.#slabs[number]!;
    const slot = takeSlot(slab);
    this.#bytesUsed += slab.slotBytes;
    if (slab.used === slab.slots) {
      room.pop();
      slab.roomAt = NONE;
    }
    return (number << SLOT_BITS) | slot;
  }

  /** Stores a copy of `bytes`, which must not be empty. */
  store(bytes: Uint8Array): PayloadRef {
    const ref = this.allocate(bytes.length);
    this.bytesOf(ref).set(bytes, this.offsetOf(ref));
    return ref;
  }

  /** Whether a payload of `from` bytes may be overwritten in place by one of `to` bytes. */
  fits(from: number, to: number): boolean {
    if (from > SLOT_BYTES_MAX || to > SLOT_BYTES_MAX) return from === to;
    return classOfLength(from) === classOfLength(to);
  }

  free(ref: PayloadRef): void {
    if (ref < 0) {
      this.#freeLarge(~ref);
      return;
    }
    const number = ref >> SLOT_BITS;
    const slab = this.#slabs[number];
    invariant(slab !== undefined, () => `payload ${ref} is in no slab`);
    putSlot(slab, ref & SLOT_MASK);
    this.#bytesUsed -= slab.slotBytes;
    const room = this.#withRoom[slab.sizeClass]!;
    if (slab.roomAt === NONE) {
      slab.roomAt = room.length;
      room.push(number);
    }
    // Keep the last slab with free slots, or creating and deleting one znode would allocate a slab every time.
    if (slab.used === 0 && room.length > 1) this.#removeSlab(number, slab, room);
  }

  /** Returns the block that contains the payload. Use {@link offsetOf} to find it there. */
  bytesOf(ref: PayloadRef): Uint8Array {
    return ref < 0 ? this.#large[~ref]! : this.#slabs[ref >> SLOT_BITS]!.bytes;
  }

  /** Returns the payload's offset within {@link bytesOf}. */
  offsetOf(ref: PayloadRef): number {
    return ref < 0 ? 0 : (ref & SLOT_MASK) * this.#slabs[ref >> SLOT_BITS]!.slotBytes;
  }

  /** A view of the payload; valid until it is freed or overwritten. */
  view(ref: PayloadRef, length: number): Uint8Array {
    if (ref < 0) return this.#large[~ref]!;
    const slab = this.#slabs[ref >> SLOT_BITS]!;
    return new Uint8Array(slab.buffer, (ref & SLOT_MASK) * slab.slotBytes, length);
  }

  /** Like {@link store}, for `length` bytes from offset `from` of `source`. */
  storeRange(source: DataView, from: number, length: number): PayloadRef {
    const ref = this.allocate(length);
    if (ref < 0) this.#large[~ref]!.set(bytesAt(source, from, length));
    else copyBytes(source, from, this.#slabs[ref >> SLOT_BITS]!.view, this.offsetOf(ref), length);
    return ref;
  }

  /** Copies the payload, which has `length` bytes, to offset `to` of `target`. */
  copyOut(ref: PayloadRef, length: number, target: DataView, to: number): void {
    if (ref < 0) bytesAt(target, to, length).set(this.#large[~ref]!);
    else copyBytes(this.#slabs[ref >> SLOT_BITS]!.view, this.offsetOf(ref), target, to, length);
  }

  #allocateLarge(length: number): PayloadRef {
    const index = this.#unusedLarge.pop() ?? this.#large.length;
    this.#large[index] = new Uint8Array(length);
    this.#bytesReserved += length;
    this.#bytesUsed += length;
    return ~index;
  }

  #freeLarge(index: number): void {
    const block = this.#large[index];
    invariant(block !== undefined, `large payload ${index} is freed twice`);
    this.#bytesReserved -= block.length;
    this.#bytesUsed -= block.length;
    this.#large[index] = undefined;
    this.#unusedLarge.push(index);
  }

  #addSlab(sizeClass: number): number {
    const number = this.#unusedSlabNumbers.pop() ?? this.#slabs.length;
    invariant(number < SLABS_MAX, `more than ${SLABS_MAX} slabs of ${SLAB_BYTES} bytes of small payloads`);
    const slotBytes = slotBytesOf(sizeClass);
    const room = this.#withRoom[sizeClass]!;
    const buffer = new ArrayBuffer(this.#begun.has(sizeClass) ? SLAB_BYTES : FIRST_SLAB_BYTES);
    this.#begun.add(sizeClass);
    this.#slabs[number] = {
      bytes: new Uint8Array(buffer),
      buffer,
      view: new DataView(buffer),
      sizeClass,
      slotBytes,
      slots: Math.floor(buffer.byteLength / slotBytes),
      freeHead: NONE,
      fresh: 0,
      used: 0,
      roomAt: room.length,
    };
    room.push(number);
    this.#bytesReserved += buffer.byteLength;
    return number;
  }

  #removeSlab(number: number, slab: Slab, room: number[]): void {
    const last = room.pop()!;
    if (last !== number) {
      room[slab.roomAt] = last;
      this.#slabs[last]!.roomAt = slab.roomAt;
    }
    this.#slabs[number] = undefined;
    this.#unusedSlabNumbers.push(number);
    this.#bytesReserved -= slab.buffer.byteLength;
  }
}

function takeSlot(slab: Slab): number {
  slab.used++;
  const slot = slab.freeHead;
  if (slot === NONE) return slab.fresh++;
  slab.freeHead = slab.view.getInt32(slot * slab.slotBytes, true);
  return slot;
}

function putSlot(slab: Slab, slot: number): void {
  invariant(slab.used > 0 && slot < slab.fresh, () => `slot ${slot} is not in use`);
  slab.view.setInt32(slot * slab.slotBytes, slab.freeHead, true);
  slab.freeHead = slot;
  slab.used--;
}
