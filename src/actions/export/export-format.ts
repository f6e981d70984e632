// The export format. The dashboard's pages use this file too, so it must not depend on Node.js.

import { COUNTER_MAX } from "../../protocol/counter-marker.ts";
import { childOf, validatePath } from "../../protocol/path.ts";
import { splitAclEntry } from "../acl-entry.ts";
import { ActionError } from "../action-error.ts";
import { convertForeignExport } from "./foreign-exports.ts";

export const EXPORT_FORMAT = "menagerie-znodes/1";
export const ACCEPTED_FORMATS: string = `The accepted formats are the JSON of menagerie export (the format "${EXPORT_FORMAT}", a root and a list of znodes), the exports of ZooNavigator and zk-shell, and for menagerie import a directory`;

/** What makes the server delete a znode by itself. Any other znode has neither field. */
export interface Lifetime {
  readonly mode?: "container" | "ttl" | undefined;
  readonly ttlMs?: number | undefined;
}

/** A znode of an export. Its data is in `data` if it is null or valid UTF-8, and otherwise in `dataBase64`. */
export interface ExportedZnode extends Lifetime {
  /** In a file the path is relative to the root, such as `/a/b`, or "" for the root itself. */
  readonly path: string;
  readonly data?: string | null | undefined;
  readonly dataBase64?: string | undefined;
  /** The entries as `scheme:id:perms`. A file written by hand may omit them to get the open ACL. */
  readonly acl?: readonly string[] | undefined;
  /** The number of its next sequential child. An export omits 0. */
  readonly counter?: number | undefined;
}

/** The content of an export file. */
export interface SubtreeExport {
  /** The path of the exported subtree. */
  readonly root: string;
  /** How many subtrees are missing because the exporting user could not read them. */
  readonly unreadable?: number | undefined;
  /** Set for the export of another tool. */
  readonly isForeign?: true;
  readonly znodes: readonly ExportedZnode[];
}

/** An export file is invalid, or cannot be imported faithfully. Nothing has been written. */
export class ImportError extends ActionError {
  override readonly name = "ImportError";
}

/** The path that a znode has in an export of `root`. */
export function relativePath(root: string, path: string): string {
  if (path === root) return "";
  return root === "/" ? path : path.slice(root.length);
}

/** The reverse of {@link relativePath}. */
export function absolutePath(root: string, relative: string): string {
  return relative === "" ? root : childOf(root, relative.slice(1));
}

/** Sorts znodes by path, which puts parents before their children. */
export function sortedByPath<T extends { readonly path: string }>(znodes: readonly T[]): T[] {
  return znodes.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/**
 * Parses an export of Menagerie, ZooNavigator or zk-shell, and validates every znode.
 * @param name the file's name, for messages
 * @throws {@link ImportError} that says where the file is invalid
 */
export function parseExport(text: string, name: string): SubtreeExport {
  let value: Record<string, unknown> | null;
  try {
    value = JSON.parse(text);
  } catch (error) {
    const isBrokenJson = /^\s*(\{|\[\s*(\{|$))/.test(text);
    const advice = isBrokenJson ? "Correct it, or export again" : ACCEPTED_FORMATS;
    throw new ImportError(`${name} is not JSON: ${(error as Error).message}. ${advice}`);
  }
  const foreign = convertForeignExport(value);
  if (foreign !== undefined) value = { format: EXPORT_FORMAT, ...foreign };
  const { format, root, unreadable, znodes } = value ?? {};
  if (format !== EXPORT_FORMAT || typeof root !== "string" || !Array.isArray(znodes))
    throw new ImportError(`${name} is not an export. ${ACCEPTED_FORMATS}`);
  if (unreadable !== undefined && typeof unreadable !== "number")
    throw new ImportError(`${name}: unreadable must be a number`);
  const paths = new Set<string>();
  for (const [index, znode] of znodes.entries()) {
    const fault =
      issueOf(znode ?? {}, foreign?.aclRule) ?? (paths.has(znode.path) ? "the path occurs twice" : undefined);
    const path =
      typeof znode?.path === "string"
        ? ` (${JSON.stringify(foreign ? absolutePath(root, znode.path) : znode.path)})`
        : "";
    if (fault !== undefined) throw new ImportError(`${name}, znode ${index + 1}${path}: ${fault}`);
    paths.add(znode.path);
  }
  return { root, unreadable, znodes: sortedByPath(znodes), ...(foreign && { isForeign: true }) };
}

function issueOf(
  { path, data, dataBase64, acl, counter, mode, ttlMs }: Record<string, unknown>,
  aclRule?: string,
): string | undefined {
  if (typeof path !== "string" || path === "/") return 'path must be "" for the root, or a path below it';
  return (
    (path === "" ? undefined : validatePath(path)) ??
    dataIssue(data, dataBase64) ??
    aclIssue(acl, aclRule) ??
    counterIssue(counter) ??
    lifetimeIssue(mode, ttlMs)
  );
}

function lifetimeIssue(mode: unknown, ttlMs: unknown): string | undefined {
  if (mode === "ttl")
    return Number.isSafeInteger(ttlMs) && (ttlMs as number) > 0
      ? undefined
      : "ttlMs must be a whole number above 0";
  if (mode !== undefined && mode !== "container") return 'mode must be "container" or "ttl", or be left out';
  return ttlMs === undefined ? undefined : 'ttlMs needs the mode "ttl"';
}

function counterIssue(counter: unknown = 0): string | undefined {
  const isValid =
    typeof counter === "number" && Number.isInteger(counter) && counter >= 0 && counter <= COUNTER_MAX;
  return isValid ? undefined : `counter must be a whole number from 0 to ${COUNTER_MAX}`;
}

/** Returns why the data fields of a znode cannot be decoded without loss, or undefined if they can. */
export function dataIssue(data: unknown, dataBase64: unknown): string | undefined {
  if (typeof dataBase64 === "string") {
    // Node.js skips characters that it cannot decode, so other bytes would be written.
    const digits = /^([\w+/-]*)={0,2}$/.exec(dataBase64.replace(/\s/g, ""))?.[1];
    return digits === undefined || digits.length % 4 === 1 ? "dataBase64 is not valid base64" : undefined;
  }
  if (dataBase64 !== undefined || (typeof data !== "string" && data !== null))
    return "data must be a string or null, or dataBase64 a string";
  return data !== null && /\p{Surrogate}/u.test(data) ? "data has an unpaired surrogate" : undefined;
}

function aclIssue(
  acl: unknown,
  wanted = "acl must be a list of scheme:id:perms, with perms from cdrwa",
): string | undefined {
  if (acl === undefined) return undefined;
  if (!Array.isArray(acl) || acl.length === 0) return wanted;
  const wrong = acl.findIndex((entry) => typeof entry !== "string" || splitAclEntry(entry) === undefined);
  return wrong < 0 ? undefined : `${wanted}, and entry ${wrong + 1} is not`;
}
