const SLASH = 0x2f;
const SLOTS = 1024;
const NOTHING: readonly never[] = Object.freeze([]);

interface Entry<T> {
  readonly top: string;
  /** The values of this subtree and of those that contain it. */
  readonly values: readonly T[];
  readonly next: Entry<T> | undefined;
}

/**
 * Finds the subtrees that contain a path, in a time that does not grow with their number and without allocating. Only
 * the ancestors that are as long as some subtree's path are hashed.
 */
export class SubtreeIndex<T> {
  readonly isEmpty: boolean;
  /** Whether {@link findEncoded} may be used. */
  readonly isAscii: boolean;
  readonly #ofRoot: readonly T[];
  readonly #lengths: readonly number[];
  readonly #slots: (Entry<T> | undefined)[];

  constructor(all: readonly T[], topOf: (value: T) => string) {
    const tops = [...new Set(all.map(topOf))].filter((top) => top !== "/");
    this.isEmpty = all.length === 0;
    this.isAscii = tops.every((top) => /^[ -~]*$/.test(top));
    this.#ofRoot = all.filter((value) => topOf(value) === "/");
    this.#lengths = [...new Set(tops.map(({ length }) => length))].sort((a, b) => a - b);
    this.#slots = new Array(tops.length === 0 ? 0 : SLOTS).fill(undefined);
    for (const top of tops) {
      let hash = 0;
      for (let at = 0; at < top.length; at++) hash = mix(hash, top.charCodeAt(at));
      const values = all.filter((value) => topOf(value) === "/" || `${top}/`.startsWith(`${topOf(value)}/`));
      this.#slots[hash % SLOTS] = { top, values, next: this.#slots[hash % SLOTS] };
    }
  }

  /** The values of all subtrees that `path` is the top of or lies in. */
  find(path: string): readonly T[] {
    let found = this.isEmpty ? NOTHING : this.#ofRoot;
    const lengths = this.#lengths;
    for (let index = 0, at = 0, hash = 0; index < lengths.length; index++) {
      const end = lengths[index]!;
      if (end > path.length) break;
      if (end < path.length && path.charCodeAt(end) !== SLASH) continue;
      while (at < end) hash = mix(hash, path.charCodeAt(at++));
      for (let entry = this.#slots[hash % SLOTS]; entry !== undefined; entry = entry.next)
        if (entry.top.length === end && path.startsWith(entry.top)) found = entry.values;
    }
    return found;
  }

  /** Like {@link find}, for a path of `length` bytes of UTF-8 at `start`, which saves decoding it. */
  findEncoded(bytes: Uint8Array, start: number, length: number): readonly T[] {
    let found = this.isEmpty ? NOTHING : this.#ofRoot;
    const lengths = this.#lengths;
    for (let index = 0, at = 0, hash = 0; index < lengths.length; index++) {
      const end = lengths[index]!;
      if (end > length) break;
      if (end < length && bytes[start + end] !== SLASH) continue;
      while (at < end) hash = mix(hash, bytes[start + at++]!);
      for (let entry = this.#slots[hash % SLOTS]; entry !== undefined; entry = entry.next)
        if (entry.top.length === end && beginsWith(bytes, start, entry.top)) found = entry.values;
    }
    return found;
  }
}

function mix(hash: number, unit: number): number {
  return (hash * 31 + unit) & 0xf_ffff;
}

function beginsWith(bytes: Uint8Array, start: number, text: string): boolean {
  for (let at = 0; at < text.length; at++) if (bytes[start + at] !== text.charCodeAt(at)) return false;
  return true;
}
