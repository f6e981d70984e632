/** Row `r` is number `r & CHUNK_MASK` in chunk `r >> CHUNK_BITS`. */
export const CHUNK_BITS = 12;
const CHUNK_ROWS = 1 << CHUNK_BITS;
export const CHUNK_MASK = CHUNK_ROWS - 1;
const NONE = -1;

/**
 * Numbered rows that each have the same number of doubles and of int32 values. Rows are allocated in chunks that never
 * move, so growing copies nothing. Freed rows are reused.
 */
export class RowTable {
  /** The chunks. Their user indexes them itself, because another layer of calls slows every request down. */
  readonly doubles: Float64Array[] = [];
  readonly ints: Int32Array[] = [];
  readonly #doublesPerRow: number;
  readonly #intsPerRow: number;
  /** The first free row. Each free row holds the number of the next one in its first int. */
  #freeHead = NONE;
  #end = 0;

  constructor(doublesPerRow: number, intsPerRow: number) {
    this.#doublesPerRow = doublesPerRow;
    this.#intsPerRow = intsPerRow;
  }

  /** The first row that has never been used. */
  get end(): number {
    return this.#end;
  }

  /** The bytes of all rows that were ever in use, including those that are free now. */
  get bytes(): number {
    return this.#end * (this.#doublesPerRow * 8 + this.#intsPerRow * 4);
  }

  /** Allocates a row. The caller must set all of its columns. */
  allocate(): number {
    const row = this.#freeHead;
    if (row !== NONE) {
      this.#freeHead = this.ints[row >> CHUNK_BITS]![(row & CHUNK_MASK) * this.#intsPerRow]!;
      return row;
    }
    if ((this.#end & CHUNK_MASK) === 0) {
      this.doubles.push(new Float64Array(CHUNK_ROWS * this.#doublesPerRow));
      this.ints.push(new Int32Array(CHUNK_ROWS * this.#intsPerRow));
    }
    return this.#end++;
  }

  /** Frees a row, and overwrites its first int. */
  free(row: number): void {
    this.ints[row >> CHUNK_BITS]![(row & CHUNK_MASK) * this.#intsPerRow] = this.#freeHead;
    this.#freeHead = row;
  }
}
