import type { Client } from "../client/index.ts";
import { checkNoOptions } from "./internal/argument-schemas.ts";
import { CacheView } from "./internal/cache-view.ts";
import type { CachedNode } from "./tree-cache.ts";

/**
 * Keeps an up-to-date copy of one znode in memory. The znode need not exist, and the cache creates none. See {@link
 * TreeCache}.
 */
export class NodeCache extends CacheView {
  constructor(client: Client, path: string, ...none: readonly never[]) {
    super("NodeCache", client, path, 0);
    checkNoOptions("NodeCache", none);
  }

  /** The cached znode, or undefined if it does not exist. */
  get current(): CachedNode | undefined {
    return this.cache.get();
  }
}
