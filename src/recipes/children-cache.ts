import { string } from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import { childOf } from "../protocol/path.ts";
import { aFunction, checkNoOptions } from "./internal/argument-schemas.ts";
import { CacheView } from "./internal/cache-view.ts";
import type { CachedNode, CacheEvent } from "./tree-cache.ts";

/**
 * Keeps an up-to-date copy of a znode's children and their data in memory. It creates no znodes. See {@link TreeCache}.
 */
export class ChildrenCache extends CacheView {
  constructor(client: Client, path: string, ...none: readonly never[]) {
    super("ChildrenCache", client, path, 1);
    checkNoOptions("ChildrenCache", none);
  }

  /** Returns the names of the children, sorted. */
  names(): string[] {
    return this.cache.children();
  }

  /** Returns the child with this name, or undefined if there is none. */
  get(name: string): CachedNode | undefined {
    string.check(name, "ChildrenCache.get", "name");
    return this.cache.get(childOf(this.path, name));
  }

  /** Returns all children, sorted by name. */
  nodes(): CachedNode[] {
    return this.names().map((name) => this.get(name)!);
  }

  /**
   * Calls `listener` for each {@link CacheEvent}, except changes to the parent znode itself. Returns a function that
   * removes the listener.
   */
  override on(listener: (event: CacheEvent) => void): () => void {
    aFunction.check(listener, "on", "listener");
    return super.on((event) => {
      const node = "node" in event ? event.node : "before" in event ? event.before : undefined;
      if (node?.path !== this.path) listener(event);
    });
  }
}
