import { KeeperError } from "../src/client/errors.ts";
import type { WorkloadAction } from "./run/ensemble-workload.ts";

/** The `treeMemoryLimit` of a run with `--memory`. The ordinary workload needs about a third of it. */
export const TREE_BYTES_MAX = 100_000;

const PARENT = "/hog";
const DATA = new Uint8Array(4096);
/** Each burst alone would exceed the limit. */
const BURST = 30;

/**
 * Fills the tree beyond its limit with pipelined creates, or empties it if it is filled. It fails the run if a server
 * has accepted more than fits, whatever elections and restarts have happened in between.
 */
export const fillMemory: WorkloadAction = async ({ client }) => {
  await client.ensurePath(PARENT);
  const { children: names } = await client.children(PARENT);
  if (names.length * DATA.length > TREE_BYTES_MAX)
    throw new Error(`the tree has ${names.length} znodes of ${DATA.length} bytes, which exceeds its limit`);
  const create = () => client.create(`${PARENT}/n`, { data: DATA, mode: "persistent-sequential" });
  const calls =
    names.length > 0
      ? names.map((name) => client.delete(`${PARENT}/${name}`))
      : Array.from({ length: BURST }, create);
  for (const result of await Promise.allSettled<unknown>(calls)) {
    if (result.status === "rejected" && !(result.reason instanceof KeeperError)) throw result.reason;
  }
};
