import { invariant } from "../../base/invariant.ts";
import { type Block, BlockPool } from "./block-pool.ts";
import { nameEquals } from "./node-name.ts";
import { IntField, type NodeRows } from "./node-rows.ts";
import type { PayloadArena } from "./payload-arena.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

/** The number of slots in a new segment. A slot is two int32 values: the hash, and the row plus one (0 = free). */
const SLOTS = 2048;
/** The load factor at which a segment is split or enlarged, to keep probe sequences short. */
const LOAD_MAX = 0.75;
/** A segment is halved below this load factor, until it has {@link SLOTS_MIN} slots. */
const LOAD_MIN = 0.25;
const SLOTS_MIN = 16;
/** The number of low hash bits that select a slot within a segment. The bits above them index the directory. */
const SLOT_BITS = 11;
const DEPTH_MAX = 32 - SLOT_BITS;
/** The directory doubles only if segments average this many rows, so crafted names cannot make it grow unboundedly. */
const ROWS_PER_SEGMENT_MIN = SLOTS / 8;
const FNV_PRIME = 0x01000193;

class Segment {
  block: Block;
  slots: Int32Array;
  /** Number of slots minus one. */
  mask: number;
  used = 0;
  /** The local depth: how many directory bits are the same in the hashes of all rows of this segment. */
  depth: number;
  readonly #pool: BlockPool;

  constructor(pool: BlockPool, depth: number, slotCount: number) {
    this.#pool = pool;
    this.depth = depth;
    this.mask = slotCount - 1;
    this.block = this.#allocate();
    this.slots = this.#view();
  }

  /** Gives the segment `slotCount` new slots, a power of two, and puts each row into the segment that `place` returns. */
  rehash(slotCount: number, place: (hash: number) => Segment): void {
    const { block, slots } = this;
    this.mask = slotCount - 1;
    this.used = 0;
    this.block = this.#allocate();
    this.slots = this.#view();
    for (let at = 0; at < slots.length; at += 2)
      if (slots[at + 1] !== 0) put(place(slots[at]!), slots[at]!, slots[at + 1]! - 1);
    this.#pool.free(block);
  }

  #allocate(): Block {
    return this.#pool.allocate((this.mask + 1) * 8, () => {
      this.slots = this.#view();
    });
  }

  #view(): Int32Array {
    return new Int32Array(this.block.buffer, this.block.offset, (this.mask + 1) * 2);
  }
}

/**
 * Finds a child by its parent's row and its name. One table serves the whole tree, so its size depends only on the
 * number of znodes and not on the tree's shape. A leaf needs no table of its own.
 *
 * It is an extendible hash table: a directory of segments that each use open addressing. It grows by splitting one
 * segment at a time, so an insertion never rehashes everything. Slots store the hash, so a miss normally reads no row.
 * If names were crafted to collide and splitting cannot help, the segment is enlarged instead, which is slower but
 * still correct. Segments are never merged. They shrink when rows are removed, which gives nearly all memory back.
 */
export class ChildIndex {
  readonly #rows: NodeRows;
  readonly #arena: PayloadArena;
  readonly #seed: number;
  readonly #pool: BlockPool;
  #directory: Segment[];
  #count = 0;
  #slotCount = SLOTS;
  #depth = 0;
  #depthMask = 0;
  /** Meaningless. It is stored only so that the compiler cannot drop the reads of {@link prefetch}. */
  #prefetched = 0;

  /** @param seed any int32, ideally secret so that clients cannot craft collisions. It affects only speed. */
  constructor(rows: NodeRows, arena: PayloadArena, seed: number, pool = new BlockPool()) {
    this.#pool = pool;
    this.#directory = [new Segment(pool, 0, SLOTS)];
    this.#rows = rows;
    this.#arena = arena;
    this.#seed = seed;
  }

  /** The bytes of all slots. */
  get bytes(): number {
    return this.#slotCount * 8;
  }

