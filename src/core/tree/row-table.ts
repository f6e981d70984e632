import { type Block, BlockPool } from "./block-pool.ts";
import { isStored, layoutOf, positionOf, type RowLayout } from "./row-layout.ts";

/** Row `r` has the index `r & CHUNK_MASK` in chunk `r >> CHUNK_BITS`. */
export const CHUNK_BITS = 12;
const CHUNK_ROWS = 1 << CHUNK_BITS;
export const CHUNK_MASK = CHUNK_ROWS - 1;
/** The chunk with the number 0 is smaller, so that a small tree stays small. */
export const FIRST_CHUNK_ROWS = 256;
/** Chunks are packed while the free rows exceed this share of the used ones, plus two chunks. */
const FREE_SHARE_MAX = 1 / 8;
const NONE = -1;

/** Which rows of a chunk are in use. */
interface ChunkUse {
  readonly number: number;
  readonly rows: number;
  /** The index of the first free row that is stored. Each holds the index of the next one in its first int. */
  freeHead: number;
  /** The number of rows that take memory. Unless the chunk is packed, later ones have never been used. */
  stored: number;
  used: number;
}

/**
 * Numbered rows that each have the same number of doubles and of int32 values. Rows are allocated in chunks, so growing
 * copies nothing, and a row always keeps its number. Freed rows are reused, and empty chunks are released. A sparse chunk
 * can be packed: it then stores only the rows that were in use, until it is needed for new rows.
 */
export class RowTable {
  /** The chunks. Their user indexes them itself, because another layer of calls slows every request down. */
  readonly doubles: (Float64Array | undefined)[] = [];
  readonly ints: (Int32Array | undefined)[] = [];
  readonly #doublesPerRow: number;
  readonly #intsPerRow: number;
  readonly #rowBytes: number;
  readonly #blank: number;
  readonly #pool: BlockPool;
  readonly #blocks: (Block | undefined)[] = [];
  readonly #chunks: (ChunkUse | undefined)[] = [];
  /** Defined for the packed chunks. */
  readonly #layouts: (RowLayout | undefined)[] = [];
  #packedCount = 0;
  readonly #releasedNumbers: number[] = [];
  /** The unpacked chunks that are not full. Only the last one gets new rows, so that the others can become empty. */
  readonly #withRoom: ChunkUse[] = [];
  /** The chunk that became empty last. It is kept, or one znode that comes and goes could cost a chunk every time. */
  #spare: ChunkUse | undefined;
  #rowsUsed = 0;
  #rowsStored = 0;

  /** @param blank the value of the ints in the free rows of a chunk that has been unpacked */
  constructor(doublesPerRow: number, intsPerRow: number, blank: number, pool = new BlockPool()) {
    this.#pool = pool;
    this.#blank = blank;
    this.#doublesPerRow = doublesPerRow;
    this.#intsPerRow = intsPerRow;
    this.#rowBytes = doublesPerRow * 8 + intsPerRow * 4;
  }

  /** The bytes of all rows that are in use or wait to be reused, and of the layouts. */
  get bytes(): number {
    return this.#rowsStored * this.#rowBytes + (this.#packedCount * CHUNK_ROWS) / 4;
  }

  /** The bytes of the rows that are in use. */
  get bytesUsed(): number {
    return this.#rowsUsed * this.#rowBytes;
  }

  /** Whether {@link pack} has work to do. */
  get isSparse(): boolean {
    return this.#rowsStored - this.#rowsUsed > this.#rowsUsed * FREE_SHARE_MAX + 2 * CHUNK_ROWS;
  }

  /** Whether any chunk is packed. If not, {@link at} is `row & CHUNK_MASK`. */
  get isPacked(): boolean {
    return this.#packedCount > 0;
  }

  /** The position of a stored row in the arrays of its chunk, in rows. */
  at(row: number): number {
    return this.#packedCount === 0 ? row & CHUNK_MASK : this.#packedAt(row);
  }

