import { aFunction, checkNoSurplus, string } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import type { ValueOptions } from "../shared/value-format.ts";
import { CacheView } from "./cache-view.ts";
import type { CacheEvent, NodeOf, TypedNode } from "./cached-node.ts";

/**
 * Keeps an up-to-date copy of a znode's children and their data in memory. It creates no znodes. See {@link TreeCache}.
 */
export class ChildrenCache<T = never> extends CacheView<T> {
  constructor(client: Client, path: string, options: ValueOptions<T> = {}) {
    checkNoSurplus("ChildrenCache", arguments, 3);
    super("ChildrenCache", client, path, 1, options);
  }

  /** Returns the names of the children, sorted. */
  names(): string[] {
    return this.cache.children();
  }

  /** Returns the child with this name, or undefined if there is none. */
  get(name: string): NodeOf<T> | undefined {
    string.check(name, "ChildrenCache.get", "name");
    return this.cache.get(childOf(this.path, name));
  }

  /** Returns all children, sorted by name. */
  nodes(): NodeOf<T>[] {
    return this.names().map((name) => this.get(name)!);
  }

  /** Returns the children that have a value, as a map from name to value. It needs a codec or a schema. */
  values(): Map<string, T> {
    const values = new Map<string, T>();
    for (const name of this.names()) {
      const { value } = this.get(name) as TypedNode<T>;
      if (value !== undefined) values.set(name, value);
    }
    return values;
  }

  /**
   * Calls `listener` for each {@link CacheEvent}, except changes to the parent znode itself. Returns a function that
   * removes the listener.
   */
  override on(listener: (event: CacheEvent<NodeOf<T>>) => void): () => void {
    aFunction.check(listener, "on", "listener");
    return super.on((event) => {
      const node = "node" in event ? event.node : "before" in event ? event.before : undefined;
      if (node?.path !== this.path) listener(event);
    });
  }
}
