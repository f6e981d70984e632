import { checkNoSurplus, type OptionsOf, options, string, typed } from "../../base/arguments/index.ts";
import { batches } from "../../base/batches.ts";
import { Emitter } from "../../base/emitter.ts";
import type { Client, GapEvent, WatchEvent } from "../../client/index.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { type Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { isDenied } from "../shared/denials.ts";
import { followPath } from "../shared/followed-path.ts";
import { Lifecycle, type Work } from "../shared/lifecycle.ts";
import type { ErrorSink } from "../shared/report.ts";
import { isSameWrite } from "../shared/same-write.ts";
import { OPTIONAL_VALUES, ValueFormat, type ValueOptions } from "../shared/value-format.ts";
import { mapCalls, readIfExists, readStat } from "../shared/znode-calls.ts";
import { listChildren, loadChildren, STEP_ZNODES } from "./cache-reads.ts";
import type { CachedNode, CacheEvent, NodeOf, TypedNode } from "./cached-node.ts";
import { DECODE_WITH, typedNode } from "./node-decoder.ts";
import { REPAIR, RefreshQueue } from "./refresh-queue.ts";

/** Names the method with which recipes that are built on a cache let it start without its unreadable znodes. */
export const SKIP_UNREADABLE: unique symbol = Symbol("skip unreadable");

const levels = typed<number>(
  "a number of levels from 0",
  (value) => value === Number.POSITIVE_INFINITY || (Number.isInteger(value) && (value as number) >= 0),
);

export const TREE_CACHE = options({
  /**
   * How many levels below the root to cache: 0 for only the root, 1 to include its children, and so on. Default: all.
   */
  depth: levels.default(Number.POSITIVE_INFINITY, "all"),
  ...OPTIONAL_VALUES.fields,
});
/** Options for {@link TreeCache}. */
export interface TreeCacheOptions<T = never>
  extends Pick<OptionsOf<typeof TREE_CACHE>, "depth">,
    ValueOptions<T> {}

/**
 * Keeps a copy of a subtree in memory, updated through one recursive watch. The cache may lag behind the server, but
 * each cached znode always shows a state that it really had.
 *
 * After a reconnect or a new session, the cache compares each znode's Stat instead of reloading everything. It reads
 * the data only if mzxid has changed, and lists each parent once.
 *
 * The cache creates no znodes. It requires ZooKeeper 3.6 or later.
 * @example
 * ```ts
 * const config = await new TreeCache(zk, "/config").start();
 * config.on((event) => console.log(event.type));
 * console.log(config.get("/config/db/url")?.data);
 * ```
 */
export class TreeCache<T = never> implements AsyncDisposable {
  /** The root path of the cached subtree. */
  readonly path: string;
  readonly #client: Client;
  readonly #depth: number;
  readonly #nodes = new Map<string, CachedNode>();
  /** The paths of the cached znodes by their parent, so that `children` does not depend on the size of the cache. */
  readonly #children = new Map<string | undefined, Set<string>>();
  readonly #events = new Emitter<CacheEvent>();
  readonly #errors: ErrorSink;
  /** How znodes are decoded, and from which level on. Undefined if the cache holds only bytes. */
  #decoding: { readonly format: Pick<ValueFormat<T>, "decode">; readonly fromDepth: number } | undefined;
  #skipsUnreadable = false;
  readonly #lifecycle: Lifecycle;
  readonly #refreshes = new RefreshQueue((error) => this.#events.emit({ type: "failed", error }));

  constructor(client: Client, path: string, options: TreeCacheOptions<T> = {}) {
    checkNoSurplus("TreeCache", arguments, 3);
    checkClientAndPath("TreeCache", client, path);
    this.path = path;
    this.#client = client;
    const { depth, ...values } = TREE_CACHE.read(options, "TreeCache");
    this.#depth = depth;
    this.#errors = { client, onError: values.onError };
    this.#lifecycle = new Lifecycle(client, `the cache of ${path}`, values);
    this[DECODE_WITH](ValueFormat.ifGiven(values), 0);
  }

  /** @internal Decodes the znodes from level `fromDepth` on. Call it before {@link start}. */
  [DECODE_WITH](format: Pick<ValueFormat<T>, "decode"> | undefined, fromDepth: number): void {
    this.#decoding = format && { format, fromDepth };
  }

  /** @internal One unreadable member must not keep a whole group from starting. Call it before {@link start}. */
  [SKIP_UNREADABLE](): this {
    this.#skipsUnreadable = true;
    return this;
  }

