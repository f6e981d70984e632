import { parentOf } from "../../../protocol/path.ts";

const SLASH = 0x2f;
const SLOTS = 512;
/** The characters of a path that are hashed. A few tell nearly all subtrees apart. */
const POSITIONS_MAX = 4;

interface Entry<T> {
  readonly top: string;
  readonly units: readonly number[];
  /** The values of this subtree and of those that contain it. */
  readonly values: readonly T[];
  readonly next: Entry<T> | undefined;
}

/** The subtrees whose paths have one length, and the positions at which those paths differ most. */
interface Group {
  readonly length: number;
  readonly positions: readonly number[];
}

/**
 * Finds the subtrees that contain a path, without allocating. It looks only at the ancestors that are as long as some
 * subtree's path, and at a few characters of those, so a path in none of the subtrees is hardly read.
 */
export class SubtreeIndex<T> {
  readonly isEmpty: boolean;
  /** Whether {@link findEncoded} may be used. */
  readonly isAscii: boolean;
  readonly #ofRoot: readonly T[];
  readonly #groups: readonly Group[];
  readonly #slots: (Entry<T> | undefined)[];

  constructor(all: readonly (readonly [top: string, value: T])[]) {
    const byTop = new Map<string, number[]>();
    for (const [at, [top]] of all.entries()) byTop.getOrInsert(top, []).push(at);
    const tops = [...byTop.keys()].filter((top) => top !== "/");
    // Each group of clients builds an index after every change of the rules, so this must not take quadratic time.
    const valuesAt = (path: string): T[] => {
      const found: number[] = [];
      for (let top: string | undefined = path; top !== undefined; top = parentOf(top))
        found.push(...(byTop.get(top) ?? []));
      return [...new Set(found.sort((a, b) => a - b).map((at) => all[at]![1]))];
    };
    this.isEmpty = all.length === 0;
    this.isAscii = tops.every((top) => /^[ -~]*$/.test(top));
    this.#ofRoot = valuesAt("/");
    this.#slots = Array.from({ length: tops.length === 0 ? 0 : SLOTS }, () => undefined);
    const lengths = [...new Set(tops.map(({ length }) => length))].sort((a, b) => a - b);
    this.#groups = lengths.map((length) => {
      const members = tops.filter((top) => top.length === length);
      const positions = positionsOf(members);
      for (const top of members) {
        const slot = positions.reduce((hash, at) => mix(hash, top.charCodeAt(at)), length);
        const units = Array.from(top, (_, at) => top.charCodeAt(at));
        this.#slots[slot] = { top, units, values: valuesAt(top), next: this.#slots[slot] };
      }
      return { length, positions };
    });
  }

  /** The values of all subtrees that `path` is the top of or lies in. */
  find(path: string): readonly T[] {
    let found = this.#ofRoot;
    const groups = this.#groups;
    for (let index = 0; index < groups.length; index++) {
      const { length, positions } = groups[index]!;
      if (length > path.length) break;
      if (length < path.length && path.charCodeAt(length) !== SLASH) continue;
      let slot = length;
      for (let at = 0; at < positions.length; at++) slot = mix(slot, path.charCodeAt(positions[at]!));
      for (let entry = this.#slots[slot]; entry !== undefined; entry = entry.next)
        if (entry.top.length === length && path.startsWith(entry.top)) found = entry.values;
    }
    return found;
  }

  /** Like {@link find}, for a path of `pathBytes` of UTF-8 at `start`, which saves decoding it. */
  findEncoded(bytes: Uint8Array, start: number, pathBytes: number): readonly T[] {
    let found = this.#ofRoot;
    const groups = this.#groups;
    for (let index = 0; index < groups.length; index++) {
      const { length, positions } = groups[index]!;
      if (length > pathBytes) break;
      if (length < pathBytes && bytes[start + length] !== SLASH) continue;
      let slot = length;
      for (let at = 0; at < positions.length; at++) slot = mix(slot, bytes[start + positions[at]!]!);
      for (let entry = this.#slots[slot]; entry !== undefined; entry = entry.next)
        if (entry.units.length === length && beginsWith(bytes, start, entry.units)) found = entry.values;
    }
    return found;
  }
}

/** There is always at least one. Among equally varied positions, the later ones win. */
function positionsOf(tops: readonly string[]): number[] {
  const varieties = Array.from(tops[0]!, (_, at) => ({
    at,
    count: new Set(tops.map((top) => top[at])).size,
  }));
  return varieties
    .sort((a, b) => b.count - a.count || b.at - a.at)
    .filter(({ count }, rank) => rank === 0 || (count > 1 && rank < POSITIONS_MAX))
    .map(({ at }) => at);
}

function mix(hash: number, unit: number): number {
  return (hash * 37 + unit) & (SLOTS - 1);
}

function beginsWith(bytes: Uint8Array, start: number, units: readonly number[]): boolean {
  for (let at = 0; at < units.length; at++) if (bytes[start + at] !== units[at]) return false;
  return true;
}