  #packedAt(row: number): number {
    const layout = this.#layouts[row >> CHUNK_BITS];
    return layout === undefined ? row & CHUNK_MASK : positionOf(layout, row & CHUNK_MASK);
  }

  /** Whether the row is in use or waits to be reused. */
  has(row: number): boolean {
    const chunk = this.#chunks[row >> CHUNK_BITS];
    if (chunk === undefined) return false;
    const layout = this.#layouts[chunk.number];
    return layout === undefined ? (row & CHUNK_MASK) < chunk.stored : isStored(layout, row & CHUNK_MASK);
  }

  /** Allocates a row. The caller must set all of its columns. It may replace the arrays of a chunk. */
  allocate(): number {
    const room = this.#withRoom;
    const chunk = room.length > 0 ? room[room.length - 1]! : this.#makeRoom();
    if (++chunk.used === chunk.rows) room.pop();
    let index = chunk.freeHead;
    this.#rowsUsed++;
    if (index === NONE) {
      index = chunk.stored++;
      this.#rowsStored++;
    } else chunk.freeHead = this.ints[chunk.number]![index * this.#intsPerRow]!;
    return (chunk.number << CHUNK_BITS) | index;
  }

  /** Frees a row, and overwrites its first int. */
  free(row: number): void {
    const chunk = this.#chunks[row >> CHUNK_BITS]!;
    this.ints[chunk.number]![this.at(row) * this.#intsPerRow] = chunk.freeHead;
    chunk.freeHead = row & CHUNK_MASK;
    this.#rowsUsed--;
    if (chunk.used-- === chunk.rows) this.#withRoom.push(chunk);
    if (chunk.used > 0 || chunk === this.#spare) return;
    if (this.#layouts[chunk.number] !== undefined) {
      this.#release(chunk);
      return;
    }
    if (this.#spare?.used === 0) this.#release(this.#spare);
    this.#spare = chunk;
  }

  /** Packs the chunk that has the largest share of free rows, if the table {@link isSparse}. */
  pack(): void {
    if (!this.isSparse) return;
    const filling = this.#withRoom.at(-1);
    let sparsest: ChunkUse | undefined;
    for (const chunk of this.#chunks) {
      if (chunk === undefined || chunk === filling) continue;
      if (sparsest === undefined || chunk.used * sparsest.stored < sparsest.used * chunk.stored)
        sparsest = chunk;
    }
    if (sparsest!.used === 0) this.#release(sparsest!);
    else this.#rebuild(sparsest!, true);
  }

  #makeRoom(): ChunkUse {
    const number = this.#packedCount === 0 ? NONE : this.#layouts.findIndex((layout) => layout !== undefined);
    const chunk = number === NONE ? this.#addChunk() : this.#chunks[number]!;
    if (number !== NONE) this.#rebuild(chunk, false);
    this.#withRoom.push(chunk);
    return chunk;
  }

  #addChunk(): ChunkUse {
    const number = this.#releasedNumbers.pop() ?? this.#chunks.length;
    const rows = number === 0 ? FIRST_CHUNK_ROWS : CHUNK_ROWS;
    const chunk = { number, rows, freeHead: NONE, stored: 0, used: 0 };
    this.#setArrays(number, rows, undefined);
    this.#chunks[number] = chunk;
    return chunk;
  }

  /** Copies the rows that are in use into new arrays, which are either packed or have room for all rows. */
  #rebuild(chunk: ChunkUse, isPacked: boolean): void {
    const { number } = chunk;
    const intsPerRow = this.#intsPerRow;
    const doublesPerRow = this.#doublesPerRow;
    const oldInts = this.ints[number]!;
    const oldDoubles = this.doubles[number]!;
    const oldLayout = this.#layouts[number];
    const oldBlock = this.#blocks[number]!;
    const isUsed = this.#usedFlags(chunk);
    const stored = isPacked ? chunk.used : chunk.rows;
    this.#withdraw(chunk);
    this.#setArrays(number, stored, isPacked ? layoutOf(isUsed) : undefined);
    const ints = this.ints[number]!;
    const doubles = this.doubles[number]!;
    if (!isPacked) ints.fill(this.#blank);
    chunk.freeHead = NONE;
    for (let index = 0, packedAt = 0; index < chunk.rows; index++) {
      if (isUsed[index] === 1) {
        const from = oldLayout === undefined ? index : positionOf(oldLayout, index);
        const to = isPacked ? packedAt++ : index;
        for (let i = 0; i < intsPerRow; i++) ints[to * intsPerRow + i] = oldInts[from * intsPerRow + i]!;
        for (let i = 0; i < doublesPerRow; i++)
          doubles[to * doublesPerRow + i] = oldDoubles[from * doublesPerRow + i]!;
      } else if (!isPacked) {
        ints[index * intsPerRow] = chunk.freeHead;
        chunk.freeHead = index;
      }
    }
    this.#pool.free(oldBlock);
    chunk.stored = stored;
    this.#rowsStored += stored;
  }

  #usedFlags({ number, rows, freeHead }: ChunkUse): Uint8Array {
    const first = number << CHUNK_BITS;
    const flags = new Uint8Array(rows);
    for (let index = 0; index < rows; index++) flags[index] = this.has(first | index) ? 1 : 0;
    const ints = this.ints[number]!;
    for (let index = freeHead; index !== NONE; index = ints[this.at(first | index) * this.#intsPerRow]!)
      flags[index] = 0;
    return flags;
  }

  #setArrays(number: number, rows: number, layout: RowLayout | undefined): void {
    const setViews = (): void => {
      const doubles = new Float64Array(block.buffer, block.offset, rows * this.#doublesPerRow);
      this.doubles[number] = doubles;
      this.ints[number] = new Int32Array(
        block.buffer,
        block.offset + doubles.byteLength,
        rows * this.#intsPerRow,
      );
    };
    const block = this.#pool.allocate(rows * this.#rowBytes, setViews);
    this.#blocks[number] = block;
    setViews();
    this.#layouts[number] = layout;
    if (layout !== undefined) this.#packedCount++;
  }

  /** Takes a chunk that is not full out of all counts and lists. */
  #withdraw(chunk: ChunkUse): void {
    this.#rowsStored -= chunk.stored;
    if (this.#layouts[chunk.number] !== undefined) this.#packedCount--;
    else this.#withRoom.splice(this.#withRoom.indexOf(chunk), 1);
    if (chunk === this.#spare) this.#spare = undefined;
  }

  #release(chunk: ChunkUse): void {
    const { number } = chunk;
    this.#withdraw(chunk);
    this.#pool.free(this.#blocks[number]!);
    this.#blocks[number] = undefined;
    this.#chunks[number] = this.#layouts[number] = this.doubles[number] = this.ints[number] = undefined;
    this.#releasedNumbers.push(number);
  }
}
