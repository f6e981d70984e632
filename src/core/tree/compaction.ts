import { IntField, type NodeRows } from "./node-rows.ts";
import type { PayloadArena } from "./payload-arena.ts";
import type { NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

// One step takes about a millisecond. Its work is counted in visited rows.
const STEP_WORK = 8192;
const MOVE_WORK = 8;
const FREE_WORK = 8;
const MOVED_BYTES_PER_WORK = 64;
/** Free slots are tolerated up to this share of the tree, so that a sweep over all rows is worth its cost. */
const FREE_SHARE_MAX = 1 / 16;
const FREE_BYTES_MIN = 1024 * 1024;

/**
 * Gives back the memory that deleted znodes have left between the others, in short steps (docs/internals/tree.md).
 * It changes no row number and nothing that a client can see, so snapshots and other walks may span any number of steps.
 */
export class Compaction {
  readonly #store: ZnodeStore;
  readonly #rows: NodeRows;
  readonly #arena: PayloadArena;
  /** The next row of the sweep. A slot does not know its znode, so all rows are visited to empty the sparse slabs. */
  #next: NodeRef = 0;
  /** `PayloadArena.freedBytes` when the slabs were last examined. */
  #examinedAt = 0;

  constructor(store: ZnodeStore) {
    this.#store = store;
    this.#rows = store.rows;
    this.#arena = store.arena;
  }

  /** Whether {@link step} has work to do. It takes constant time. */
  get isDue(): boolean {
    return this.#hasSparseBlocks() || this.#store.blocks.isFragmented;
  }

  #hasSparseBlocks(): boolean {
    const arena = this.#arena;
    return (
      this.#store.retiredCount > 0 ||
      arena.isEvacuating ||
      arena.large.isFragmented ||
      this.#rows.isSparse ||
      this.#hasSparseSlabs()
    );
  }

  /** Invalidates all views of names and data. */
  step(): void {
    const arena = this.#arena;
    // Whole blocks move last, when those that could be freed are gone.
    if (!this.#hasSparseBlocks()) {
      this.#store.blocks.compact(STEP_WORK * MOVED_BYTES_PER_WORK);
      return;
    }
    if (this.#store.retiredCount > 0) {
      this.#store.freeRetired(STEP_WORK / FREE_WORK);
      return;
    }
    if (arena.large.isFragmented) arena.large.compact(STEP_WORK * MOVED_BYTES_PER_WORK);
    this.#rows.pack();
    if (arena.isEvacuating) this.#sweep();
    else if (this.#hasSparseSlabs()) {
      this.#examinedAt = arena.freedBytes;
      this.#next = 0;
      arena.beginEvacuation(this.#freeBytesMax() / 2);
    }
  }

  #hasSparseSlabs(): boolean {
    const { freedBytes, freeSlotBytes } = this.#arena;
    return freedBytes - this.#examinedAt > FREE_BYTES_MIN / 4 && freeSlotBytes > this.#freeBytesMax();
  }

  #freeBytesMax(): number {
    return Math.max(FREE_BYTES_MIN, (this.#arena.bytesUsed + this.#rows.bytesUsed) * FREE_SHARE_MAX);
  }

  /** New payloads never go into a slab that is being evacuated, so one pass empties all of them. */
  #sweep(): void {
    const rows = this.#rows;
    let row = this.#next;
    for (let work = 0; work < STEP_WORK; work++, row++) {
      if (!rows.isInUse(row)) continue;
      work += this.#evacuate(row, IntField.nameRef, rows.int(row, IntField.nameLength));
      work += this.#evacuate(row, IntField.dataRef, rows.int(row, IntField.dataLength));
    }
    this.#next = row;
  }

  /** Returns the work that it has done. */
  #evacuate(row: NodeRef, field: typeof IntField.nameRef | typeof IntField.dataRef, length: number): number {
    if (length <= 0) return 0;
    const ref = this.#rows.fixed(row, field);
    const moved = this.#arena.evacuate(ref, length);
    if (moved === ref) return 0;
    this.#rows.setFixed(row, field, moved);
    return MOVE_WORK + length / MOVED_BYTES_PER_WORK;
  }
}
