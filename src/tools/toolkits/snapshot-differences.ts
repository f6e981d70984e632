import type { SnapshotZnode } from "./snapshot-tree.ts";

/** Which lines the comparison of two snapshots prints. */
export interface Reporting {
  /** A subtree is reported if its data differs by more bytes than this. */
  readonly bytes: number;
  /** A subtree is also reported if it differs by more znodes than this. */
  readonly nodes: number;
  /** Whether subtrees below both thresholds get a line too. */
  readonly showsFiltered: boolean;
  /** Whether each comparison of two paths is printed. */
  readonly isDebug: boolean;
}

/** Yields the lines that compare two lists of znodes, in the order of their paths. */
export function* differences(
  lefts: readonly SnapshotZnode[],
  rights: readonly SnapshotZnode[],
  reporting: Reporting,
): Generator<string> {
  const stackOf = (znodes: readonly SnapshotZnode[]) =>
    [...znodes].sort((a, b) => (a.path < b.path ? 1 : -1));
  const stacks = { left: stackOf(lefts), right: stackOf(rights) };
  while (stacks.left.length + stacks.right.length > 0) {
    const left = stacks.left.at(-1)?.path;
    const right = stacks.right.at(-1)?.path;
    const side = right === undefined || (left !== undefined && left < right) ? "left" : "right";
    if (reporting.isDebug && left !== undefined && right !== undefined) {
      yield `Comparing ${left} to ${right}`;
      yield left === right ? "same" : `${side} is less`;
    }
    if (left === right) yield* inBoth(stacks.left.pop()!, stacks.right.pop()!, reporting);
    else yield* onlyIn(side, stacks[side].pop()!, reporting);
  }
}

function* inBoth(left: SnapshotZnode, right: SnapshotZnode, reporting: Reporting): Generator<string> {
  const bytes = right.subtreeBytes - left.subtreeBytes;
  const nodes = right.descendants - left.descendants;
  if (Math.abs(bytes) > reporting.bytes || Math.abs(nodes) > reporting.nodes)
    yield `Node ${left.path} found in both trees. Delta: ${bytes} bytes, ${nodes} descendants`;
  else if (reporting.showsFiltered)
    yield `Filtered node ${left.path} of left size ${left.subtreeBytes}, right size ${right.subtreeBytes}`;
}

function* onlyIn(
  side: string,
  { path, subtreeBytes, descendants }: SnapshotZnode,
  reporting: Reporting,
): Generator<string> {
  if (subtreeBytes > reporting.bytes || descendants > reporting.nodes)
    yield `Node ${path} found only in ${side} tree. Descendant size: ${subtreeBytes}. Descendant count: ${descendants}`;
  else if (reporting.showsFiltered) yield `Filtered ${side} node ${path} of size ${subtreeBytes}`;
}
