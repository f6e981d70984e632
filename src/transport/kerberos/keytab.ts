import { readFile } from "node:fs/promises";
import { shownPath } from "../../base/shown-path.ts";

/** One long-term key of a principal. */
export interface KeytabEntry {
  /** `service/host@REALM`. */
  readonly principal: string;
  /** The number of the encryption type. */
  readonly type: number;
  readonly key: Buffer;
}

const VERSION = 0x0502;

/** The name type, the timestamp and the key version. */
const UNUSED_BYTES = 9;

/**
 * Reads the keys of `principal` from a keytab file. A name without a realm matches in any realm; `*` matches all.
 *
 * @throws Error that says what is wrong with the file, or which principals it has instead
 */
export async function readKeys(file: string, principal: string): Promise<KeytabEntry[]> {
  const bytes = await readFile(file).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Error(
      `the keytab ${shownPath(file)} cannot be read (${code}). Check its path and its permissions`,
    );
  });
  const entries = parseKeytab(bytes);
  if (entries === undefined)
    throw new Error(`${file} is not a keytab, or it is damaged. Export it from the KDC again`);
  const keys = entries.filter(
    (entry) =>
      principal === "*" || entry.principal === principal || entry.principal.startsWith(`${principal}@`),
  );
  if (keys.length > 0) return keys;
  const others = [...new Set(entries.map((entry) => entry.principal))].join(", ") || "nobody";
  throw new Error(`the keytab ${file} has no key for ${principal}. It has keys for ${others}`);
}

/** Returns the entries of a keytab, or undefined if the bytes are not one. */
export function parseKeytab(bytes: Buffer): KeytabEntry[] | undefined {
  const entries: KeytabEntry[] = [];
  try {
    if (bytes.readUInt16BE(0) !== VERSION) return undefined;
    for (let at = 2; at < bytes.length;) {
      // A negative size marks a deleted entry, and 0 marks the end.
      const size = bytes.readInt32BE(at);
      if (size === 0) break;
      if (size > 0) entries.push(parseEntry(bytes.subarray(at + 4, at + 4 + size)));
      at += 4 + Math.abs(size);
    }
    return entries;
  } catch {
    return undefined;
  }
}

function parseEntry(bytes: Buffer): KeytabEntry {
  let at = 0;
  const take = (length: number): Buffer => {
    at += length;
    if (at > bytes.length) throw new RangeError("the entry is cut off");
    return bytes.subarray(at - length, at);
  };
  const number = (): number => take(2).readUInt16BE();
  const count = number();
  const realm = take(number()).toString();
  const parts = Array.from({ length: count }, () => take(number()).toString());
  take(UNUSED_BYTES);
  return { principal: `${parts.join("/")}@${realm}`, type: number(), key: take(number()) };
}
