import { isDeepStrictEqual } from "node:util";
import type { DataTree } from "../core/tree/data-tree.ts";
import { CONFIG_PATH } from "../core/tree/path.ts";
import { NO_NODE, type NodeRef } from "../core/tree/tree-types.ts";
import { RULES_PATH } from "../protocol/rules.ts";

/** What a restore does to one znode. */
export interface ZnodeComparison {
  readonly path: string;
  readonly change: "create" | "delete" | "change" | "none";
  /** What differs, if the change is `change`. */
  readonly fields: readonly string[];
}

/** Compares every znode of two trees, parents first and siblings by name. */
export function* compareTrees(current: DataTree, restored: DataTree): Generator<ZnodeComparison> {
  const pending = ["/"];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    // `keepRules` reports on the rules.
    if (path === RULES_PATH) continue;
    const before = current.lookup(path);
    const after = restored.lookup(path);
    if (before === NO_NODE || after === NO_NODE) {
      yield { path, change: before === NO_NODE ? "create" : "delete", fields: [] };
    } else {
      // A restore keeps the list of members.
      const fields = FIELDS.filter(
        ([name, read]) =>
          (path !== CONFIG_PATH || name === "ACL") &&
          !isDeepStrictEqual(read(current, before), read(restored, after)),
      );
      yield { path, change: fields.length > 0 ? "change" : "none", fields: fields.map(([name]) => name) };
    }
    const names = new Set([...childNames(current, before), ...childNames(restored, after)]);
    for (const name of [...names].sort().reverse()) pending.push(`${path === "/" ? "" : path}/${name}`);
  }
}

const FIELDS: readonly (readonly [name: string, read: (tree: DataTree, row: NodeRef) => unknown])[] = [
  ["data", (tree, row) => tree.data(row)],
  ["ACL", (tree, row) => tree.acl(row)],
  ["owner", (tree, row) => tree.ephemeralOwner(row).toBigInt()],
  ["version", (tree, row) => tree.version(row)],
];

function childNames(tree: DataTree, row: NodeRef): readonly string[] {
  return row === NO_NODE ? [] : tree.childNames(row);
}
