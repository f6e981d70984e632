import type { Database } from "../tree/database.ts";

const INSTALLED_BYTES_PER_S = 32 * 1024 * 1024;

/** How long a member may take beyond `initLimit` to write this database as a snapshot, or to load it. */
export function installTimeMs({ tree }: Database): number {
  return 1000 * Math.floor(tree.memory().usedBytes / INSTALLED_BYTES_PER_S);
}
