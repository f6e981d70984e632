// Up to Java 17, Apache encodes a path for its digest in the default charset of its host. Neither its txns nor its
// snapshots say which charset that was.
import { crc32OfBytes } from "./crc32.ts";

const QUESTION_MARK = 0x3f;
const BYTES = new Uint8Array(256);

/** Encodes paths as Java does in one charset. Node.js has only decoders, so the table is derived from one. */
export class PathCharset {
  /** The name in Java. */
  readonly name: string;
  readonly #fill: (codes: Uint32Array) => void;
  #codes: Uint32Array | undefined;

  constructor(name: string, fill: (codes: Uint32Array) => void) {
    this.name = name;
    this.#fill = fill;
  }

  /** The bytes of a UTF-16 code unit, with the first in the lowest bits. A valid path has no surrogates. */
  codeOf(unit: number): number {
    if (unit < 0x80) return unit;
    if (this.#codes === undefined) {
      this.#codes = new Uint32Array(0x10000);
      this.#fill(this.#codes);
    }
    return this.#codes[unit] || QUESTION_MARK;
  }

  /** The state of a digest's CRC after `path`. */
  crcOf(path: string, state = -1): number {
    let crc = state;
    for (let at = 0; at < path.length; ) {
      let length = 0;
      while (at < path.length && length <= BYTES.length - 4)
        for (let code = this.codeOf(path.charCodeAt(at++)); code !== 0; code >>>= 8) BYTES[length++] = code;
      crc = crc32OfBytes(crc, BYTES, 0, length);
    }
    return crc;
  }
}

/**
 * @param forms the valid sequences, the preferred ones first, as in "81-fe 40-fe, 80": a range for each byte
 * @param overrides the characters that Java encodes differently from some version's decoder, as in "€=a2e3 ª=3f"
 */
function decoded(name: string, label: string, forms: string, overrides = ""): PathCharset {
  return new PathCharset(name, (codes) => {
    const decode = decoderOf(label);
    for (const form of forms.split(", ")) {
      const sequences = sequencesOf(form);
      const texts = decode(asLines(sequences)).split(/\n+/);
      for (let at = 0; at < sequences.length; at++)
        if (texts[at]?.length === 1) codes[texts[at]!.charCodeAt(0)] ||= sequences[at]!;
    }
    for (const [, character, hex] of overrides.matchAll(/(.)=(\w+)/g))
      codes[character!.charCodeAt(0)] = packed(bytesIn(hex!));
  });
}

function packed(bytes: readonly number[]): number {
  return bytes.reduceRight((code, byte) => code * 256 + byte);
}

function bytesIn(hex: string): number[] {
  return hex.match(/\w\w/g)!.map((byte) => Number.parseInt(byte, 16));
}

function decoderOf(label: string): (bytes: Uint8Array) => string {
  try {
    const decoder = new TextDecoder(label);
    // Without `stream`, some versions of Node.js decode Windows-1252 as ISO-8859-1.
    return (bytes) => decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    // Node.js can be built without these decoders.
    return () => "";
  }
}

/** Each sequence is {@link packed}. */
function sequencesOf(form: string): number[] {
  let sequences = [0];
  for (const [at, [from = 0, to = from]] of form.split(" ").map(bytesIn).entries()) {
    const starts = sequences;
    sequences = [];
    for (const start of starts)
      for (let byte = from; byte <= to; byte++) sequences.push(start | (byte << (8 * at)));
  }
  return sequences;
}

/** Lets one call decode all sequences. At least two line feeds follow each, because an invalid one can consume one. */
function asLines(sequences: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(6 * sequences.length).fill(0x0a);
  for (let line = 0; line < sequences.length; line++)
    for (let code = sequences[line]!, at = 6 * line; code !== 0; code >>>= 8) bytes[at++] = code;
  return bytes;
}

