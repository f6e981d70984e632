import type { ConnectionId } from "../connection-id.ts";
import type { SubtreeCounter } from "../tree/subtree-counter.ts";
import type { ChangeSink, WatchedPaths } from "../tree/tree-types.ts";
import { DeferredChanges } from "./deferred-changes.ts";
import { CHILD_MODES, DATA_MODES, WatchMode, WatchTable } from "./watch-table.ts";
import { type DeferWatchEvent, type DeliverWatchEvent, WatchEventCode, WatcherType } from "./watch-types.ts";

const PERSISTENT = WatchMode.dataPersistent | WatchMode.childPersistent;

/** The modes that each watcher type selects in checkWatches and removeWatches, as of 3.9 (client-protocol 5.7). */
const MODES_OF_TYPE: Readonly<Record<WatcherType, number>> = {
  [WatcherType.children]: WatchMode.childOnce,
  [WatcherType.data]: WatchMode.dataOnce,
  [WatcherType.any]: DATA_MODES | CHILD_MODES,
  [WatcherType.persistent]: PERSISTENT,
  [WatcherType.persistentRecursive]: WatchMode.recursive,
};

/**
 * Registers watches and fires them when the tree changes (client-protocol 5). Watches belong to this server's
 * connections and are never replicated.
 *
 * As a ChangeSink of the tree, it calls `deliver` once per connection, path and change, however many modes match. A
 * one-shot watch is consumed even if its event is then not sent. A change with a crowd of watchers goes to `defer`.
 */