  /**
   * Starts the cache and resolves with it once the initial load is complete, or the cache is closed. If it rejects, it
   * can be called again.
   * @throws KeeperError NOAUTH if any znode of the subtree is unreadable
   * @throws MisuseError if the cache was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("TreeCache.start", arguments, 1);
    const deadline = startDeadline(`filling the cache of ${this.path}`, options, "start");
    let isLoaded = false;
    const load = async (limit: Deadline): Promise<void> => {
      // A start that rejected may have loaded znodes that have been deleted since.
      for (const path of this.#nodes.keys()) this.#forget(path);
      await this.#walk(this.path, limit, !this.#skipsUnreadable);
      isLoaded = true;
      this.#lifecycle.notify();
    };
    const work: Work = async (limit) => {
      // Add the watch before reading, so that no change during the initial load is missed.
      const listener = (event: WatchEvent | GapEvent): void => this.#onEvent(event);
      await followPath(
        this.#client,
        this.#lifecycle,
        { path: this.path, isRecursive: this.#depth > 0, listener },
        limit,
      );
      await this.#refreshes.run(load, limit);
    };
    await this.#lifecycle.openUnlessClosed(work, () => isLoaded, deadline);
    return this;
  }

  /** Returns the cached znode at `path` (by default the root), or undefined if there is none. */
  get(path: string = this.path): NodeOf<T> | undefined {
    string.check(path, "TreeCache.get", "path");
    return this.#nodes.get(path) as NodeOf<T> | undefined;
  }

  /** Names of the cached children, sorted. */
  children(path: string = this.path): string[] {
    string.check(path, "TreeCache.children", "path");
    return Array.from(this.#children.get(path || "/") ?? [], nameOf).sort();
  }

  /** All cached znodes. */
  nodes(): IterableIterator<NodeOf<T>> {
    return this.#nodes.values() as IterableIterator<NodeOf<T>>;
  }

  /** How many znodes are cached. */
  get size(): number {
    return this.#nodes.size;
  }

  /** Calls `listener` for each {@link CacheEvent}. Returns a function that removes the listener. */
  on(listener: (event: CacheEvent<NodeOf<T>>) => void): () => void {
    return this.#events.on(listener as (event: CacheEvent) => void);
  }

  /** Resolves once every watch event received so far has been applied to the cache. */
  async settled(): Promise<void> {
    await this.#refreshes.settled();
  }

  /** Stops watching. The cached data stays readable but is no longer updated. */
  async close(): Promise<void> {
    await this.#lifecycle.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #onEvent(event: WatchEvent | GapEvent): void {
    if (event.type === "gap") this.#schedule(REPAIR, (deadline) => this.#repair(deadline));
    else if (this.#depthOf(event.path) <= this.#depth)
      this.#schedule(event.path, (deadline) => this.#refresh(event.path, deadline));
  }

  #schedule(key: string, refresh: (deadline: Deadline) => Promise<void>): void {
    this.#refreshes.add(key, (deadline) => this.#lifecycle.retryOversized(() => refresh(deadline), deadline));
  }

  #depthOf(path: string): number {
    const rest = path.slice(this.path === "/" ? 0 : this.path.length);
    return rest === "" || rest === "/" ? 0 : rest.split("/").length - 1;
  }

  /** Reloads one znode. Its descendants are refreshed by their own events. */
  async #refresh(path: string, deadline: Deadline): Promise<void> {
    const found = await readIfExists(this.#client, path, deadline);
    if (found === undefined) this.#forget(path);
    else await this.#store([{ path, data: found.data, stat: found.stat }], deadline);
  }

