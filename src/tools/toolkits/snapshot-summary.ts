import { inApacheOrder, loadSnapshotTree } from "./snapshot-tree.ts";
import { int32Of, type Toolkit, ToolkitError } from "./toolkit.ts";

const USAGE = `USAGE:

SnapshotRecursiveSummary  <snapshot_file>  <starting_node>  <max_depth>

snapshot_file:    the snapshot to read
starting_node:    the znode whose subtree is summed up, such as /
max_depth:        how many levels below it to print, or 0 for all. The totals always include all levels.`;

/** `zkSnapshotRecursiveSummaryToolkit.sh`: prints the totals of every znode that has children (command-line 1.7). */
export const snapshotSummary: Toolkit = async (args, { out }) => {
  const [file = "", start = "", levelsText = ""] = args;
  const levels = int32Of(levelsText);
  if (args.length !== 3 || levels === undefined) throw new ToolkitError(USAGE, 2);
  const top = (await loadSnapshotTree(file)).znodes.get(start === "/" ? "" : start);
  if (top === undefined)
    throw new ToolkitError(`${file} has no znode ${start}. Start at / to see what it has.`);
  for (const { path, depth, descendants, subtreeBytes } of inApacheOrder(top)) {
    if (descendants === 0 || (levels !== 0 && depth - top.depth > levels)) continue;
    const indent = "--".repeat(depth - top.depth);
    out(
      `${indent} ${path || "/"}\n${indent}   children: ${descendants}\n${indent}   data: ${subtreeBytes}\n`,
    );
  }
  out("\n");
  return 0;
};
