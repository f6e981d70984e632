import { oneOf, type Schema } from "../base/arguments/index.ts";
import { WatcherType } from "./machine/client-watch-manager.ts";
import type { WatchTableName } from "./machine/watch-registry.ts";
import type { WatchKind } from "./types.ts";

export const watchKind: Schema<WatchKind> = oneOf(
  "any",
  "data",
  "children",
  "persistent",
  "persistent-recursive",
);

/** For each kind of watch, its number on the wire and the local tables that it covers (client-protocol 5.7). */
export const WATCH_KINDS: Readonly<
  Record<WatchKind, { readonly type: number; readonly tables: readonly WatchTableName[] }>
> = {
  children: { type: WatcherType.children, tables: ["child"] },
  data: { type: WatcherType.data, tables: ["data", "exist"] },
  any: { type: WatcherType.any, tables: ["data", "exist", "child", "persistent", "recursive"] },
  persistent: { type: WatcherType.persistent, tables: ["persistent"] },
  "persistent-recursive": { type: WatcherType.recursive, tables: ["recursive"] },
};
