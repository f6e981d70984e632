import { ChurnMap } from "../base/churn-map.ts";

/** The ways in which a path is watched, as the bits that a moving session sends. */
export const WatchBit = { data: 1, children: 2, persistent: 4, recursive: 8 } as const;
export const WATCH_BITS = 15;

/** V8 hashes much longer strings only by their length, which would make a set of them quadratic. */
export const WATCH_PATH_CHARS_MAX = 4096;
const ENTRY_BYTES = 64;

/** The one-shot watches that an event consumes, by its type: created, deleted, data changed, children changed. */
const CONSUMED = [0, WatchBit.data, WatchBit.data | WatchBit.children, WatchBit.data, WatchBit.children];
const CHILDREN_CHANGED = 4;

/** The watches of one connection, by the rules of client-protocol 5. Both ends of a move keep them in this form. */
export class WatchSet {
  /** An estimate of the memory in use. */
  bytes = 0;
  readonly #bits = new ChurnMap<string, number>();

  get size(): number {
    return this.#bits.size;
  }

  entries(): Iterable<readonly [path: string, bits: number]> {
    return this.#bits;
  }

  has(path: string, bits: number): boolean {
    return ((this.#bits.get(path) ?? 0) & bits) !== 0;
  }

  add(path: string, bits: number): void {
    const before = this.#bits.get(path);
    if (before === undefined) this.bytes += ENTRY_BYTES + path.length;
    this.#bits.set(path, (before ?? 0) | bits);
  }

  /** Returns the bits that the path had before. */
  remove(path: string, bits: number): number {
    const before = this.#bits.get(path) ?? 0;
    if ((before & bits) === 0) return before;
    if ((before & ~bits) !== 0) this.#bits.set(path, before & ~bits);
    else {
      this.#bits.delete(path);
      this.bytes -= ENTRY_BYTES + path.length;
    }
    return before;
  }

  /** Consumes the one-shot watches of an event. Returns whether any watch on exactly this path sees it. */
  fire(type: number, path: string): boolean {
    const consumed = CONSUMED[type] ?? 0;
    const lasting =
      type === CHILDREN_CHANGED ? WatchBit.persistent : WatchBit.persistent | WatchBit.recursive;
    return (this.remove(path, consumed) & (consumed | lasting)) !== 0;
  }
}
