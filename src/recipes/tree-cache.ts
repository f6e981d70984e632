import { isNumber, type OptionsOf, options, string, typed } from "../base/arguments/index.ts";
import { batches } from "../base/batches.ts";
import { inParallel, readAhead } from "../base/concurrency.ts";
import { Emitter } from "../base/emitter.ts";
import { type Client, type GapEvent, MisuseError, type Watch, type WatchEvent } from "../client/index.ts";
import { ignoreCode, isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import type { CachedNode, CacheEvent, NodeOf, TypedNode } from "./cached-node.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { Denials, isDenied } from "./internal/denials.ts";
import { DECODE_WITH, typedNode } from "./internal/node-decoder.ts";
import type { ErrorOptions } from "./internal/report.ts";
import { retryAcrossSessions } from "./internal/retry.ts";
import { isSameWrite } from "./internal/same-write.ts";
import { OPTIONAL_VALUES, ValueFormat, type ValueOptions } from "./internal/value-format.ts";
import { mapCalls } from "./internal/znode-calls.ts";

const levels = typed<number>("a number of levels from 0", isNumber);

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
 * the data only if mzxid has changed, and the children only if pzxid has changed.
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
  readonly #events = new Emitter<CacheEvent>();
  readonly #options: ErrorOptions;
  /** How znodes are decoded, and from which level on. Undefined if the cache holds only bytes. */
  #decoding: { readonly format: Pick<ValueFormat<T>, "decode">; readonly fromDepth: number } | undefined;
  #watch: Watch | undefined;
  readonly #closed = new AbortController();
  /** The refreshes and repairs that were denied, each under a key that identifies it. */
  readonly #denied = new Map<string, () => Promise<void>>();
  #retrying: Promise<void> | undefined;
  #isClosed = false;
  /** Refreshes happen one after the other, in the order of the events. */
  #work: Promise<void> = Promise.resolve();

  constructor(client: Client, path: string, options: TreeCacheOptions<T> = {}) {
    checkClientAndPath("TreeCache", client, path);
    this.path = path;
    this.#client = client;
    const { depth, ...values } = TREE_CACHE.read(options, "TreeCache");
    this.#depth = depth;
    this.#options = values;
    this[DECODE_WITH](ValueFormat.ifGiven(values), 0);
  }

  /** @internal Decodes the znodes from level `fromDepth` on. Call it before {@link start}. */
  [DECODE_WITH](format: Pick<ValueFormat<T>, "decode"> | undefined, fromDepth: number): void {
    this.#decoding = format && { format, fromDepth };
  }

  /**
   * Starts the cache and resolves with it once the initial load is complete.
   * @throws MisuseError if the cache was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    if (this.#watch !== undefined)
      throw new MisuseError(`the cache of ${this.path} has been started already`);
    const deadline = startDeadline(`filling the cache of ${this.path}`, options, "start");
    // Add the watch before reading, so that no change during the initial load is missed.
    const mode = this.#depth === 0 ? "persistent" : "persistent-recursive";
    // Do not pass the caller's signal: aborting it later would close the watch of a running cache.
    const watching = retryAcrossSessions(this.#client, () =>
      this.#client.watch(this.path, { mode, ...FOR_EVER }),
    );
    try {
      this.#watch = await deadline.until(watching);
    } catch (error) {
      void watching.then((watch) => watch.close()).catch(() => {});
      throw error;
    }
    this.#watch.on((event) => this.#onEvent(event));
    this.#work = this.#work.then(() => this.#walk(this.path, 0));
    const first = this.#work;
    this.#work = first.catch(() => {});
    await deadline.until(first);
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
    const prefix = childOf(path, "");
    const names: string[] = [];
    for (const at of this.#nodes.keys()) {
      if (at.length > prefix.length && at.startsWith(prefix) && !at.includes("/", prefix.length))
        names.push(at.slice(prefix.length));
    }
    return names.sort();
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
    for (let work: Promise<void> | undefined; work !== this.#work; ) await (work = this.#work);
  }

  /** Stops watching. The cached data stays readable but is no longer updated. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#closed.abort();
    await this.#watch?.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #onEvent(event: WatchEvent | GapEvent): void {
    if (event.type === "gap") this.#queue("repair", () => this.#repair());
    else if (event.type !== "childrenChanged" && this.#depthOf(event.path) <= this.#depth)
      this.#queue(event.path, () => this.#refresh(event.path));
  }

  #queue(key: string, work: () => Promise<void>): void {
    this.#work = this.#work.then(async () => {
      try {
        if (!this.#isClosed) await work();
        this.#denied.delete(key);
      } catch (error) {
        if (this.#isClosed || (isDenied(error) && this.#denied.has(key))) return;
        this.#events.emit({ type: "failed", error });
        if (!isDenied(error)) this.#denied.delete(key);
        else {
          this.#denied.set(key, work);
          // It rejects only when the cache is closed.
          this.#retrying ??= this.#retryDenied(error).catch(() => {});
        }
      }
    });
  }

  /** Retries in turn and pauses after each denial, so that znodes which stay unreadable cost little and delay no others. */
  async #retryDenied(error: unknown): Promise<void> {
    const deadline = new Deadline(`caching ${this.path}`, { signal: this.#closed.signal });
    // The `failed` event has reported the error.
    const denials = new Denials(`caching ${this.path}`, { onError() {} });
    while (this.#denied.size > 0) {
      for (const [key, work] of this.#denied) {
        this.#queue(key, work);
        await this.#work;
        if (this.#denied.has(key)) await denials.pause(error, deadline);
      }
    }
    this.#retrying = undefined;
  }

  #depthOf(path: string): number {
    const rest = path.slice(this.path === "/" ? 0 : this.path.length);
    return rest === "" || rest === "/" ? 0 : rest.split("/").length - 1;
  }

  /** Reloads one znode. Its descendants are refreshed by their own events. */
  async #refresh(path: string): Promise<void> {
    try {
      const { data, stat } = await retryAcrossSessions(this.#client, () => this.#client.get(path, FOR_EVER));
      const node = { path, data, stat };
      this.#keep(this.#decoding === undefined ? node : await this.#decoded(node));
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
      this.#forget(path);
    }
  }

  /**
   * Reads a znode and everything below it, level by level. A znode whose Stat shows no children is not listed, because
   * the watch reports any that it gets later.
   */
  async #walk(path: string, depth: number): Promise<void> {
    await this.#refresh(path);
    const top = this.#nodes.get(path);
    let level = top === undefined || top.stat.numChildren === 0 ? [] : [top];
    for (let at = depth; at < this.#depth && level.length > 0 && !this.#isClosed; at++) {
      const parents: CachedNode[] = [];
      const keep = async (nodes: readonly CachedNode[]): Promise<void> => {
        for (const node of nodes) {
          this.#keep(this.#decoding === undefined ? node : await this.#decoded(node));
          if (node.stat.numChildren > 0) parents.push(node);
        }
      };
      for (const batch of batches(level, {
        count: STEP_ZNODES,
        bytes: STEP_ZNODES,
        bytesOf: ({ stat }) => stat.numChildren,
      }))
        await mapCalls(batch, (parent) => this.#loadChildren(parent, keep));
      level = parents;
    }
  }

  async #loadChildren(
    { path, stat }: CachedNode,
    keep: (nodes: readonly CachedNode[]) => Promise<void>,
  ): Promise<void> {
    const client = this.#client;
    try {
      if (stat.numChildren <= STEP_ZNODES) {
        const { children } = await retryAcrossSessions(client, () => client.childrenWithData(path, FOR_EVER));
        await keep(children.map(({ name, data, stat }) => ({ path: childOf(path, name), data, stat })));
        return;
      }
      const read = async (names: string[]): Promise<void> => {
        if (this.#isClosed) return;
        const paths = names.map((name) => childOf(path, name));
        const results = await retryAcrossSessions(client, () => client.getMany(paths, FOR_EVER));
        const nodes: CachedNode[] = [];
        for (const [at, result] of results.entries()) {
          if (result.isOk) nodes.push({ path: paths[at]!, data: result.data, stat: result.stat });
          else if (result.error.code !== "NONODE") throw result.error;
        }
        await keep(nodes);
      };
      let cursor: string | undefined;
      await retryAcrossSessions(client, async () => {
        for await (const page of readAhead(client.childrenPages(path, { ...LARGE_PAGES, cursor }))) {
          if (this.#isClosed) return;
          // With two requests in flight, the server reads one part while the other is decoded here.
          await inParallel(batches(page.children, HALF_STEPS), read, 2);
          cursor = page.cursor;
        }
      });
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
    }
  }

  async #list(path: string): Promise<string[]> {
    const list = async (): Promise<string[]> => {
      const pages: string[][] = [];
      for await (const { children } of this.#client.childrenPages(path, LARGE_PAGES)) pages.push(children);
      return pages.flat();
    };
    return (await retryAcrossSessions(this.#client, list).catch(ignoreCode("NONODE"))) ?? [];
  }

  async #repair(): Promise<void> {
    const before = [...this.#nodes.values()];
    let read = 0;
    const repair = async (node: CachedNode): Promise<void> => {
      const stat = await retryAcrossSessions(this.#client, () => this.#client.exists(node.path, FOR_EVER));
      if (stat === null) {
        this.#forget(node.path);
        return;
      }
      const isSameNode = stat.czxid === node.stat.czxid && stat.ctime === node.stat.ctime;
      if (!isSameWrite(stat, node.stat) || !isSameNode) {
        read++;
        await this.#refresh(node.path);
      } else this.#keep({ ...node, stat });
      if (stat.pzxid !== node.stat.pzxid || !isSameNode) read += await this.#adopt(node.path);
    };
    const defer = (node: CachedNode, error: unknown): void => {
      if (!isDenied(error)) throw error;
      this.#queue(`repair ${node.path}`, () => repair(node));
    };
    // While the root is denied, the whole repair waits. Any other znode is retried alone.
    const root = this.#nodes.get(this.path);
    if (root !== undefined)
      await repair(root).catch((error) =>
        error.path === this.path ? Promise.reject(error) : defer(root, error),
      );
    await mapCalls(
      before.filter((node) => node !== root),
      (node) => repair(node).catch((error) => defer(node, error)),
    );
    if (before.length === 0) await this.#walk(this.path, 0);
    this.#events.emit({ type: "repaired", read, kept: before.length - Math.min(read, before.length) });
  }

  /** Loads the children of `path` that are not cached yet, and returns how many there were. */
  async #adopt(path: string): Promise<number> {
    const depth = this.#depthOf(path);
    if (depth >= this.#depth) return 0;
    const paths = (await this.#list(path)).map((name) => childOf(path, name));
    const unknown = paths.filter((child) => !this.#nodes.has(child));
    for (const child of unknown) await this.#walk(child, depth + 1);
    return unknown.length;
  }

  async #decoded(node: CachedNode): Promise<CachedNode> {
    const { format, fromDepth } = this.#decoding!;
    if (this.#depthOf(node.path) < fromDepth) return node;
    return typedNode(node, this.#nodes.get(node.path) as TypedNode<T> | undefined, format, this.#options);
  }

  #keep(node: CachedNode): void {
    if (this.#isClosed) return;
    const isObserved = this.#events.hasListeners;
    const before = isObserved ? this.#nodes.get(node.path) : undefined;
    // Reads within a session never go back in time, so overwriting is safe. A repair and an event can both load the
    // same state, so "changed" is emitted only for a new mzxid.
    this.#nodes.set(node.path, node);
    if (!isObserved) return;
    if (before === undefined) this.#events.emit({ type: "added", node });
    else if (!isSameWrite(before.stat, node.stat)) this.#events.emit({ type: "changed", node, before });
  }

  #forget(path: string): void {
    const before = this.#nodes.get(path);
    if (before === undefined || this.#isClosed) return;
    this.#nodes.delete(path);
    this.#events.emit({ type: "removed", before });
  }
}

/** The cache's reads have no deadline. While they wait for a connection, it keeps serving the data that it has. */
const FOR_EVER = { deadlineMs: Number.POSITIVE_INFINITY } as const;
const LARGE_PAGES = { ...FOR_EVER, pageSize: 10_000 } as const;

/** The most znodes that a load reads at a time. On Apache each is a request, so this stays below `pendingCallsMax`. */
const STEP_ZNODES = 1000;
const HALF_STEPS = { count: STEP_ZNODES / 2, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };
