// Converts between the text of an export and the values of the client.

import { isUtf8 } from "node:buffer";
import { bufferOf } from "../base/decode-text.ts";
import type { Stat } from "../client/index.ts";
import { type ACL, formatAcl, MisuseError, parsePerms } from "../client/index.ts";
import { splitAclEntry } from "./acl-entry.ts";
import { dataIssue, type ExportedZnode } from "./export/export-format.ts";

/** Builds a znode of an export. Null data stays distinct from empty data. */
export function exportedZnode(
  path: string,
  data: Uint8Array | null,
  acl: readonly string[],
  counter = 0,
): ExportedZnode {
  return { path, ...dataJson(data), acl, ...(counter > 0 && { counter }) };
}

/** A lossless JSON form of znode data: `data` if it is null or valid UTF-8, and `dataBase64` otherwise. */
export function dataJson(data: Uint8Array | null): Pick<ExportedZnode, "data" | "dataBase64"> {
  if (data === null) return { data };
  return isUtf8(data)
    ? { data: bufferOf(data).toString() }
    : { dataBase64: bufferOf(data).toString("base64") };
}

/** @throws {@link MisuseError} if the data cannot be decoded */
export function dataOf({
  path,
  data = null,
  dataBase64,
}: Pick<ExportedZnode, "path" | "data" | "dataBase64">): Uint8Array | null {
  const fault = dataIssue(data, dataBase64);
  if (fault !== undefined) throw new MisuseError(`${path}: ${fault}`);
  if (dataBase64 !== undefined) return Buffer.from(dataBase64, "base64");
  return data === null ? null : Buffer.from(data);
}

/** Whether two znodes have equal data. Null data differs from empty data. */
export function isSameData(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}

/** Formats each entry on its own, because an id may contain commas. */
export function aclToEntries(acl: readonly ACL[]): string[] {
  return acl.map((entry) => formatAcl([entry]));
}

/** @throws {@link MisuseError} if an entry is malformed */
export function aclFromEntries(entries: readonly string[]): ACL[] {
  return entries.map((entry) => {
    const parts = splitAclEntry(entry);
    if (parts === undefined)
      throw new MisuseError(`"${entry}" is not an ACL entry: write scheme:id:perms, with perms from cdrwa`);
    return { perms: parsePerms(parts.perms), id: { scheme: parts.scheme, id: parts.id } };
  });
}

/** Whether a znode has children, or has had some since its data was last written. */
export function isParent({ numChildren, mzxid, pzxid }: Stat): boolean {
  return numChildren > 0 || pzxid > mzxid;
}
