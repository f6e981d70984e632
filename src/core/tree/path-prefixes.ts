import { crc32OfBytes, crc32OfCode, crc32OfText } from "./crc32.ts";
import { unitAt, widthOf } from "./node-name.ts";
import { PathCharacters, type PathCharset } from "./path-charsets.ts";

/** Consecutive prefixes with the same parent. */
interface Siblings {
  readonly parentPath: string;
  readonly utf8Crc: number;
  count: number;
}

/** Paths up to their last non-ASCII character. There can be millions, so a name has no string or object of its own. */
export class PathPrefixes {
  readonly characters: PathCharacters = new PathCharacters();
  readonly #groups: Siblings[] = [];
  readonly #utf8Crcs: Int32Array;
  /** The UTF-16 code units of all names. A zero follows each name. */
  #units = new Uint16Array(0);
  #lastStart = 0;
  #end = 0;
  #count = 0;

  constructor(countMax: number) {
    this.#utf8Crcs = new Int32Array(countMax);
  }

  /** Sets the parent of the following names. Its path has a final slash. */
  setParent(parentPath: string): void {
    this.#groups.push({ parentPath, utf8Crc: crc32OfText(-1, parentPath, 0, parentPath.length), count: 0 });
  }

  /** Adds the UTF-8 name in `bytes[start … end)`, and returns its index. Sequential znodes share one. */
  add(bytes: Uint8Array, start: number, end: number): number {
    const group = this.#groups.at(-1)!;
    const units = this.#reserve(end - start + 1);
    const lastLength = this.#end - this.#lastStart;
    let isRepeated = group.count > 0;
    let to = this.#end;
    for (let from = start; from < end; to++) {
      const width = widthOf(bytes[from]!);
      const unit = unitAt(bytes, from, width);
      from += width;
      isRepeated &&= units[to - lastLength] === unit;
      units[to] = unit;
      this.characters.addUnit(unit);
    }
    units[to++] = 0;
    if (isRepeated && to - this.#end === lastLength) return this.#count - 1;
    this.#lastStart = this.#end;
    this.#end = to;
    group.count++;
    this.#utf8Crcs[this.#count] = crc32OfBytes(group.utf8Crc, bytes, start, end);
    return this.#count++;
  }

  /** For each prefix, the XOR of its CRC states in UTF-8 and in `charset`. */
  differences(charset: PathCharset): Int32Array {
    const differences = this.#utf8Crcs.slice(0, this.#count);
    const units = this.#units;
    const { codes } = charset;
    let index = 0;
    let at = 0;
    for (const { parentPath, count } of this.#groups) {
      const parentCrc = charset.crcOf(parentPath);
      for (const end = index + count; index < end; index++, at++) {
        let crc = parentCrc | 0;
        while (units[at]) crc = crc32OfCode(crc, codes[units[at++]!]!);
        differences[index]! ^= crc;
      }
    }
    return differences;
  }

  #reserve(length: number): Uint16Array {
    if (this.#end + length > this.#units.length) {
      const grown = new Uint16Array(2 * (this.#end + length));
      grown.set(this.#units);
      this.#units = grown;
    }
    return this.#units;
  }
}
