// The znode that holds the rules is left out of its parent's children. Ordinary clients may not read the rules, so a
// program that walks the tree would fail there.
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { CONFIG_PATH } from "../../../protocol/path.ts";
import { Stat } from "../../../protocol/records/data.ts";
import { RULES_PATH } from "../../../protocol/rules.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { listedStat } from "../../tree/listed-stat.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";

/** The child of `path` that no list shows, or NO_NODE. */
export function unlistedChildOf(tree: DataTree, path: string | null): NodeRef {
  return path === CONFIG_PATH ? tree.lookup(RULES_PATH) : NO_NODE;
}

/** Writes the names of the listed children of the znode at `path`, and returns their number. */
export function writeListedNames(
  tree: DataTree,
  node: NodeRef,
  path: string | null,
  body: JuteWriter,
): number {
  const unlisted = unlistedChildOf(tree, path);
  if (unlisted === NO_NODE) {
    tree.writeChildNames(node, body);
    return tree.numChildren(node);
  }
  const count = tree.numChildren(node) - 1;
  body.writeInt(count);
  for (let child = tree.firstChild(node); child !== NO_NODE; child = tree.nextSibling(child))
    if (child !== unlisted) tree.writeName(child, body);
  return count;
}

/** The Stat of the znode at `path`, which counts only the listed children. */
export function listedStatOf(tree: DataTree, node: NodeRef, path: string | null): Stat {
  return unlistedChildOf(tree, path) === NO_NODE ? tree.stat(node) : listedStat(tree.stat(node));
}

/** Writes the result of {@link listedStatOf}, usually without an allocation. */
export function writeListedStat(tree: DataTree, node: NodeRef, path: string | null, body: JuteWriter): void {
  if (unlistedChildOf(tree, path) === NO_NODE) tree.writeStat(node, body);
  else Stat.write(body, listedStatOf(tree, node, path));
}
