import { Buffer, isUtf8 } from "node:buffer";

/** The encoding in which a text file can be written back without losing characters. `latin1` is ISO-8859-1. */
export type TextEncoding = "utf8" | "latin1" | "utf16le" | "utf16be";

/** The decoded contents of a text file. */
export interface DecodedText {
  /** The text, with byte order marks removed. */
  readonly text: string;
  readonly encoding: TextEncoding;
}

/**
 * Decodes a text file, detecting its encoding. A UTF-8 or UTF-16 byte order mark is honoured. Without one, the file is
 * read as UTF-16 if its bytes leave no doubt, and as UTF-8 otherwise. Bytes that are not valid UTF-8 are read as
 * Windows-1252, which includes all printable characters of ISO-8859-1.
 */
export function decodeFile(bytes: Uint8Array): DecodedText {
  const { markBytes, utf16 } = recognize(bytes);
  const rest = bufferOf(bytes.subarray(markBytes));
  if (utf16 !== undefined) return { text: withoutMarks(decodeUtf16(rest, utf16)), encoding: utf16 };
  if (isUtf8(rest)) return { text: withoutMarks(rest.toString("utf8")), encoding: "utf8" };
  const text = withoutMarks(decodeMixed(rest.toString("latin1")));
  return { text, encoding: /[^\0-\xff]/.test(text) ? "utf8" : "latin1" };
}

/** Removes byte order marks at the start of any line, where they end up when files are concatenated. */
function withoutMarks(text: string): string {
  return text.includes("\ufeff") ? text.replace(/(^|[\r\n])\ufeff+/g, "$1") : text;
}

/** Like {@link decodeFile}, but returns only the text. */
export function decodeText(bytes: Uint8Array): string {
  return decodeFile(bytes).text;
}

/** Returns the first non-blank line, trimmed. Used for files that hold a single value, such as `myid`. */
export function firstLine(bytes: Uint8Array): string {
  return /\S[^\r\n]*/.exec(decodeText(bytes))?.[0].trimEnd() ?? "";
}

const LINE_END = /\r\n|\r|\n/;

/** Counts the lines of `text`. For a prefix of a file, this is the line number at which the rest begins. */
export function lineCount(text: string): number {
  return text.split(LINE_END).length;
}

/** Decodes a byte stream like {@link decodeFile}, and returns each line as soon as it is complete. */
export class TextLines {
  /** Whether a line so far was read as Windows-1252. */
  isGuessed = false;
  /** Whether a non-ASCII line so far was read as UTF-8. */
  hasUtf8 = false;
  readonly #decodeOther: ((line: Uint8Array) => string | undefined) | undefined;
  /** Bytes not decoded yet: everything until the first line ending arrives, then at most half a UTF-16 code unit. */
  #bytes: Buffer = Buffer.alloc(0);
  #isRecognized = false;
  #utf16: Utf16 | undefined;
  /** The incomplete last line. Unless the encoding is UTF-16, it holds one character per raw byte. */
  #partialLine = "";
  /** Whether the last chunk ended in CR, so that a following LF is part of the same line ending. */
  #isAfterReturn = false;

  /** @param decodeOther is tried before Windows-1252, for a line that is not UTF-8 */
  constructor(decodeOther?: (line: Uint8Array) => string | undefined) {
    this.#decodeOther = decodeOther;
  }

