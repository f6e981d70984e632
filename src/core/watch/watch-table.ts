import { ChurnMap, ChurnSet } from "../../base/churn-map.ts";
import type { ConnectionId } from "../connection-id.ts";
import { SubtreeCounter } from "../tree/subtree-counter.ts";
import { type TextKey, textKeyOf } from "../tree/text-key.ts";

/**
 * Bit flags for the ways in which one connection watches one path. One entry covers both of Apache's tables, data
 * watches and child watches. See client-protocol 5.1 for which call sets which mode.
 */
export const WatchMode = {
  dataOnce: 1,
  dataPersistent: 2,
  recursive: 4,
  childOnce: 8,
  childPersistent: 16,
} as const;
export const DATA_MODES: number = WatchMode.dataOnce | WatchMode.dataPersistent | WatchMode.recursive;
export const CHILD_MODES: number = WatchMode.childOnce | WatchMode.childPersistent;
const ONE_SHOT_MODES = WatchMode.dataOnce | WatchMode.childOnce;
const MODE_COUNT = 5;

/** A path with this many watchers is crowded. Notifying fewer takes at most a few milliseconds. */
export const CROWD_MIN = 512;

/** A single watcher is packed into a number as `connection * MODES_BASE + modes`. */
const MODES_BASE = 32;
/** The memory of a watch without its path. */
export const WATCH_BYTES = 128;

/** The watchers of a path: a packed number in the common case of one, otherwise a map from connection to modes. */
type Watchers = number | Map<ConnectionId, number>;
/** What a connection watches: one path, or several. */
type Paths = TextKey | ChurnSet<TextKey>;

/**
 * Stores which connection watches which path in which modes. It is indexed by path, for firing watches, and by
 * connection, for cleaning up on close. A path with one watcher, the common case, needs no object of its own.
 */
