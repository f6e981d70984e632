import type { Database } from "../tree/database.ts";

/** The speed that is assumed for writing or loading a snapshot. */
const INSTALLED_BYTES_PER_S = 32 * 1024 * 1024;

/**
 * How long a member may take beyond `initLimit` to write this database as a snapshot, or to load it. With `initLimit`
 * alone, a member with a large tree would time out while it stores the leader's data.
 */
export function installTimeMs({ tree }: Database): number {
  return 1000 * Math.floor(tree.memory().usedBytes / INSTALLED_BYTES_PER_S);
}
