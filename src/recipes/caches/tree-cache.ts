import { checkNoSurplus, type OptionsOf, options, string, typed } from "../../base/arguments/index.ts";
import { batches } from "../../base/batches.ts";
import { Emitter } from "../../base/emitter.ts";
import type { Client, GapEvent, GetResult, WatchEvent } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { type Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { isDenied } from "../shared/denials.ts";
import { followPath } from "../shared/followed-path.ts";
import { Lifecycle, type Work } from "../shared/lifecycle.ts";
import type { ErrorSink } from "../shared/report.ts";
import { isSameWrite } from "../shared/same-write.ts";
import { OPTIONAL_VALUES, ValueFormat, type ValueOptions } from "../shared/value-format.ts";
import { mapCalls, readIfExists } from "../shared/znode-calls.ts";
import { confirmLarge, loadChildren, readTogether, STEP_ZNODES } from "./cache-reads.ts";
import type { CachedNode, CacheEvent, NodeOf, TypedNode } from "./cached-node.ts";
import { DECODE_WITH, typedNode } from "./node-decoder.ts";
import { REPAIR, type Refresh, RefreshQueue } from "./refresh-queue.ts";

/** Names the method with which recipes that are built on a cache let it start without its unreadable znodes. */
export const SKIP_UNREADABLE: unique symbol = Symbol("skip unreadable");

type OnUnreadable = (path: string, error: unknown) => void;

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
 * After a reconnect or a new session, the cache reads its subtree again, and reports the differences. It downloads
 * a large value only if that has changed.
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
  readonly #refreshes = new RefreshQueue(
    (error) => this.#events.emit({ type: "failed", error }),
    (paths, deadline) => this.#readTogether(paths, deadline),
  );
  /** How many times a znode has been added or changed. */
  #updates = 0;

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
      await this.#walk(this.path, limit, (error) => this.#skipsUnreadable && isCode(error, "NOAUTH"));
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
    await this.#apply(path, await readIfExists(this.#client, path, deadline), deadline);
  }

  async #readTogether(paths: string[], deadline: Deadline): Promise<Map<string, Refresh>> {
    const all = await readTogether(this.#client, paths, deadline);
    return new Map(Array.from(all, ([path, found]) => [path, (limit) => this.#apply(path, found, limit)]));
  }

  async #apply(path: string, found: GetResult | undefined, deadline: Deadline): Promise<void> {
    if (found === undefined) this.#forget(path);
    else await this.#store([{ path, data: found.data, stat: found.stat }], deadline);
  }

  /**
   * Reads a znode and everything below it, level by level, and forgets what is no longer there. A znode whose Stat
   * shows no children is not listed, because the watch reports any that it gets later. A descendant whose
   * error passes `maySkip` is left for later.
   */
  async #walk(path: string, deadline: Deadline, maySkip = isDenied): Promise<void> {
    const denied: string[] = [];
    const walkLater = (child: string, error: unknown): void => {
      if (child === path || !maySkip(error)) throw error;
      // A program without a listener for `failed` would take the incomplete cache for the whole tree.
      if (denied.push(child) === 1) this.#lifecycle.report(error);
      // No event marks the end of a denial, so the queue retries.
      this.#schedule(`walk ${child}`, (limit) => this.#walk(child, limit));
    };
    await this.#walkLevels(path, walkLater, deadline);
    // The cached descendants of an unreadable znode may be readable themselves.
    for (const parent of denied)
      await mapCalls([...(this.#children.get(parent) ?? [])], (child) =>
        this.#walkLevels(child, walkLater, deadline).catch((error) => walkLater(child, error)),
      );
  }

  async #walkLevels(path: string, onUnreadable: OnUnreadable, deadline: Deadline): Promise<void> {
    const unchanged = await confirmLarge(this.#client, this.#nodes.get(path), deadline);
    await (unchanged === undefined ? this.#refresh(path, deadline) : this.#store([unchanged], deadline));
    const top = this.#nodes.get(path);
    if (!top?.stat.numChildren) return this.#forgetBelow(path);
    let level = [top];
    for (let at = this.#depthOf(path); at < this.#depth && level.length > 0; at++) {
      const parents: CachedNode[] = [];
      const visit = (node: CachedNode): void => {
        if (node.stat.numChildren > 0) parents.push(node);
        else this.#forgetBelow(node.path);
      };
      for (const batch of batches(level, {
        count: STEP_ZNODES,
        bytes: STEP_ZNODES,
        bytesOf: ({ stat }) => stat.numChildren,
      }))
        await mapCalls(batch, (parent) =>
          this.#loadChildren(parent, visit, onUnreadable, deadline).catch((error) =>
            onUnreadable(parent.path, error),
          ),
        );
      level = parents;
    }
  }

  /** Removals come before additions, so that a listener sees a new instance as the successor of an old one. */
  async #loadChildren(
    parent: CachedNode,
    visit: (node: CachedNode) => void,
    onUnreadable: OnUnreadable,
    deadline: Deadline,
  ): Promise<void> {
    const missing = new Set(this.#children.get(parent.path));
    const cached = new Map(Array.from(missing, (path) => [path, this.#nodes.get(path)!]));
    const added = new Map<string, CachedNode>();
    const keep = (nodes: readonly CachedNode[]): Promise<void> => {
      const now: CachedNode[] = [];
      for (const node of nodes) {
        visit(node);
        const mayPrecedeRemoval = !missing.delete(node.path) && missing.size > 0;
        // A page that is read again has its znodes twice.
        if (added.has(node.path) || (mayPrecedeRemoval && !this.#nodes.has(node.path)))
          added.set(node.path, node);
        else now.push(node);
      }
      return this.#store(now, deadline);
    };
    const skip: OnUnreadable = (child, error) => {
      missing.delete(child);
      onUnreadable(child, error);
    };
    await loadChildren(this.#client, parent, keep, skip, deadline, cached);
    for (const child of missing) {
      this.#forget(child);
      this.#forgetBelow(child);
    }
    await this.#store([...added.values()], deadline);
  }

  async #repair(deadline: Deadline): Promise<void> {
    const [size, updates] = [this.#nodes.size, this.#updates];
    // While the root is denied, the whole repair waits. Any other znode is retried alone.
    await this.#walk(this.path, deadline);
    // An event can add a znode whose parent has never been readable. No listing need lead to it.
    const orphans = [...this.#children]
      .filter(([parent]) => parent !== parentOf(this.path) && !this.#nodes.has(parent!))
      .flatMap(([, paths]) => [...paths]);
    await mapCalls(orphans, (path) =>
      this.#walk(path, deadline).catch((error) => {
        if (!isDenied(error)) throw error;
        this.#schedule(`walk ${path}`, (limit) => this.#walk(path, limit));
      }),
    );
    const read = this.#updates - updates;
    this.#events.emit({ type: "repaired", read, kept: size - Math.min(read, size) });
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
      this.#children.getOrInsertComputed(parent, () => new Set<string>()).add(node.path);
    }
    if (before !== undefined && isSameWrite(before.stat, node.stat)) return;
    this.#updates++;
    if (this.#events.hasListeners)
      this.#events.emit(before === undefined ? { type: "added", node } : { type: "changed", node, before });
  }

  #forgetBelow(path: string): void {
    for (const child of this.#children.get(path) ?? []) {
      this.#forget(child);
      this.#forgetBelow(child);
    }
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
