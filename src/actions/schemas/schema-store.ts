// The dashboard's pages use this file too, so it must not depend on Node.js.

import { inParallel } from "../../base/concurrency.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";

/** The data of a znode. Null data is empty. */
export type StoredData = Uint8Array | "missing" | "unreadable";

/** The reads of a schema check. Commands implement them with their client, the dashboard's pages with HTTP calls. */
export interface SchemaStore {
  read(paths: readonly string[]): Promise<readonly StoredData[]>;
  /** The names of the children. Undefined if they may not be listed, or if there are more than `countMax`. */
  names(path: string, countMax: number): Promise<readonly string[] | undefined>;
}

/** A listing takes two requests, so it pays only for more siblings than that. */
const LISTED_SIBLINGS_MIN = 3;
/** A parent may have this many children, besides two for each wanted path, before a listing costs too much. */
const UNRELATED_CHILDREN_MAX = 1000;
/** A longer listing could exceed the 16 MiB that a client accepts in one reply, which would break its connection. */
const LISTED_CHILDREN_MAX = 40_000;

/** Reads znodes that usually do not exist, without a request for each. The result omits the missing ones. */
export async function readExisting(
  store: SchemaStore,
  paths: Iterable<string>,
): Promise<Map<string, Exclude<StoredData, "missing">>> {
  const families = new Map<string, string[]>();
  for (const path of paths) {
    const parent = parentOf(path)!;
    if (!families.get(parent)?.push(path)) families.set(parent, [path]);
  }
  const listed = await inParallel(families, async ([parent, siblings]) => {
    if (siblings.length < LISTED_SIBLINGS_MIN) return siblings;
    const countMax = Math.min(UNRELATED_CHILDREN_MAX + 2 * siblings.length, LISTED_CHILDREN_MAX);
    const names = await store.names(parent, countMax);
    if (names === undefined) return siblings;
    const existing = new Set(names);
    return siblings.filter((path) => existing.has(nameOf(path)));
  });
  const wanted = listed.flat();
  const found = wanted.length === 0 ? [] : await store.read(wanted);
  return new Map(found.flatMap((data, at) => (data === "missing" ? [] : [[wanted[at]!, data] as const])));
}
