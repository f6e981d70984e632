import { ChurnMap } from "../../base/churn-map.ts";
import { parentOf } from "../../protocol/path.ts";
import type { GapEvent, WatchEvent, WatchEventType } from "../types.ts";

/** A watch callback. One-shot watchers never receive a gap event. */
export type Watcher = (event: WatchEvent & GapEvent) => void;

/**
 * The five tables of local watchers. Three hold one-shot watchers: `data` for `get`, `exist` for an `exists` that found
 * no znode, and `child` for `children`.
 */
export type WatchTableName = "data" | "exist" | "child" | "persistent" | "recursive";

type Table = ChurnMap<string, Set<Watcher>>;

/**
 * Maps paths to local watchers (client-protocol 10.1). The paths include the chroot. The server keeps one watch per
 * connection and path, however many local watchers share it.
 */
export class WatchRegistry {
  readonly #tables: Readonly<Record<WatchTableName, Table>> = {
    data: new ChurnMap(),
    exist: new ChurnMap(),
    child: new ChurnMap(),
    persistent: new ChurnMap(),
    recursive: new ChurnMap(),
  };

  add(table: WatchTableName, path: string, watcher: Watcher): void {
    const watchers = this.#tables[table].get(path);
    if (watchers === undefined) this.#tables[table].set(path, new Set([watcher]));
    else watchers.add(watcher);
  }

  /** Removes a watcher. Returns true if it was the last one for this path in this table. */
  remove(table: WatchTableName, path: string, watcher: Watcher): boolean {
    const watchers = this.#tables[table].get(path);
    if (watchers === undefined || !watchers.delete(watcher)) return false;
    if (watchers.size > 0) return false;
    this.#tables[table].delete(path);
    return true;
  }

  /** Removes all watchers of the path from the given tables. */
  clear(tables: readonly WatchTableName[], path: string): void {
    for (const table of tables) this.#tables[table].delete(path);
  }

  has(table: WatchTableName, path: string): boolean {
    return this.#tables[table].has(path);
  }

  hasOneShot(path: string): boolean {
    return this.has("data", path) || this.has("exist", path) || this.has("child", path);
  }

  /**
   * Whether a one-shot watch has to be set on the server. Servers before 3.9 would let it replace a persistent watch on
   * the same path (client-protocol 5.1), so it is not set if a persistent watch delivers the same events.
   */
  needsServerWatch(table: "data" | "exist" | "child", path: string): boolean {
    if (this.has("persistent", path)) return false;
    return table === "child" || !this.has("recursive", path);
  }

  paths(table: WatchTableName): readonly string[] {
    return [...this.#tables[table].keys()];
  }

  watchers(table: WatchTableName, path: string): readonly Watcher[] {
    return [...(this.#tables[table].get(path) ?? [])];
  }

  /** Returns the watchers to notify of an event, without duplicates, and unregisters the one-shot ones. */
  match(type: WatchEventType, path: string): readonly Watcher[] {
    const found = new Set<Watcher>();
    const { data, exist, child, persistent, recursive } = this.#tables;
    if (type !== "childrenChanged") {
      take(data, path, found);
      take(exist, path, found);
    }
    if (type === "childrenChanged" || type === "deleted") take(child, path, found);
    collect(persistent, path, found);
    // Recursive watchers never receive childrenChanged, even if the server sends it for another watch.
    if (type !== "childrenChanged" && recursive.size > 0) {
      for (let at: string | undefined = path; at !== undefined; at = parentOf(at))
        collect(recursive, at, found);
    }
    return [...found];
  }
}

function collect(table: Table, path: string, into: Set<Watcher>): void {
  const watchers = table.get(path);
  if (watchers !== undefined) for (const watcher of watchers) into.add(watcher);
}

function take(table: Table, path: string, into: Set<Watcher>): void {
  collect(table, path, into);
  table.delete(path);
}