export class WatchManager implements ChangeSink, WatchedPaths {
  #deliver: DeliverWatchEvent;
  #defer: DeferWatchEvent | undefined;
  readonly #table = new WatchTable();
  /** Whoever sends something to a connection must let it catch up first. Counts and listings may lag behind. */
  readonly deferred: DeferredChanges = new DeferredChanges(this.#table);
  /**
   * The connections that `wchs` and `wchc` report. Apache keeps listing a connection after all its data watches have
   * fired, until it closes or explicitly removes its last watch.
   */
  readonly #listed = new Set<ConnectionId>();
  /** Scratch sets, reused for each change: the connections notified through data watches and through child watches. */
  readonly #dataServed = new Set<ConnectionId>();
  readonly #childServed = new Set<ConnectionId>();

  constructor(deliver: DeliverWatchEvent) {
    this.#deliver = deliver;
  }

  /** Sends all further events to `deliver`, when the watches pass to a member's next role. */
  redirect(deliver: DeliverWatchEvent, defer?: DeferWatchEvent): void {
    this.deferred.fireAll();
    this.#deliver = deliver;
    this.#defer = defer;
  }

  /** Adds the one-shot watch of getData or exists. */
  addDataWatch(connection: ConnectionId, path: string): void {
    this.#add(connection, path, WatchMode.dataOnce);
  }

  /** Adds the one-shot watch of getChildren. */
  addChildWatch(connection: ConnectionId, path: string): void {
    this.#add(connection, path, WatchMode.childOnce);
  }

  /** Adds a persistent watch on the path's data and children (addWatch mode 0). */
  addPersistent(connection: ConnectionId, path: string): void {
    this.#add(connection, path, PERSISTENT);
  }

  /** Adds a persistent watch on the path and all its descendants (addWatch mode 1). */
  addRecursive(connection: ConnectionId, path: string): void {
    this.#add(connection, path, WatchMode.recursive);
  }

  created(path: string, aclId: number): void {
    if (this.#defers(WatchEventCode.NodeCreated, path, aclId, DATA_MODES)) return;
    this.#triggerData(WatchEventCode.NodeCreated, path, aclId);
  }

  dataChanged(path: string, aclId: number): void {
    if (this.#defers(WatchEventCode.NodeDataChanged, path, aclId, DATA_MODES)) return;
    this.#triggerData(WatchEventCode.NodeDataChanged, path, aclId);
  }

  /** Fires both data and child watches with NodeDeleted. A connection that has both gets only one event. */
  deleted(path: string, aclId: number): void {
    if (this.#defers(WatchEventCode.NodeDeleted, path, aclId, DATA_MODES | CHILD_MODES)) return;
    this.#triggerData(WatchEventCode.NodeDeleted, path, aclId);
    this.#triggerChild(WatchEventCode.NodeDeleted, path, aclId, this.#dataServed);
  }

  childrenChanged(parentPath: string, parentAclId: number): void {
    if (this.#defers(WatchEventCode.NodeChildrenChanged, parentPath, parentAclId, CHILD_MODES)) return;
    this.#triggerChild(WatchEventCode.NodeChildrenChanged, parentPath, parentAclId, undefined);
  }

  get pathCount(): number {
    return this.#table.pathCount;
  }

  paths(): Iterable<string> {
    return this.#table.paths();
  }

  seesChildrenOf(path: string): boolean {
    const watchers = new Set<ConnectionId>();
    this.#table.collect(path, CHILD_MODES | WatchMode.recursive, watchers);
    if (this.#table.hasRecursive) this.#collectFromAncestors(path, watchers);
    return watchers.size > 0;
  }

  /** Whether the connection has a watch of this type on exactly this path. */
  contains(connection: ConnectionId, path: string, type: WatcherType): boolean {
    return (this.#modes(connection, path) & MODES_OF_TYPE[type]) !== 0;
  }

  /** Removes the connection's watches of this type on exactly this path, silently. Returns whether there were any. */
  remove(connection: ConnectionId, path: string, type: WatcherType): boolean {
    const modes = this.#modes(connection, path);
    const left = modes & ~MODES_OF_TYPE[type];
    this.#table.setModes(connection, path, left);
    if (left !== modes && !this.#table.has(connection)) this.#listed.delete(connection);
    return left !== modes;
  }

  /** Removes all watches of a closed connection, in time proportional to their number. */
  removeConnection(connection: ConnectionId): void {
    this.deferred.catchUp(connection);
    this.#table.removeConnection(connection);
    this.deferred.forget(connection);
    this.#listed.delete(connection);
  }

  /** Whether the connection watches exactly this path in any way. */
  isWatching(connection: ConnectionId, path: string): boolean {
    return this.#modes(connection, path) !== 0;
  }

  /** The number of paths that the connection watches. */
  pathCountOf(connection: ConnectionId): number {
    this.deferred.catchUp(connection);
    return this.#table.pathCountOf(connection);
  }

  /** Counts the pairs of connection and watched path. */
  get bySubtree(): SubtreeCounter {
    return this.#table.bySubtree;
  }

  /** The `watch_count` metric. Each pair of connection and path counts at most once for data and once for children. */
  get watchCount(): number {
    return this.#table.dataCount + this.#table.childCount;
  }

  /** An estimate of the memory of all watches. */
  get bytes(): number {
    return this.#table.bytes;
  }

  /** The totals for the `wchs` four-letter word. As in Apache, only data watches are counted. */
  summary(): { readonly connections: number; readonly paths: number; readonly watches: number } {
    let paths = 0;
    for (const _ of this.byPath()) paths++;
    return { connections: this.#listed.size, paths, watches: this.#table.dataCount };
  }

  /** The paths by connection, for the `wchc` four-letter word. As in Apache, only data watches are listed. */
  *byConnection(): Iterable<readonly [ConnectionId, readonly string[]]> {
    const idle = new Set(this.#listed);
    for (const entry of this.#table.byConnection(DATA_MODES)) {
      idle.delete(entry[0]);
      yield entry;
    }
    for (const connection of idle) yield [connection, []];
  }

  /** The connections by path, for the `wchp` four-letter word. As in Apache, only data watches are listed. */
  byPath(): Iterable<readonly [string, readonly ConnectionId[]]> {
    return this.#table.byPath(DATA_MODES);
  }

  /** The connections that watch a znode's data, its children, or a subtree that contains it. */
  watchersOf(path: string): Record<"data" | "children" | "subtree", Set<ConnectionId>> {
    const watchersIn = (modes: number): Set<ConnectionId> => {
      const watchers = new Set<ConnectionId>();
      this.#table.collect(path, modes, watchers);
      return watchers;
    };
    const subtree = watchersIn(WatchMode.recursive);
    this.#collectFromAncestors(path, subtree);
    return {
      data: watchersIn(DATA_MODES & ~WatchMode.recursive),
      children: watchersIn(CHILD_MODES),
      subtree,
    };
  }

  #add(connection: ConnectionId, path: string, modes: number): void {
    if ((modes & DATA_MODES) !== 0) this.#listed.add(connection);
    this.deferred.catchUp(connection);
    this.#table.setModes(connection, path, modes, DATA_MODES | CHILD_MODES);
  }

  #modes(connection: ConnectionId, path: string): number {
    this.deferred.catchUp(connection);
    return this.#table.modes(connection, path);
  }

  /** Defers the change if a crowd watches it. Otherwise its watchers catch up, so that their watches can fire now. */
  #defers(type: WatchEventCode, path: string, aclId: number, mask: number): boolean {
    const table = this.#table;
    if (!table.hasCrowds && !this.deferred.isPending) return false;
    const ancestors = (mask & WatchMode.recursive) === 0 ? [] : this.#recursiveAncestorsOf(path);
    let crowd = table.crowdOf(path, mask);
    for (const ancestor of ancestors) crowd += table.crowdOf(ancestor, WatchMode.recursive);
    const event = crowd === 0 ? undefined : this.#defer?.(type, path, aclId, crowd);
    if (event !== undefined) {
      this.deferred.add({ path, mask, ancestors, crowd, event });
      return true;
    }
    if (!this.deferred.isPending) return false;
    const watchers = new Set<ConnectionId>();
    table.collect(path, mask, watchers);
    for (const ancestor of ancestors) table.collect(ancestor, WatchMode.recursive, watchers);
    for (const connection of watchers) this.deferred.catchUp(connection);
    return false;
  }

  /** Fires the data watches on the path, then the recursive watches on its ancestors. */
  #triggerData(type: WatchEventCode, path: string, aclId: number): void {
    const served = this.#dataServed;
    if (served.size > 0) served.clear(); // V8 allocates a new table even when it clears an empty Set.
    this.#table.collect(path, DATA_MODES, served);
    if (served.size > 0) this.#table.clearMode(path, WatchMode.dataOnce);
    if (this.#table.hasRecursive) this.#collectFromAncestors(path, served);
    for (const connection of served) this.#deliver(connection, type, path, aclId);
  }

  #collectFromAncestors(path: string, served: Set<ConnectionId>): void {
    for (const ancestor of this.#recursiveAncestorsOf(path))
      this.#table.collect(ancestor, WatchMode.recursive, served);
  }

  /** The ancestors that may have a recursive watch, nearest first. */
  #recursiveAncestorsOf(path: string): string[] {
    const ancestors: string[] = [];
    if (path.length <= 1 || !this.#table.hasRecursive) return ancestors;
    // Filter by length first, because hashing every ancestor takes time quadratic in the path's length.
    for (let end = path.lastIndexOf("/"); end > 0; end = path.lastIndexOf("/", end - 1))
      if (this.#table.hasRecursiveOfLength(end)) ancestors.push(path.slice(0, end));
    if (this.#table.hasRecursiveOfLength(1)) ancestors.push("/");
    return ancestors;
  }

  /**
   * Fires the child watches on exactly this path. Connections in `suppressed` already have the event and are skipped.
   */
  #triggerChild(
    type: WatchEventCode,
    path: string,
    aclId: number,
    suppressed: ReadonlySet<ConnectionId> | undefined,
  ): void {
    const served = this.#childServed;
    if (served.size > 0) served.clear();
    this.#table.collect(path, CHILD_MODES, served);
    if (served.size === 0) return;
    this.#table.clearMode(path, WatchMode.childOnce);
    for (const connection of served) {
      if (suppressed === undefined || !suppressed.has(connection)) {
        this.#deliver(connection, type, path, aclId);
      }
    }
  }
}
