import { randomInt } from "node:crypto";

/** A path's 64-bit hash. The seeds are random, so a collision does not repeat in the next backup. */
export class PathKey {
  static readonly #seeds = [randomInt(2 ** 31), randomInt(2 ** 31)] as const;
  high = 0;
  low = 0;

  /** Makes this the key of `path`. */
  of(path: string): this {
    const seeds = PathKey.#seeds;
    let high = seeds[0];
    let low = seeds[1];
    for (let at = 0; at < path.length; at++) {
      const unit = path.charCodeAt(at);
      high = Math.imul(high ^ unit, 0x9e3779b1);
      high ^= high >>> 15;
      low = Math.imul(low + unit, 0x85ebca77) + high;
      low ^= low >>> 13;
    }
    this.high = mix(high);
    // 0 marks an empty slot.
    this.low = mix(low) || 1;
    return this;
  }
}

/** The finalizer of MurmurHash3. */
export function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}

/** A {@link PathTable} has no room for another path. */
export class TableFullError extends Error {
  override readonly name = "TableFull";
}

const KEY_BYTES = 8;
const LOAD_EXPECTED = 0.8;
const LOAD_MAX = 0.92;
/** Small tables get this many slots more, because their share of the paths varies most. */
const SPARE_SLOTS = 256;
export const ABSENT = -1;

/** A hash table of a fixed size from paths to records of a fixed size, with linear probing. It stores no paths. */
export class PathTable {
  /** Holds the records, at the offsets that {@link find} and {@link insert} return. */
  readonly view: DataView;
  readonly #bytes: Uint8Array;
  readonly #slotBytes: number;
  readonly #slots: number;
  #count = 0;

  /** The memory of a table that expects this many paths. */
  static bytesFor(paths: number, recordBytes: number): number {
    return (Math.ceil(paths / LOAD_EXPECTED) + SPARE_SLOTS) * (KEY_BYTES + recordBytes);
  }

  constructor(paths: number, recordBytes: number) {
    this.#bytes = new Uint8Array(PathTable.bytesFor(paths, recordBytes));
    this.view = new DataView(this.#bytes.buffer);
    this.#slotBytes = KEY_BYTES + recordBytes;
    this.#slots = this.#bytes.length / this.#slotBytes;
  }

  clear(): void {
    if (this.#count > 0) this.#bytes.fill(0);
    this.#count = 0;
  }

  /** Returns the offset of a path's record, which is valid until the next {@link remove}, or {@link ABSENT}. */
  find(key: PathKey): number {
    const slot = this.#probe(key);
    return this.view.getInt32(slot) === 0 ? ABSENT : slot + KEY_BYTES;
  }

  /** Adds a path, and returns the offset of its record, or {@link ABSENT} if it was there. @throws TableFullError */
  insert(key: PathKey): number {
    const slot = this.#probe(key);
    if (this.view.getInt32(slot) !== 0) return ABSENT;
    if (this.#count >= this.#slots * LOAD_MAX) throw new TableFullError();
    this.#count++;
    this.view.setInt32(slot, key.low);
    this.view.setInt32(slot + 4, key.high);
    return slot + KEY_BYTES;
  }

  /** Removes the record at an offset, and closes the gap in its run of slots. */
  remove(record: number): void {
    const { length } = this.#bytes;
    let gap = record - KEY_BYTES;
    for (let slot = this.#after(gap); this.view.getInt32(slot) !== 0; slot = this.#after(slot)) {
      const home = this.#home(this.view.getInt32(slot));
      if ((slot - home + length) % length < (slot - gap + length) % length) continue;
      this.#bytes.copyWithin(gap, slot, slot + this.#slotBytes);
      gap = slot;
    }
    this.view.setInt32(gap, 0);
    this.#count--;
  }

  /** The slot of a key, or the empty one where it belongs. */
  #probe({ high, low }: PathKey): number {
    for (let slot = this.#home(low); ; slot = this.#after(slot)) {
      const found = this.view.getInt32(slot);
      if (found === 0 || (found === low && this.view.getInt32(slot + 4) === high)) return slot;
    }
  }

  #home(low: number): number {
    return ((low >>> 0) % this.#slots) * this.#slotBytes;
  }

  #after(slot: number): number {
    return (slot + this.#slotBytes) % this.#bytes.length;
  }
}
