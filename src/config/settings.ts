import { Buffer, isUtf8 } from "node:buffer";
import { decodeFile, lineCount } from "../base/decode-text.ts";
import { ConfigError, type Origin, parseFile, withoutHidden } from "./config-error.ts";
import { parseProperties } from "./properties.ts";

/** One value as the operator wrote it. */
export interface Setting {
  readonly key: string;
  readonly value: string;
  readonly origin: Origin;
  /** The first line of the value before escapes were resolved. Only present if it has backslashes. */
  readonly written?: string;
  /** The value as Apache reads it, in ISO-8859-1. Only present if that differs. */
  readonly apacheValue?: string;
  /** True if the value has non-ASCII characters and the file's encoding had to be guessed. */
  readonly isGuess?: true;
  /** A notice for the operator about this setting. */
  readonly remark?: string;
  /** The last earlier line of the file that gave this key a different value. */
  readonly overriddenLine?: number;
}

/** The trimmed settings of one file by key. If a key is repeated, the last one applies (configuration 1.1). */
export type FileSettings = ReadonlyMap<string, Setting>;

/** Reads a properties file in any text encoding. Throws {@link ConfigError} if it is not a properties file. */
export function readSettings(file: string, bytes: Uint8Array): FileSettings {
  const { text, encoding } = decodeFile(bytes);
  rejectZeros(file, text);
  const settings = new Map<string, Setting>();
  const properties = parseFile(file, () => parseProperties(text));
  const isUtf16 = encoding !== "utf8" && encoding !== "latin1";
  const apacheText = isUtf16
    ? text
    : Buffer.from(bytes)
        .toString("latin1")
        .replace(/(^|[\r\n])(?:\xef\xbb\xbf)+/g, "$1");
  const apache = apacheText === text ? properties : parseFile(file, () => parseProperties(apacheText));
  const isCertain = isUtf16 || isUtf8(bytes);
  for (const [at, { key: rawKey, value: rawValue, line, written }] of properties.entries()) {
    const key = trim(rawKey);
    const value = trim(rawValue);
    if (looksEmpty(key, value)) continue;
    const apacheValue = trim(apache[at]?.value ?? rawValue);
    const before = settings.get(key);
    settings.set(key, {
      key,
      value,
      origin: { kind: "file", file, line },
      ...(written === undefined ? {} : { written }),
      ...(apacheValue === value ? {} : { apacheValue }),
      ...(isCertain || isAscii(value) ? {} : { isGuess: true }),
      ...(before?.origin.kind === "file" && before.value !== value && { overriddenLine: before.origin.line }),
    });
  }
  return settings;
}

/** Whether the line is a comment or blank once invisible characters at its start are ignored. */
function looksEmpty(key: string, value: string): boolean {
  const seen = withoutHidden(key);
  return seen !== key && (/^[#!]/.test(seen) || (seen === "" && value === ""));
}

/** Rejects zero bytes. Java would read them as part of the keys, and then ignore those keys as unknown. */
function rejectZeros(file: string, text: string): void {
  const at = text.indexOf("\0");
  if (at < 0) return;
  const line = lineCount(text.slice(0, at));
  const reason = "there are zero bytes between the letters: a part of the file is in another encoding";
  const advice = "Save the whole file as UTF-8; the >> of Windows PowerShell adds UTF-16 to any file";
  throw new ConfigError([{ reason, advice, origin: { kind: "file", file, line } }]);
}

function isAscii(text: string): boolean {
  return !/[^\0-\x7f]/.test(text);
}

/** Trims like Java's `String.trim`, which removes only characters up to U+0020. */
function trim(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text.charCodeAt(start) <= 0x20) start++;
  while (end > start && text.charCodeAt(end - 1) <= 0x20) end--;
  return text.slice(start, end);
}

/** The parsed flags of `JVMFLAGS` and `SERVER_JVMFLAGS`. */
export interface JvmFlags {
  /** The system properties. If one is repeated, the last one applies, as in the JVM. */
  readonly properties: ReadonlyMap<string, string>;
  /** The flags that do not start with `-D`. They only mean something to a JVM. */
  readonly ignored: readonly string[];
}

/** Splits flags the way the scripts' shell does: at blanks, without looking at quotes. */
export function splitFlags(text: string | undefined): string[] {
  return (text ?? "").split(/\s+/).filter((word) => word !== "");
}

/** Separates the `-Dname=value` flags from the rest. */
export function parseJvmFlags(tokens: readonly string[]): JvmFlags {
  const properties = new Map<string, string>();
  const ignored: string[] = [];
  for (const word of tokens) {
    const match = /^-D([^=]+)(?:=([\s\S]*))?$/.exec(word);
    if (match?.[1] === undefined) ignored.push(word);
    else properties.set(match[1], match[2] ?? "");
  }
  return { properties, ignored };
}

/** The contents of a file, or undefined when there is none. Throws {@link ConfigError} when it cannot be read. */
export type ReadFile = (path: string) => Uint8Array | undefined;

/** The inputs from which a configuration is resolved. */
export interface ConfigSources {
  /** Where `settings` came from; null when from no file. */
  readonly configFile: string | null;
  readonly settings: FileSettings;
  readonly flags: JvmFlags;
  readonly readFile: ReadFile;
  /** Explains a missing file if there is a special cause, such as a broken symbolic link. */
  readonly whyMissing?: (path: string) => string | undefined;
}
