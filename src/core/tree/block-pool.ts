import { RETURNABLE_FROM_BYTES } from "./blocks.ts";

const MIB = 1024 * 1024;
/** From this size on, glibc always gives an allocation its own pages, and returns them when it is freed. */
const REGION_BYTES = 32 * MIB;
/** A region is emptied when its gaps exceed both this size and this share of it. */
const GAP_BYTES_MIN = 8 * MIB;
const GAP_SHARE_MAX = 1 / 3;
/** V8 starts an incremental collection when buffers have grown by 64 MiB since the last one. */
const BYTES_TO_COLLECT = 65 * MIB;
/** Only an index segment with crafted names is larger. It gets an allocation of its own. */
const BLOCK_BYTES_MAX = MIB;
const ALIGNMENT = 64;
/** Finding a place for a block takes about as long as copying this many bytes. */
const MOVE_BYTES = 4096;

/** Memory for rows, the child index or small values. */
export interface Block {
  buffer: ArrayBuffer;
  offset: number;
  readonly bytes: number;
  /** Undefined if the block is an allocation of its own. */
  region: Region | undefined;
  /** Is called after `buffer` and `offset` have changed. The owner must replace its views. */
  moved(): void;
}

/** The size of a buffer. Its pages from `end` on are untouched. */
interface Extent {
  readonly bytes: number;
  end: number;
}

let untouched = 0;
/** A WeakRef would not do, because reading it keeps the region alive through the collection that follows. */
const collected = new FinalizationRegistry<Extent>(({ bytes, end }) => {
  untouched -= bytes - end;
});

function newBuffer(extent: Extent): ArrayBuffer {
  const buffer = new ArrayBuffer(extent.bytes);
  untouched += extent.bytes;
  collected.register(buffer, extent);
  return buffer;
}

/** The part of this process's buffers that V8 counts, but that has never been touched and so takes no memory. */
export function untouchedBytes(): number {
  return untouched;
}

class Region {
  readonly #extent: Extent = { bytes: REGION_BYTES, end: 0 };
  readonly buffer = newBuffer(this.#extent);
  readonly blocks = new Set<Block>();
  gapBytes = 0;
  /** In the order of their offsets. No two are adjacent. */
  readonly #gaps: { offset: number; bytes: number }[] = [];

  get isSparse(): boolean {
    return this.gapBytes > Math.max(GAP_BYTES_MIN, this.#extent.end * GAP_SHARE_MAX);
  }

  /** Returns the offset of `bytes` zeros in the first gap that is large enough, or undefined. */
  takeGap(bytes: number): number | undefined {
    const at = this.gapBytes < bytes ? -1 : this.#gaps.findIndex((gap) => gap.bytes >= bytes);
    if (at < 0) return undefined;
    const gap = this.#gaps[at]!;
    const { offset } = gap;
    gap.offset += bytes;
    gap.bytes -= bytes;
    this.gapBytes -= bytes;
    if (gap.bytes === 0) this.#gaps.splice(at, 1);
    new Uint8Array(this.buffer, offset, bytes).fill(0);
    return offset;
  }

  /** Returns the offset of `bytes` untouched bytes, or undefined. */
  takeEnd(bytes: number): number | undefined {
    const { end } = this.#extent;
    if (end + bytes > REGION_BYTES) return undefined;
    this.#extent.end += bytes;
    untouched -= bytes;
    return end;
  }

  addGap(offset: number, bytes: number): void {
    const gaps = this.#gaps;
    this.gapBytes += bytes;
    let at = gaps.findLastIndex((gap) => gap.offset < offset);
    if (at >= 0 && gaps[at]!.offset + gaps[at]!.bytes === offset) gaps[at]!.bytes += bytes;
    else gaps.splice(++at, 0, { offset, bytes });
    if (gaps[at + 1]?.offset === offset + bytes) gaps[at]!.bytes += gaps.splice(at + 1, 1)[0]!.bytes;
  }
}

/**
 * Allocates the blocks of a tree that are accessed element by element, for which a resizable buffer is too slow. The C
 * allocator would keep their memory after a deletion, so in a large tree they share regions that it does return
 * (docs/internals/tree.md).
 */
export class BlockPool {
  readonly #regions: Region[] = [];
  /** The region that is being emptied. It is not in {@link #regions}. */
  #evacuating: Region | undefined;
  #maybeSparse = false;
  #hasGarbage = false;
  /** The size of the blocks that are not in a region. */
  #ownBytes = 0;

  /** The touched memory of all regions that is in no block. */
  get gapBytes(): number {
    return this.#regions.reduce((sum, { gapBytes }) => sum + gapBytes, this.#evacuating?.gapBytes ?? 0);
  }

  /** Whether {@link compact} has work to do. */
  get isFragmented(): boolean {
    return this.#maybeSparse;
  }

  /** Returns a block of at least `bytes` zeros. */
  allocate(bytes: number, moved: () => void): Block {
    if (this.#ownBytes + bytes <= RETURNABLE_FROM_BYTES || bytes > BLOCK_BYTES_MAX) {
      this.#ownBytes += bytes;
      return { buffer: new ArrayBuffer(bytes), offset: 0, bytes, region: undefined, moved };
    }
    const aligned = Math.ceil(bytes / ALIGNMENT) * ALIGNMENT;
    const [region, offset] = this.#place(aligned);
    const block = { buffer: region.buffer, offset, bytes: aligned, region, moved };
    region.blocks.add(block);
    return block;
  }

  /** No view of the block may be used afterwards. */
  free(block: Block): void {
    const { region } = block;
    if (region === undefined) {
      this.#ownBytes -= block.bytes;
      return;
    }
    region.blocks.delete(block);
    region.addGap(block.offset, block.bytes);
    if (region.isSparse) this.#maybeSparse = true;
  }

  /** Moves about `bytesMax` out of the emptiest region. */
  compact(bytesMax: number): void {
    const from = (this.#evacuating ??= this.#takeEmptiest());
    if (from === undefined) {
      this.#finish();
      return;
    }
    let movedBytes = 0;
    for (const block of from.blocks) {
      const [region, offset] = this.#place(block.bytes);
      new Uint8Array(region.buffer).set(new Uint8Array(block.buffer, block.offset, block.bytes), offset);
      from.blocks.delete(block);
      region.blocks.add(Object.assign(block, { buffer: region.buffer, offset, region }));
      block.moved();
      movedBytes += block.bytes + MOVE_BYTES;
      if (movedBytes >= bytesMax) return;
    }
    this.#evacuating = undefined;
    this.#hasGarbage = true;
  }

  #takeEmptiest(): Region | undefined {
    const [emptiest] = this.#regions.filter((each) => each.isSparse).sort((a, b) => b.gapBytes - a.gapBytes);
    if (emptiest !== undefined) this.#regions.splice(this.#regions.indexOf(emptiest), 1);
    return emptiest;
  }

  /** An idle server would never collect the emptied regions. An untouched buffer makes V8 do so incrementally. */
  #finish(): void {
    if (this.#hasGarbage) newBuffer({ bytes: BYTES_TO_COLLECT, end: 0 });
    this.#maybeSparse = this.#hasGarbage = false;
  }

  #place(bytes: number): [Region, number] {
    for (const region of this.#regions) {
      const offset = region.takeGap(bytes);
      if (offset !== undefined) return [region, offset];
    }
    for (let at = 0; ; at++) {
      const region = (this.#regions[at] ??= new Region());
      const offset = region.takeEnd(bytes);
      if (offset !== undefined) return [region, offset];
    }
  }
}
