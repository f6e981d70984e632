import type { TreeJob } from "./jobs.ts";
import { SetupClient } from "./setup-client.ts";
import { taggedData } from "./templates.ts";

export const TREE_DATA_BYTES = 100;
export const TREE_ROOT = "/tree";
const CHILDREN_PER_DIRECTORY = 1000;

/** Znode `index` of the tree: `/tree/p0012/n0012345`. */
export function treePath(index: number): string {
  return `${directoryPath(Math.floor(index / CHILDREN_PER_DIRECTORY))}/n${String(index).padStart(7, "0")}`;
}

function directoryPath(directory: number): string {
  return `${TREE_ROOT}/p${String(directory).padStart(4, "0")}`;
}

/** `znodes` counts directories and leaves, but not the root of the tree. */
export function leavesOf(znodes: number): number {
  return Math.floor((znodes * CHILDREN_PER_DIRECTORY) / (CHILDREN_PER_DIRECTORY + 1));
}

/** Yields the znodes of the tree, each parent before its children. */
export function* treeZnodes(znodes: number): Generator<{ path: string; data: Buffer; children: number }> {
  const leaves = leavesOf(znodes);
  yield { path: TREE_ROOT, data: Buffer.alloc(0), children: Math.ceil(leaves / CHILDREN_PER_DIRECTORY) };
  for (let i = 0; i < leaves; i++) {
    const data = taggedData(i, TREE_DATA_BYTES);
    if (i % CHILDREN_PER_DIRECTORY === 0) {
      const children = Math.min(CHILDREN_PER_DIRECTORY, leaves - i);
      yield { path: directoryPath(i / CHILDREN_PER_DIRECTORY), data, children };
    }
    yield { path: treePath(i), data, children: 0 };
  }
}

/** Throws unless the server holds the tree: its number of znodes, and the data of every 997th. */
export async function verifyTree(job: TreeJob): Promise<void> {
  const client = await SetupClient.connect(job.port);
  const leaves = leavesOf(job.znodes);
  const expected = leaves + Math.ceil(leaves / CHILDREN_PER_DIRECTORY);
  const count = await client.countDescendants(TREE_ROOT);
  if (count !== expected)
    throw new Error(`the server has ${count} znodes under ${TREE_ROOT}, not ${expected}`);
  for (let i = 0; i < leaves; i += 997) {
    const { data } = await client.getData(treePath(i));
    if (data === null || !taggedData(i, TREE_DATA_BYTES).equals(data))
      throw new Error(`${treePath(i)} has other data`);
  }
  await client.close();
}
