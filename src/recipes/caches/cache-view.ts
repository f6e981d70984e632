import { checkNoSurplus } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import type { WaitOptions } from "../shared/deadline.ts";
import { OPTIONAL_VALUES, ValueFormat, type ValueOptions } from "../shared/value-format.ts";
import type { CacheEvent, NodeOf } from "./cached-node.ts";
import { DECODE_WITH } from "./node-decoder.ts";
import { SKIP_UNREADABLE, TreeCache } from "./tree-cache.ts";

/** The base class of `NodeCache` and `ChildrenCache`. It wraps a {@link TreeCache} of limited depth. */
export abstract class CacheView<T> implements AsyncDisposable {
  /** The path of the cached znode. */
  readonly path: string;
  /** @internal */
  protected readonly cache: TreeCache<T>;

  /** @internal */
  constructor(name: string, client: Client, path: string, depth: number, options: ValueOptions<T>) {
    checkClientAndPath(name, client, path);
    this.path = path;
    const provided = OPTIONAL_VALUES.validate(options, name);
    this.cache = new TreeCache<T>(client, path, { depth, onError: provided.onError });
    this.cache[DECODE_WITH](ValueFormat.ifGiven(provided), depth);
  }

  /** @internal */
  [SKIP_UNREADABLE](): this {
    this.cache[SKIP_UNREADABLE]();
    return this;
  }

  /**
   * Starts the cache and resolves with it once the initial load is complete, or the cache is closed.
   * @throws KeeperError NOAUTH if any of its znodes is unreadable
   * @throws MisuseError if the cache was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("start", arguments, 1);
    await this.cache.start(options);
    return this;
  }

  /** Calls `listener` for each {@link CacheEvent}. Returns a function that removes the listener. */
  on(listener: (event: CacheEvent<NodeOf<T>>) => void): () => void {
    return this.cache.on(listener);
  }

  /** Resolves once every watch event received so far has been applied to the cache. */
  settled(): Promise<void> {
    return this.cache.settled();
  }

  /** Stops watching. The cached data stays readable but is no longer updated. */
  close(): Promise<void> {
    return this.cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
