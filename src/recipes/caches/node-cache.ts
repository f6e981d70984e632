import { checkNoSurplus } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import type { ValueOptions } from "../shared/value-format.ts";
import { CacheView } from "./cache-view.ts";
import type { NodeOf } from "./cached-node.ts";

/**
 * Keeps an up-to-date copy of one znode in memory. The znode need not exist, and the cache creates none. See {@link
 * TreeCache}.
 */
export class NodeCache<T = never> extends CacheView<T> {
  constructor(client: Client, path: string, options: ValueOptions<T> = {}) {
    checkNoSurplus("NodeCache", arguments, 3);
    super("NodeCache", client, path, 0, options);
  }

  /** The cached znode, or undefined if it does not exist. */
  get current(): NodeOf<T> | undefined {
    return this.cache.get();
  }
}