  /**
   * Reads a znode and everything below it, level by level. A znode whose Stat shows no children is not listed, because
   * the watch reports any that it gets later. Unless `needsAll` is set, an unreadable descendant is left for later.
   */
  async #walk(path: string, deadline: Deadline, needsAll = false): Promise<void> {
    await this.#refresh(path, deadline);
    const top = this.#nodes.get(path);
    let unreadable = 0;
    const walkLater = (child: string, error: unknown): void => {
      if (needsAll) throw error;
      // A program without a listener for `failed` would take the incomplete cache for the whole tree.
      if (unreadable++ === 0) this.#lifecycle.report(error);
      // No event marks the end of a denial, so the queue retries.
      this.#schedule(`walk ${child}`, (limit) => this.#walk(child, limit));
    };
    let level = top === undefined || top.stat.numChildren === 0 ? [] : [top];
    for (let at = this.#depthOf(path); at < this.#depth && level.length > 0; at++) {
      const parents: CachedNode[] = [];
      const keep = (nodes: readonly CachedNode[]): Promise<void> => {
        for (const node of nodes) if (node.stat.numChildren > 0) parents.push(node);
        return this.#store(nodes, deadline);
      };
      for (const batch of batches(level, {
        count: STEP_ZNODES,
        bytes: STEP_ZNODES,
        bytesOf: ({ stat }) => stat.numChildren,
      }))
        await mapCalls(batch, (parent) => loadChildren(this.#client, parent, keep, walkLater, deadline));
      level = parents;
    }
  }

  async #repair(deadline: Deadline): Promise<void> {
    const before = [...this.#nodes.keys()];
    let read = 0;
    /** `isPartial` means that a cached child may lack its descendants, because a walk was denied midway. */
    const repair = async (path: string, isPartial = false): Promise<void> => {
      const cached = this.#nodes.get(path);
      const stat = cached && (await readStat(this.#client, path, deadline));
      if (stat === null) return this.#forget(path);
      if (cached !== undefined && isSameWrite(cached.stat, stat)) this.#keep({ ...cached, stat: stat! });
      else {
        await this.#refresh(path, deadline);
        if (this.#nodes.has(path)) read++;
      }
      // An unchanged pzxid proves nothing: a read that was repeated after the outage has stored the new one already.
      if (!this.#nodes.get(path)?.stat.numChildren || this.#depthOf(path) >= this.#depth) return;
      const children = (await listChildren(this.#client, path, deadline)).map((name) => childOf(path, name));
      for (const child of children.filter((each) => isPartial || !this.#nodes.has(each))) {
        read++;
        await this.#walk(child, deadline).catch(retryAlone(child));
      }
    };
    const retryAlone = (path: string) => (error: unknown) => {
      if (!isDenied(error)) throw error;
      this.#schedule(`repair ${path}`, () => repair(path, true));
    };
    // While the root is denied, the whole repair waits. Any other znode is retried alone.
    await (before.length === 0 ? this.#walk(this.path, deadline) : repair(this.path));
    await mapCalls(
      before.filter((path) => path !== this.path),
      (path) => repair(path).catch(retryAlone(path)),
    );
    this.#events.emit({ type: "repaired", read, kept: before.length - Math.min(read, before.length) });
  }

  /** Decodes and keeps znodes that have just been read. */
  async #store(nodes: readonly CachedNode[], deadline: Deadline): Promise<void> {
    const store = async (): Promise<void> => {
      for (const node of nodes) {
        const decoded = this.#decoding === undefined ? node : await this.#decoded(node);
        if (signal!.aborted) return;
        this.#keep(decoded);
      }
    };
    const { signal } = deadline.options;
    // A schema may be asynchronous, and must not delay `close`.
    await (this.#decoding === undefined ? store() : deadline.until(store()));
  }

  async #decoded(node: CachedNode): Promise<CachedNode> {
    const { format, fromDepth } = this.#decoding!;
    if (this.#depthOf(node.path) < fromDepth) return node;
    return typedNode(node, this.#nodes.get(node.path) as TypedNode<T> | undefined, format, this.#errors);
  }

  #keep(node: CachedNode): void {
    const before = this.#nodes.get(node.path);
    // Reads within a session never go back in time, so overwriting is safe. A repair and an event can both load the
    // same state, so "changed" is emitted only for a new mzxid.
    this.#nodes.set(node.path, node);
    if (before === undefined) {
      const parent = parentOf(node.path);
      this.#children.set(parent, (this.#children.get(parent) ?? new Set<string>()).add(node.path));
    }
    if (!this.#events.hasListeners) return;
    if (before === undefined) this.#events.emit({ type: "added", node });
    else if (!isSameWrite(before.stat, node.stat)) this.#events.emit({ type: "changed", node, before });
  }

  #forget(path: string): void {
    const before = this.#nodes.get(path);
    if (before === undefined || this.#lifecycle.hasEnded) return;
    this.#nodes.delete(path);
    const siblings = this.#children.get(parentOf(path))!;
    if (siblings.delete(path) && siblings.size === 0) this.#children.delete(parentOf(path));
    this.#events.emit({ type: "removed", before });
  }
}