/** The default charsets of common locales, the most likely first. */
export const PATH_CHARSETS: readonly PathCharset[] = [
  new PathCharset("US-ASCII", () => {}),
  new PathCharset("ISO-8859-1", (codes) => {
    for (let unit = 0x80; unit <= 0xff; unit++) codes[unit] = unit;
  }),
  decoded(
    "GBK",
    "gbk",
    "81-a5 40-fe, a6 40-d8, a6 e0-eb, a6 ee-f2, a6 f4-f5, a7-a8 40-fe, a9 40-88, a9 96-fe, aa-fd 40-fe, fe 40-4f",
    "€=a2e3 ♁=a892 ⊕=3f ǹ=3f ḿ=3f",
  ),
  ...[1252, 1250, 1251, 1254, 1256, 1257, 1258, 874].map((page) =>
    decoded(`windows-${page}`, `windows-${page}`, "80-ff"),
  ),
  decoded("windows-1255", "windows-1255", "80-c9, cb-ff"),
  decoded("windows-1253", "windows-1253", "80-ff", "ª=3f"),
  ...[15, 2, 3, 4, 5, 6, 7, 8, 9, 13].map((part) => decoded(`ISO-8859-${part}`, `iso-8859-${part}`, "a0-ff")),
  decoded("KOI8-R", "koi8-r", "80-ff"),
  decoded("KOI8-U", "koi8-u", "80-ff", "╝=ae ╬=be Ў=3f ў=3f"),
  decoded(
    "GB2312",
    "gbk",
    "a1 a1-fe, a2 b1-fe, a3-a5 a1-fe, a6 a1-d8, a7 a1-fe, a8 a1-ba, a8 c5-fe, a9-f7 a1-fe",
    "―=a1aa ・=a1a4 ·=3f —=3f €=3f",
  ),
  decoded("GB18030", "gb18030", "81-fe 40-fe, 81-84 30-39 81-fe 30-39"),
  decoded("x-windows-950", "big5", "a4-f8 40-fe, a1-a3 40-fe, f9 40-fe", "═=f9f9 ╞=f9e9 ╡=f9eb ╪=f9ea"),
  decoded(
    "windows-31j",
    "shift_jis",
    "a1-df, 81-ec 40-fc, fa-fc 40-fc",
    "¢=8191 £=8192 ¥=5c «=81e1 ¬=81ca ¯=8150 µ=83ca ·=8145 ¸=8143 »=81e2 ‾=7e ゔ=8394",
  ),
  decoded(
    "EUC-JP",
    "euc-jp",
    "a1-a8 a1-fe, b0-f4 a1-fe, 8e a1-df, 8f a2-ed a1-fe",
    "¢=a1f1 £=a1f2 ¥=5c ¬=a2cc —=a1bd ‖=a1c2 ‾=7e −=a1dd 〜=a1c1 ～=8fa2b7 ―=3f ∥=3f －=3f ￠=3f ￡=3f ￢=3f",
  ),
  decoded("EUC-KR", "euc-kr", "a1-fe a1-fe", "®=a2e7 €=a2e6 ㉾=a2e8"),
];

const NON_ASCII = /[^\0-\x7f]/;

/** Whether a path has the same digest in every charset. */
export function isAsciiPath(path: string): boolean {
  return !NON_ASCII.test(path);
}

/** The non-ASCII characters of some paths. */
export class PathCharacters {
  readonly #units = new Set<number>();

  add(path: string): void {
    if (isAsciiPath(path)) return;
    for (let at = 0; at < path.length; at++)
      if (path.charCodeAt(at) >= 0x80) this.#units.add(path.charCodeAt(at));
  }

  /** One charset for each way to encode these characters, other than UTF-8. */
  *charsets(): Iterable<PathCharset> {
    const seen = new Set([""]);
    for (const charset of PATH_CHARSETS) {
      const codes = Array.from(this.#units, (unit) => charset.codeOf(unit)).join();
      if (!seen.has(codes)) yield charset;
      seen.add(codes);
    }
  }
}
