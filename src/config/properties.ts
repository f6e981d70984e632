import { Buffer } from "node:buffer";
import { bufferOf, decodeText, isMisread, lineCount } from "../base/decode-text.ts";
import { FileSyntaxError } from "./config-error.ts";

/** One `key = value` of a properties file, escapes resolved, nothing trimmed. */
export interface Property {
  readonly key: string;
  readonly value: string;
  /** The number of the line on which the property starts, counted from 1. */
  readonly line: number;
  /** The raw value up to the end of its first line. Present only if it contains a backslash. */
  readonly written?: string;
}

/**
 * Parses text as `java.util.Properties.load` does, but keeps the file order and any duplicates (configuration 1.1).
 * @throws FileSyntaxError for a malformed `\uXXXX` escape, which is the format's only possible syntax error
 */
export function parseProperties(source: string): Property[] {
  return logicalLines(source).map(splitLine);
}

/** A property of a file. */
export interface FileProperty extends Property {
  /** The value as Java reads it, in ISO-8859-1. */
  readonly javaValue: string;
  /** Whether the value is not valid UTF-8, and therefore equals `javaValue`. */
  readonly isLatin1: boolean;
}

/** Reads a properties file. Java's format is ISO-8859-1, but a line that is valid UTF-8 is read as that. @throws FileSyntaxError */
export function readProperties(bytes: Uint8Array): FileProperty[] {
  const javaText = propertiesText(bytes);
  rejectZeros(javaText);
  const utf8 = parseProperties(decodeText(Buffer.from(javaText, "latin1")));
  return parseProperties(javaText).map((java, at) => {
    const property = utf8[at]!;
    const isLatin1 = isMisread(property.key + property.value, bytes);
    return { ...(isLatin1 ? java : property), javaValue: java.value, isLatin1 };
  });
}

/** A properties file with a character for each byte. It drops the byte order marks that joined files have on any line. */
export function propertiesText(bytes: Uint8Array): string {
  return bufferOf(bytes)
    .toString("latin1")
    .replace(/^(\xef\xbb\xbf)+/gm, "");
}

/** Java would read the zero bytes of UTF-16 as part of the keys, and then ignore those keys. @throws FileSyntaxError */
export function rejectZeros(text: string): void {
  const at = text.indexOf("\0");
  if (at < 0) return;
  throw new FileSyntaxError(
    lineCount(text.slice(0, at)),
    "there are zero bytes between the letters, as in UTF-16",
    "Save the whole file as UTF-8; the > and >> of Windows PowerShell write UTF-16",
  );
}

/** A property with its continuation lines joined and leading whitespace removed. Escapes are not resolved yet. */
interface LogicalLine {
  readonly text: string;
  readonly line: number;
  /** The part of `text` that comes from its first physical line. */
  readonly first: string;
}

/**
 * Skips comments and blank lines, and joins lines that end in an odd number of backslashes, like Java's
 * `Properties.LineReader`.
 */
function logicalLines(source: string): LogicalLine[] {
  const lines: LogicalLine[] = [];
  let text = "";
  let first = "";
  let firstLine = 0;
  for (const [index, natural] of source.split(/\r\n|\r|\n/).entries()) {
    const part = natural.replace(/^[ \t\f]+/, "");
    if (text === "") {
      if (part === "" && firstLine === 0) continue;
      if (part.startsWith("#") || part.startsWith("!")) continue;
      if (firstLine === 0) firstLine = index + 1;
      first = part;
    }
    text += part;
    if (endsInContinuation(part)) {
      text = text.slice(0, -1);
      continue;
    }
    if (text !== "") lines.push({ text, line: firstLine, first });
    text = "";
    firstLine = 0;
  }
  if (text !== "") lines.push({ text, line: firstLine, first });
  return lines;
}

/** Whether the setting continues on the next line. */
export function endsInContinuation(line: string): boolean {
  let backslashes = 0;
  while (line.charCodeAt(line.length - 1 - backslashes) === 0x5c) backslashes++;
  return backslashes % 2 === 1;
}

const SEPARATOR = /^((?:\\[\s\S]|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*/;

/** The key ends at the first unescaped separator or blank; one separator with blanks around it is skipped. */
function splitLine({ text, line, first }: LogicalLine): Property {
  const match = SEPARATOR.exec(text);
  const key = resolveEscapes(match?.[1] ?? "", line);
  const valueAt = match?.[0].length ?? 0;
  const value = resolveEscapes(text.slice(valueAt), line);
  const written = first.slice(valueAt);
  return { key, value, line, ...(written.includes("\\") ? { written } : {}) };
}

const ESCAPE_ADVICE = "A backslash begins an escape in this file: write / or \\\\ in a path";
const LETTERS: Readonly<Record<string, string>> = { t: "\t", r: "\r", n: "\n", f: "\f" };

/** Resolves `\t \r \n \f \uXXXX`. A backslash before any other character is dropped. */
function resolveEscapes(text: string, line: number): string {
  if (!text.includes("\\")) return text;
  return text.replace(/\\(u[0-9a-fA-F]{4}|[\s\S]|$)/g, (_match, escaped: string) => {
    if (escaped.length === 5) return String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
    if (escaped === "u") throw new FileSyntaxError(line, "Malformed \\uxxxx encoding.", ESCAPE_ADVICE);
    return LETTERS[escaped] ?? escaped;
  });
}

/** Escapes a value for a properties file, so that Apache and Menagerie read the same value back. */
export function escapeValue(value: string): string {
  return value
    .replace(/\\/g, "\\\\")
    .replace(/[^\x20-\x7e]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
