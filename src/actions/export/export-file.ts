// Export files as the dashboard's pages write and read them, so this must not depend on Node.js.

import { EXPORT_FORMAT, parseExport, type SubtreeExport, sortedByPath } from "./export-format.ts";

/** The text of an export, in pieces of one line. */
export function exportLines({ root, unreadable, znodes }: SubtreeExport): string[] {
  const lines = sortedByPath(znodes).map(
    (znode, index) => `${index === 0 ? "" : ","}\n${JSON.stringify(znode)}`,
  );
  const mark = unreadable ? `"unreadable":${unreadable},` : "";
  return [
    `{"format":"${EXPORT_FORMAT}","root":${JSON.stringify(root)},${mark}"znodes":[`,
    ...lines,
    "\n]}\n",
  ];
}

/**
 * Reads an export as UTF-8 or UTF-16. Any other file is decoded as Windows-1252, and `isGuessed` is set. Throws an
 * error that says what is wrong and where.
 */
export function readExport(bytes: Uint8Array, name: string): SubtreeExport & { readonly isGuessed: boolean } {
  const unicode = unicodeOf(bytes);
  const text = unicode ?? new TextDecoder("windows-1252").decode(bytes);
  return { ...parseExport(text.replace(/^\ufeff/, ""), name), isGuessed: unicode === undefined };
}

/** JSON begins with an ASCII character, so its first two bytes reveal UTF-16 even without a byte order mark. */
function unicodeOf(bytes: Uint8Array): string | undefined {
  if (bytes[0] === 0xff || bytes[1] === 0) return new TextDecoder("utf-16le").decode(bytes);
  if (bytes[0] === 0xfe || bytes[0] === 0) return new TextDecoder("utf-16be").decode(bytes);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