  push(piece: Uint8Array): string[] {
    this.#bytes = Buffer.concat([this.#bytes, piece]);
    if (!this.#isRecognized && !this.#bytes.includes("\n") && !this.#bytes.includes("\r")) return [];
    return this.#take();
  }

  /** Ends the stream and returns the remaining lines, including an unterminated last one. */
  end(): string[] {
    const lines = this.#take();
    return this.#partialLine === "" ? lines : [...lines, this.#decoded(this.#partialLine)];
  }

  #take(): string[] {
    if (!this.#isRecognized) {
      const { markBytes, utf16 } = recognize(this.#bytes, this.#bytes.subarray(0, this.#bytes.length & ~1));
      this.#bytes = this.#bytes.subarray(markBytes);
      this.#utf16 = utf16;
      this.#isRecognized = true;
    }
    const bytes = this.#utf16 === undefined ? this.#bytes : this.#bytes.subarray(0, this.#bytes.length & ~1);
    this.#bytes = this.#bytes.subarray(bytes.length);
    const text = this.#utf16 === undefined ? bytes.toString("latin1") : decodeUtf16(bytes, this.#utf16);
    if (text === "") return [];
    const lines = (this.#isAfterReturn ? text.replace(/^\n/, "") : text).split(LINE_END);
    lines[0] = this.#partialLine + lines[0];
    this.#isAfterReturn = text.endsWith("\r");
    this.#partialLine = lines.pop() ?? "";
    return lines.map((line) => this.#decoded(line));
  }

  #decoded(line: string): string {
    if (this.#utf16 !== undefined) return withoutMarks(line);
    const bytes = Buffer.from(line, "latin1");
    if (isUtf8(bytes)) this.hasUtf8 ||= /[\x80-\xff]/.test(line);
    else {
      const text = this.#decodeOther?.(bytes);
      if (text !== undefined) return text;
      this.isGuessed = true;
    }
    return withoutMarks(decodeMixed(line));
  }
}

type Utf16 = "utf16le" | "utf16be";

interface Recognized {
  /** Length of the byte order mark. */
  readonly markBytes: number;
  /** The UTF-16 variant, or undefined for UTF-8. Even with a mark, UTF-8 may have Windows-1252 lines appended. */
  readonly utf16: Utf16 | undefined;
}

/** Detects the encoding and its mark. @param sample the bytes to test for unmarked UTF-16, in whole code units */
function recognize(bytes: Uint8Array, sample: Uint8Array = bytes): Recognized {
  const [first, second, third] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return { markBytes: 3, utf16: undefined };
  if (first === 0xff && second === 0xfe) return { markBytes: 2, utf16: "utf16le" };
  if (first === 0xfe && second === 0xff) return { markBytes: 2, utf16: "utf16be" };
  return { markBytes: 0, utf16: unmarkedUtf16(sample) };
}

/**
 * Detects UTF-16 without a byte order mark. Other text has no zero bytes, while in UTF-16 each Latin character has one,
 * always in the same position. The text is taken as UTF-16 if at least half of its code units have a zero byte in one
 * position and none has one in the other.
 */
function unmarkedUtf16(bytes: Uint8Array): Utf16 | undefined {
  if (bytes.length % 2 !== 0) return undefined;
  const zeros = [0, 0];
  for (let at = bytes.indexOf(0); at >= 0; at = bytes.indexOf(0, at + 1)) zeros[at % 2]!++;
  const [high = 0, low = 0] = zeros;
  if (high + low === 0 || (high > 0 && low > 0) || (high + low) * 4 < bytes.length) return undefined;
  return high > 0 ? "utf16be" : "utf16le";
}

function decodeUtf16(bytes: Buffer, encoding: Utf16): string {
  if (encoding === "utf16le") return bytes.toString("utf16le");
  return Buffer.from(bytes.subarray(0, bytes.length & ~1))
    .swap16()
    .toString("utf16le");
}

/** In bytes read as ISO-8859-1, matches valid UTF-8 sequences and the bytes that Windows-1252 maps differently. */
const UTF8_LETTERS =
  /(?:[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xed[\x80-\x9f][\x80-\xbf]|\xf0[\x90-\xbf][\x80-\xbf]{2}|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2})+|[\x80-\x9f]/g;
const WINDOWS_1252 = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";

/**
 * Decodes a mix of UTF-8 and Windows-1252, which arises when another program appends to a file. `bytes` holds one
 * character per byte.
 */
function decodeMixed(bytes: string): string {
  return bytes.replace(UTF8_LETTERS, (found) =>
    found.length === 1
      ? WINDOWS_1252[found.charCodeAt(0) - 0x80]!
      : Buffer.from(found, "latin1").toString("utf8"),
  );
}

/** The same bytes as a Buffer, without a copy. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