  /** The child of `parent` named `path[start … end)`. Allocates nothing. */
  find(parent: NodeRef, path: string, start: number, end: number): NodeRef {
    const hash = hashName(this.#seed, parent, path, start, end);
    const { slots, mask } = this.#segmentOf(hash);
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const row = slots[slot * 2 + 1]! - 1;
      if (row < 0) return NO_NODE;
      if (slots[slot * 2] === hash && this.#is(row, parent, path, start, end)) return row;
    }
  }

  /** Adds a row, a child of `parent` named `path[start … end)`, which is not in the index yet. */
  insert(row: NodeRef, parent: NodeRef, path: string, start: number, end: number): void {
    this.insertHashed(row, hashName(this.#seed, parent, path, start, end));
  }

  /** The hash of a child of `parent` named `path[start … end)`. */
  hashOf(parent: NodeRef, path: string, start: number, end: number): number {
    return hashName(this.#seed, parent, path, start, end);
  }

  /** The hash of a child of `parent` whose name is the ASCII text in `view[start … end)`. */
  hashOfAscii(parent: NodeRef, view: DataView, start: number, end: number): number {
    let hash = firstHash(this.#seed, parent);
    for (let i = start; i < end; i++) hash = Math.imul(hash ^ view.getUint8(i), FNV_PRIME);
    return mixed(hash);
  }

  /**
   * Reads the slots of the first `count` hashes into the processor's cache. In this short loop the cache misses
   * overlap, whereas each insertion would wait for its own.
   */
  prefetch(hashes: Int32Array, count: number): void {
    let seen = this.#prefetched;
    for (let i = 0; i < count; i++) {
      const { slots, mask } = this.#segmentOf(hashes[i]!);
      seen |= slots[(hashes[i]! & mask) * 2 + 1]!;
    }
    this.#prefetched = seen;
  }

  /** Whether any row has this hash. */
  hasHash(hash: number): boolean {
    const { slots, mask } = this.#segmentOf(hash);
    for (let slot = hash & mask; slots[slot * 2 + 1] !== 0; slot = (slot + 1) & mask) {
      if (slots[slot * 2] === hash) return true;
    }
    return false;
  }

  /** Like {@link insert}, with a hash from {@link hashOfAscii}. */
  insertHashed(row: NodeRef, hash: number): void {
    let segment = this.#segmentOf(hash);
    while (segment.used >= (segment.mask + 1) * LOAD_MAX) {
      if (this.#mayDivide(segment)) this.#divide(segment, hash);
      else this.#resize(segment, (segment.mask + 1) * 2);
      segment = this.#segmentOf(hash);
    }
    put(segment, hash, row);
    this.#count++;
  }

  /** Removes a row, which must be in the index under this parent and name. */
  remove(row: NodeRef, parent: NodeRef, path: string, start: number, end: number): void {
    this.removeHashed(row, hashName(this.#seed, parent, path, start, end));
  }

  /** The hash of a child of `parent` whose name is the ASCII text in `bytes[start … end)`. */
  hashOfStoredAscii(parent: NodeRef, bytes: Uint8Array, start: number, end: number): number {
    let hash = firstHash(this.#seed, parent);
    for (let i = start; i < end; i++) hash = Math.imul(hash ^ bytes[i]!, FNV_PRIME);
    return mixed(hash);
  }

  /** Like {@link remove}, with a hash from {@link hashOfStoredAscii}. */
  removeHashed(row: NodeRef, hash: number): void {
    const segment = this.#segmentOf(hash);
    const { slots, mask } = segment;
    let hole = hash & mask;
    while (slots[hole * 2 + 1] !== row + 1) {
      invariant(slots[hole * 2 + 1] !== 0, "a row is not in the child index");
      hole = (hole + 1) & mask;
    }
    segment.used--;
    this.#count--;
    closeGap(slots, mask, hole);
    // The only segment of a small tree keeps its size, so that bursts of creates and deletes do not resize it.
    if (segment.depth > 0 && segment.used < mask * LOAD_MIN && mask >= SLOTS_MIN)
      this.#resize(segment, (mask + 1) >> 1);
  }

  #resize(segment: Segment, slotCount: number): void {
    this.#slotCount += slotCount - (segment.mask + 1);
    segment.rehash(slotCount, () => segment);
  }

  #segmentOf(hash: number): Segment {
    return this.#directory[(hash >>> SLOT_BITS) & this.#depthMask]!;
  }

  #mayDivide(segment: Segment): boolean {
    if (segment.mask + 1 < SLOTS) return false;
    if (segment.depth < this.#depth) return true;
    return this.#depth < DEPTH_MAX && this.#count >= this.#directory.length * ROWS_PER_SEGMENT_MIN;
  }

  #is(row: NodeRef, parent: NodeRef, path: string, start: number, end: number): boolean {
    const rows = this.#rows;
    if (rows.fixed(row, IntField.parent) !== parent) return false;
    const length = rows.int(row, IntField.nameLength);
    if (length === 0) return start === end;
    const ref = rows.fixed(row, IntField.nameRef);
    return nameEquals(this.#arena.bytesOf(ref), this.#arena.offsetOf(ref), length, path, start, end);
  }

  /** Splits the segment that contains `hash` in two, by the next bit of the rows' hashes. */
  #divide(segment: Segment, hash: number): void {
    if (segment.depth === this.#depth) {
      this.#directory = this.#directory.concat(this.#directory);
      this.#depth++;
      this.#depthMask = (1 << this.#depth) - 1;
    }
    const bit = 1 << segment.depth;
    const upper = new Segment(this.#pool, ++segment.depth, segment.mask + 1);
    this.#slotCount += segment.mask + 1;
    segment.rehash(segment.mask + 1, (each) => ((each >>> SLOT_BITS) & bit ? upper : segment));
    // The directory entries of the upper half have the segment's low bits, and the new bit.
    const first = ((hash >>> SLOT_BITS) & (bit - 1)) | bit;
    for (let i = first; i <= this.#depthMask; i += 2 * bit) this.#directory[i] = upper;
  }
}

function put(segment: Segment, hash: number, row: NodeRef): void {
  const { slots, mask } = segment;
  let slot = hash & mask;
  while (slots[slot * 2 + 1] !== 0) slot = (slot + 1) & mask;
  slots[slot * 2] = hash;
  slots[slot * 2 + 1] = row + 1;
  segment.used++;
}

/** Shifts entries back into a freed slot, so that linear probing does not stop at the gap and miss them. */
function closeGap(slots: Int32Array, mask: number, gap: number): void {
  let hole = gap;
  for (let slot = (hole + 1) & mask; slots[slot * 2 + 1] !== 0; slot = (slot + 1) & mask) {
    const home = slots[slot * 2]! & mask;
    // An entry can move into the hole unless its home slot comes after the hole.
    if (((slot - home) & mask) < ((slot - hole) & mask)) continue;
    slots[hole * 2] = slots[slot * 2]!;
    slots[hole * 2 + 1] = slots[slot * 2 + 1]!;
    hole = slot;
  }
  slots[hole * 2 + 1] = 0;
}

/** FNV-1a over the UTF-16 code units, initialized from seed and parent. A final mix spreads it into the low bits. */
function hashName(seed: number, parent: NodeRef, path: string, start: number, end: number): number {
  let hash = firstHash(seed, parent);
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ path.charCodeAt(i), FNV_PRIME);
  return mixed(hash);
}

function firstHash(seed: number, parent: NodeRef): number {
  return Math.imul(parent + 1, 0x9e3779b1) ^ seed;
}

function mixed(fnv: number): number {
  let hash = Math.imul(fnv ^ (fnv >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
