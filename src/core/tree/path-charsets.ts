// Up to Java 17, Apache encodes a path for its digest in the default charset of its host. Neither its txns nor its
// snapshots say which charset that was.
import { brotliDecompressSync } from "node:zlib";
import { CHARSET_NAMES, CHARSET_TABLES } from "./charset-tables.ts";
import { crc32OfCode } from "./crc32.ts";

const QUESTION_MARK = 0x3f;

let tableLines: readonly string[] | undefined;

/** Encodes paths as Java does in one charset. */
export class PathCharset {
  /** The name in Java. */
  readonly name: string;
  #codes: Uint32Array | undefined;

  constructor(name: string) {
    this.name = name;
  }

  /** The bytes of each UTF-16 code unit, as a big-endian number. A valid path has no surrogates. */
  get codes(): Uint32Array {
    this.#codes ??= this.#load();
    return this.#codes;
  }

  /** The state of a digest's CRC after `path`. */
  crcOf(path: string): number {
    const { codes } = this;
    let crc = -1;
    for (let at = 0; at < path.length; at++) crc = crc32OfCode(crc, codes[path.charCodeAt(at)]!);
    return crc;
  }

  #load(): Uint32Array {
    tableLines ??= brotliDecompressSync(Buffer.from(CHARSET_TABLES, "base64")).toString().split("\n");
    const line = tableLines[CHARSET_NAMES.indexOf(this.name)]!;
    const [unitDifferences, codeDifferences] = JSON.parse(line) as [number[], number[]];
    const codes = new Uint32Array(0x10000).fill(QUESTION_MARK);
    for (let unit = 0; unit < 0x80; unit++) codes[unit] = unit;
    for (let at = 0, unit = 0, code = 0; at < unitDifferences.length; at++) {
      unit += unitDifferences[at]!;
      code += codeDifferences[at]!;
      codes[unit] = code;
    }
    return codes;
  }
}

/** Java's default charsets on Linux and Windows, the most likely first. */
export const PATH_CHARSETS: readonly PathCharset[] = CHARSET_NAMES.map((name) => new PathCharset(name));

const NON_ASCII = /[^\0-\x7f]/;

/** Whether a path has the same digest in every charset. */
export function isAsciiPath(path: string): boolean {
  return !NON_ASCII.test(path);
}

/** The non-ASCII characters of some paths. */
export class PathCharacters {
  readonly #units: number[] = [];
  #isAdded: Uint8Array | undefined;

  add(path: string): void {
    if (isAsciiPath(path)) return;
    for (let at = 0; at < path.length; at++) this.addUnit(path.charCodeAt(at));
  }

  addUnit(unit: number): void {
    this.#isAdded ??= new Uint8Array(0x10000);
    if (unit < 0x80 || this.#isAdded[unit] === 1) return;
    this.#isAdded[unit] = 1;
    this.#units.push(unit);
  }

  /** One charset for each way to encode these characters, other than UTF-8. */
  *charsets(): Iterable<PathCharset> {
    const seen = new Set([""]);
    for (const charset of PATH_CHARSETS) {
      const codes = this.#units.map((unit) => charset.codes[unit]).join();
      if (!seen.has(codes)) yield charset;
      seen.add(codes);
    }
  }
}