export class WatchTable {
  /** Counts pairs of connection and path. */
  readonly bySubtree: SubtreeCounter = new SubtreeCounter(() => this.#watchedPaths());
  readonly #watchersOf = new ChurnMap<TextKey, Watchers>();
  readonly #pathsOf = new ChurnMap<ConnectionId, Paths>();
  /** The original paths of the keys that `textKeyOf` has hashed. */
  readonly #longPaths = new Map<TextKey, string>();
  /**
   * For each path that has been crowded, at least the number of its watches in each mode that can still fire. The
   * one-shot watches of a deferred change cannot, although they stay in the table until {@link consume} removes them.
   */
  readonly #armed = new Map<TextKey, Int32Array>();
  #dataCount = 0;
  #childCount = 0;
  #bytes = 0;
  /** The number of recursive watches for each path length. */
  readonly #recursiveByLength = new Map<number, number>();

  /** The number of (connection, path) pairs with a data watch. */
  get dataCount(): number {
    return this.#dataCount;
  }

  /** The number of (connection, path) pairs with a child watch. */
  get childCount(): number {
    return this.#childCount;
  }

  /** An estimate of the memory of all watches. */
  get bytes(): number {
    return this.#bytes;
  }

  get hasRecursive(): boolean {
    return this.#recursiveByLength.size > 0;
  }

  get hasCrowds(): boolean {
    return this.#armed.size > 0;
  }

  /** Whether any recursive watch has a path of this length. If not, paths of this length need no lookup. */
  hasRecursiveOfLength(length: number): boolean {
    return this.#recursiveByLength.has(length);
  }

  /** The total number of map entries, as a measure of the table's memory use. */
  get entryCount(): number {
    return this.#watchersOf.size + this.#pathsOf.size + this.#longPaths.size + this.#armed.size;
  }

  /** Whether the connection watches anything. */
  has(connection: ConnectionId): boolean {
    return this.#pathsOf.has(connection);
  }

  /** The number of paths that the connection watches. */
  pathCountOf(connection: ConnectionId): number {
    const paths = this.#pathsOf.get(connection);
    return typeof paths === "string" ? 1 : (paths?.size ?? 0);
  }

  get pathCount(): number {
    return this.#watchersOf.size;
  }

  *paths(): Iterable<string> {
    for (const key of this.#watchersOf.keys()) yield this.#pathOf(key);
  }

  /** Each path once for each of its watchers. */
  *#watchedPaths(): Iterable<string> {
    for (const [key, watchers] of this.#watchersOf)
      for (let left = typeof watchers === "number" ? 1 : watchers.size; left > 0; left--)
        yield this.#pathOf(key);
  }

  /** Returns the mode bits of the connection on the path, or 0 if it does not watch the path. */
  modes(connection: ConnectionId, path: string): number {
    return modesIn(this.#watchersOf.get(textKeyOf(path)), connection);
  }

  /** Replaces the mode bits of the connection on the path, except those in `kept`. Without any, the watch is removed. */
  setModes(connection: ConnectionId, path: string, modes: number, kept = 0): void {
    const key = textKeyOf(path);
    const watchers = this.#watchersOf.get(key);
    const before = modesIn(watchers, connection);
    const after = modes | (before & kept);
    if (before === after) return;
    this.#countArmed(key, before, after);
    this.#store(connection, key, path, watchers, before, after);
  }

  /** Whether the connection watches the path in a mode of `mask`. It removes those that are one-shot and disarmed. */
  consume(connection: ConnectionId, path: string, mask: number): boolean {
    const key = textKeyOf(path);
    const watchers = this.#watchersOf.get(key);
    const before = modesIn(watchers, connection);
    const left = before & ~(mask & ONE_SHOT_MODES);
    if (left !== before) this.#store(connection, key, path, watchers, before, left);
    return (before & mask) !== 0;
  }

  #store(
    connection: ConnectionId,
    key: TextKey,
    path: string,
    watchers: Watchers | undefined,
    before: number,
    modes: number,
  ): void {
    this.#count(path, before, modes);
    if (before === 0 && key !== path) this.#longPaths.set(key, path);
    if (modes === 0) this.#removeWatcher(connection, key, watchers);
    else this.#putWatcher(connection, key, watchers, modes);
    if (before === 0) this.#addPath(connection, key);
    else if (modes === 0) this.#removePath(connection, key);
  }

  /** About how many watches in the modes of `mask` can fire on a crowded path. It is 0 for any other path. */
  crowdOf(path: string, mask: number): number {
    const key = textKeyOf(path);
    const watchers = this.#watchersOf.get(key);
    if (typeof watchers !== "object" || watchers.size < CROWD_MIN) return 0;
    return Math.min(watchers.size, this.#armedCount(key, mask)!);
  }

  /** Records that the path's present one-shot watches in the modes of `mask` have fired. */
  disarm(path: string, mask: number): void {
    const armed = this.#armed.size === 0 ? undefined : this.#armed.get(textKeyOf(path));
    if (armed === undefined) return;
    for (let bit = 0; bit < MODE_COUNT; bit++) if (mask & ONE_SHOT_MODES & (1 << bit)) armed[bit] = 0;
  }

  #armedCount(key: TextKey, mask: number): number | undefined {
    return this.#armed.get(key)?.reduce((sum, count, bit) => sum + ((mask >> bit) & 1) * count, 0);
  }

  #countArmed(key: TextKey, before: number, after: number): void {
    const armed = this.#armed.size === 0 ? undefined : this.#armed.get(key);
    if (armed === undefined) return;
    for (let bit = 0; bit < MODE_COUNT; bit++) armed[bit]! += ((after >> bit) & 1) - ((before >> bit) & 1);
  }

  /** The connections that watch the path in a mode of `mask`. Watches may change meanwhile; new ones may be left out. */
  *watchersOf(path: string, mask: number): Iterable<ConnectionId> {
    const watchers = this.#watchersOf.get(textKeyOf(path));
    if (typeof watchers === "number" && (watchers % MODES_BASE) & mask) yield connectionOf(watchers);
    if (typeof watchers !== "object") return;
    // New watchers are appended, so without a bound, clients that watch again could keep this going forever.
    let left = watchers.size;
    for (const entry of watchers) {
      if (left-- === 0) return;
      if (entry[1] & mask) yield entry[0];
    }
  }

  /** Adds to `into` every connection that watches the path in one of the modes of `mask`, unless none can fire. */
  collect(path: string, mask: number, into: Set<ConnectionId>): void {
    if (this.#watchersOf.size === 0) return;
    const key = textKeyOf(path);
    if (this.#armed.size === 0 || this.#armedCount(key, mask) !== 0) this.#collect(key, mask, into);
  }

  #collect(key: TextKey, mask: number, into: Set<ConnectionId>): void {
    const watchers = this.#watchersOf.get(key);
    if (watchers === undefined) return;
    if (typeof watchers === "number") {
      if ((watchers % MODES_BASE) & mask) into.add(connectionOf(watchers));
      return;
    }
    // Unlike `for … of`, this allocates nothing even before V8 has optimised it.
    watchers.forEach((modes, connection) => {
      if (modes & mask) into.add(connection);
    });
  }

  /** Clears one mode for all watchers of the path. */
  clearMode(path: string, mode: number): void {
    const key = textKeyOf(path);
    const watchers = this.#watchersOf.get(key);
    if (watchers === undefined) return;
    if (typeof watchers === "number") {
      if (watchers & mode) this.setModes(connectionOf(watchers), path, (watchers % MODES_BASE) & ~mode);
      return;
    }
    this.disarm(path, mode);
    // Usually all watchers go, and dropping their map is much cheaper than thousands of deletions.
    let gone = 0;
    watchers.forEach((modes, connection) => {
      if (modes === mode) {
        gone++;
        this.#removePath(connection, key);
      } else if ((modes & mode) !== 0) {
        this.#count(path, modes, modes & ~mode);
        watchers.set(connection, modes & ~mode);
      }
    });
    if (gone === 0) return;
    this.#count(path, mode, 0, gone);
    if (gone === watchers.size) this.#forget(key);
    else for (const [connection, modes] of watchers) if (modes === mode) watchers.delete(connection);
  }

  /** Removes all watches of a connection, in time proportional to their number. */
  removeConnection(connection: ConnectionId): void {
    const paths = this.#pathsOf.get(connection);
    if (paths === undefined) return;
    this.#pathsOf.delete(connection);
    for (const key of typeof paths === "string" ? [paths] : paths) {
      const watchers = this.#watchersOf.get(key);
      const modes = modesIn(watchers, connection);
      this.#countArmed(key, modes, 0);
      this.#count(this.#pathOf(key), modes, 0);
      this.#removeWatcher(connection, key, watchers);
    }
  }

  /** Every connection and what it watches in a mode of `mask`; connections with no such watch are left out. */
  *byConnection(mask: number): Iterable<readonly [ConnectionId, readonly string[]]> {
    for (const [connection, paths] of this.#pathsOf) {
      const all = typeof paths === "string" ? [paths] : [...paths];
      const matching = all.filter((key) => (modesIn(this.#watchersOf.get(key), connection) & mask) !== 0);
      if (matching.length > 0) yield [connection, matching.map((key) => this.#pathOf(key))];
    }
  }

  /** Every path and who watches it in a mode of `mask`; paths with no such watch are left out. */
  *byPath(mask: number): Iterable<readonly [string, readonly ConnectionId[]]> {
    const connections = new Set<ConnectionId>();
    for (const key of this.#watchersOf.keys()) {
      connections.clear();
      this.#collect(key, mask, connections);
      if (connections.size > 0) yield [this.#pathOf(key), [...connections]];
    }
  }

  #putWatcher(connection: ConnectionId, key: TextKey, watchers: Watchers | undefined, modes: number): void {
    if (watchers !== undefined && typeof watchers !== "number") {
      watchers.set(connection, modes);
      if (watchers.size !== CROWD_MIN || this.#armed.has(key)) return;
      this.#armed.set(key, new Int32Array(MODE_COUNT));
      for (const each of watchers.values()) this.#countArmed(key, 0, each);
    } else if (watchers === undefined || connectionOf(watchers) === connection) {
      this.#watchersOf.set(key, connection * MODES_BASE + modes);
    } else {
      const both = new Map([[connectionOf(watchers), watchers % MODES_BASE]]);
      this.#watchersOf.set(key, both.set(connection, modes));
    }
  }

  #removeWatcher(connection: ConnectionId, key: TextKey, watchers: Watchers | undefined): void {
    if (watchers === undefined) return;
    if (typeof watchers === "number") {
      this.#forget(key);
    } else {
      watchers.delete(connection);
      if (watchers.size === 0) this.#forget(key);
    }
  }

  #addPath(connection: ConnectionId, key: TextKey): void {
    const paths = this.#pathsOf.get(connection);
    if (paths === undefined) this.#pathsOf.set(connection, key);
    else if (typeof paths === "string")
      this.#pathsOf.set(connection, new ChurnSet<TextKey>().add(paths).add(key));
    else paths.add(key);
  }

  #removePath(connection: ConnectionId, key: TextKey): void {
    const paths = this.#pathsOf.get(connection);
    if (paths === undefined) return;
    if (typeof paths !== "string") {
      paths.delete(key);
      if (paths.size > 0) return;
    }
    this.#pathsOf.delete(connection);
  }

  /** Removes a path that has no watchers left. */
  #forget(key: TextKey): void {
    this.#watchersOf.delete(key);
    this.#longPaths.delete(key);
    if (this.#armed.size > 0) this.#armed.delete(key);
  }

  #pathOf(key: TextKey): string {
    return this.#longPaths.get(key) ?? key;
  }

  /** Counts that `watchers` connections have changed their modes on a path. */
  #count(path: string, before: number, after: number, watchers = 1): void {
    const pathChars = path.length;
    const added = (Math.sign(after) - Math.sign(before)) * watchers;
    this.bySubtree.changed(path, added);
    this.#bytes += added * (WATCH_BYTES + pathChars);
    this.#dataCount += (has(after, DATA_MODES) - has(before, DATA_MODES)) * watchers;
    this.#childCount += (has(after, CHILD_MODES) - has(before, CHILD_MODES)) * watchers;
    const recursive = (has(after, WatchMode.recursive) - has(before, WatchMode.recursive)) * watchers;
    if (recursive === 0) return;
    const count = (this.#recursiveByLength.get(pathChars) ?? 0) + recursive;
    if (count === 0) this.#recursiveByLength.delete(pathChars);
    else this.#recursiveByLength.set(pathChars, count);
  }
}

function modesIn(watchers: Watchers | undefined, connection: ConnectionId): number {
  if (watchers === undefined) return 0;
  if (typeof watchers !== "number") return watchers.get(connection) ?? 0;
  return connectionOf(watchers) === connection ? watchers % MODES_BASE : 0;
}

function connectionOf(packed: number): ConnectionId {
  return Math.floor(packed / MODES_BASE);
}

function has(modes: number, mask: number): 0 | 1 {
  return (modes & mask) !== 0 ? 1 : 0;
}
