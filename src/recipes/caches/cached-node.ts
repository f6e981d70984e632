import type { InvalidDataError, Stat } from "../../client/index.ts";

/** A znode as the cache knows it. */
export interface CachedNode {
  /** The path of the znode. */
  readonly path: string;
  /** The znode's data. It is shared with the cache, so do not modify it. */
  readonly data: Uint8Array | null;
  /** The Stat that was read with the data, or a newer one if only the children have changed since. */
  readonly stat: Stat;
}

/** A znode in a cache that has a codec or a schema. */
export interface TypedNode<T> extends CachedNode {
  /** The latest valid value that the cache has seen in this znode. Undefined if there is none or the znode is empty. */
  readonly value: T | undefined;
  /** Why the znode's current data is invalid, or undefined if it is valid. */
  readonly error: InvalidDataError | undefined;
}

/** The znodes of a cache of `T`. A cache without a codec or a schema has the type `never`. */
export type NodeOf<T> = [T] extends [never] ? CachedNode : TypedNode<T>;

/**
 * An event from a cache. `added`, `changed` and `removed` report a change to one znode. `repaired` means that the cache
 * has caught up after it may have missed changes. `failed` means that a refresh failed.
 */
export type CacheEvent<N extends CachedNode = CachedNode> =
  | { readonly type: "added"; readonly node: N }
  | { readonly type: "changed"; readonly node: N; readonly before: N }
  | { readonly type: "removed"; readonly before: N }
  | { readonly type: "repaired"; readonly read: number; readonly kept: number }
  | { readonly type: "failed"; readonly error: unknown };
