/** Row `r` is number `r & CHUNK_MASK` in chunk `r >> CHUNK_BITS`. */
export const CHUNK_BITS = 12;
const CHUNK_ROWS = 1 << CHUNK_BITS;
export const CHUNK_MASK = CHUNK_ROWS - 1;
/** The chunk with the number 0 is smaller, so that a small tree stays small. */
export const FIRST_CHUNK_ROWS = 256;
const NONE = -1;

/** Which rows of a chunk are in use. */
interface ChunkUse {
  readonly number: number;
  readonly rows: number;
  /** The index of the first free row. Each free row holds the index of the next one in its first int. */
  freeHead: number;
  /** The index of the first row that has never been used. */
  fresh: number;
  used: number;
}

/**
 * Numbered rows that each have the same number of doubles and of int32 values. Rows are allocated in chunks that never
 * move, so growing copies nothing and a row keeps its number. Freed rows are reused, and empty chunks are released.
 */
export class RowTable {
  /** The chunks. Their user indexes them itself, because another layer of calls slows every request down. */
  readonly doubles: (Float64Array | undefined)[] = [];
  readonly ints: (Int32Array | undefined)[] = [];
  readonly #doublesPerRow: number;
  readonly #intsPerRow: number;
  readonly #chunks: (ChunkUse | undefined)[] = [];
  readonly #releasedNumbers: number[] = [];
  /** The chunks that are not full. Only the last one gets new rows, so that the others can become empty. */
  readonly #withRoom: ChunkUse[] = [];
  /** The chunk that became empty last. It is kept, or one znode that comes and goes could cost a chunk every time. */
  #spare: ChunkUse | undefined;
  #rowsUsed = 0;
  #rowsFresh = 0;

  constructor(doublesPerRow: number, intsPerRow: number) {
    this.#doublesPerRow = doublesPerRow;
    this.#intsPerRow = intsPerRow;
  }

  /** The bytes of all rows that are in use or wait to be reused. */
  get bytes(): number {
    return this.#rowsFresh * (this.#doublesPerRow * 8 + this.#intsPerRow * 4);
  }

  /** The bytes of the rows that are in use. */
  get bytesUsed(): number {
    return this.#rowsUsed * (this.#doublesPerRow * 8 + this.#intsPerRow * 4);
  }

  /** Whether the row is in use or waits to be reused. */
  has(row: number): boolean {
    return (row & CHUNK_MASK) < (this.#chunks[row >> CHUNK_BITS]?.fresh ?? 0);
  }

  /** Allocates a row. The caller must set all of its columns. */
  allocate(): number {
    const room = this.#withRoom;
    const chunk = room.length > 0 ? room[room.length - 1]! : this.#addChunk();
    if (++chunk.used === chunk.rows) room.pop();
    let index = chunk.freeHead;
    this.#rowsUsed++;
    if (index === NONE) {
      index = chunk.fresh++;
      this.#rowsFresh++;
    } else chunk.freeHead = this.ints[chunk.number]![index * this.#intsPerRow]!;
    return (chunk.number << CHUNK_BITS) | index;
  }

  /** Frees a row, and overwrites its first int. */
  free(row: number): void {
    const chunk = this.#chunks[row >> CHUNK_BITS]!;
    this.ints[chunk.number]![(row & CHUNK_MASK) * this.#intsPerRow] = chunk.freeHead;
    chunk.freeHead = row & CHUNK_MASK;
    this.#rowsUsed--;
    if (chunk.used-- === chunk.rows) this.#withRoom.push(chunk);
    if (chunk.used > 0 || chunk === this.#spare) return;
    if (this.#spare?.used === 0) this.#release(this.#spare);
    this.#spare = chunk;
  }

  #addChunk(): ChunkUse {
    const number = this.#releasedNumbers.pop() ?? this.#chunks.length;
    const rows = number === 0 ? FIRST_CHUNK_ROWS : CHUNK_ROWS;
    const chunk = { number, rows, freeHead: NONE, fresh: 0, used: 0 };
    this.doubles[number] = new Float64Array(rows * this.#doublesPerRow);
    this.ints[number] = new Int32Array(rows * this.#intsPerRow);
    this.#chunks[number] = chunk;
    this.#withRoom.push(chunk);
    return chunk;
  }

  #release(chunk: ChunkUse): void {
    const { number } = chunk;
    this.#rowsFresh -= chunk.fresh;
    this.#withRoom.splice(this.#withRoom.indexOf(chunk), 1);
    this.#chunks[number] = this.doubles[number] = this.ints[number] = undefined;
    this.#releasedNumbers.push(number);
  }
}
