import { invariant } from "../../base/invariant.ts";
import { BlockPool } from "./block-pool.ts";
import { ChildIndex } from "./child-index.ts";
import { ChildLists } from "./child-lists.ts";
import { ChildOrder } from "./child-order.ts";
import { DescendantCounts } from "./descendant-counts.ts";
import { decodeName, nameBytes, writeName } from "./node-name.ts";
import { DoubleField, IntField, NodeRows, type RetiredSiblings, type RowStat } from "./node-rows.ts";
import { PayloadArena } from "./payload-arena.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";
import { WideZnodes } from "./wide-znodes.ts";

const SLASH = 0x2f;
/** Sequence counters are tracked from this value on. Few znodes ever get there. */
const HIGH_COUNTER = 1_000_000_000;
const COUNTER_END = 2 ** 31 - 1;

/** Is notified before a row is removed, so that a walk in progress can advance past it. */
export interface RemovalObserver {
  beforeRemoval(row: NodeRef): void;
}

/**
 * The in-memory structure of the tree. Rows are linked to their parents and siblings, names and data are in the arena,
 * and one index finds children by name. It is unaware of txns, ACLs and digests. Lookups do not allocate.
 */
export class ZnodeStore {
  readonly blocks: BlockPool = new BlockPool();
  readonly rows: NodeRows = new NodeRows(this.blocks);
  readonly arena: PayloadArena = new PayloadArena(this.blocks);
  readonly root: NodeRef;
  /** The total size of all znodes' data. */
  dataBytes = 0;
  /** The highest czxid that any znode ever had. */
  czxidMax = 0;
  readonly index: ChildIndex;
  readonly order: ChildOrder = new ChildOrder(this.rows);
  readonly lists: ChildLists = new ChildLists(this.rows, this.arena);
  readonly descendants: DescendantCounts = new DescendantCounts(this.rows);
  readonly wide: WideZnodes = new WideZnodes(this.rows);
  readonly #highCounterRows = new Set<NodeRef>();
  /** The rows that are removed but not freed: each entry has `rows[start … end)`, and their former parent. */
  readonly #retired: { parent: NodeRef; rows: readonly NodeRef[]; start: number; end: number }[] = [];
  #retiredCount = 0;
  /** Whether any name has ever had a character beyond ASCII. */
  #hasWideNames = false;
  /** Observers are held weakly, because a snapshot that fails halfway may never unregister itself. */
  readonly #observers = new Set<WeakRef<RemovalObserver>>();
  /**
   * The last parent that a lookup went through, which is at `#recentPath[0 … #recentEnd)`. Consecutive requests often
   * have the same parent, and comparing its path is cheaper than finding each of its names in the index.
   */
  #recentRow: NodeRef = NO_NODE;
  #recentPath = "";
  #recentEnd = 0;

  /** `hashSeed`: see {@link ChildIndex}. */
  constructor(hashSeed = 0) {
    this.index = new ChildIndex(this.rows, this.arena, hashSeed, this.blocks);
    this.root = this.rows.allocate();
  }

  get hasWideNames(): boolean {
    return this.#hasWideNames;
  }

  setCzxid(row: NodeRef, czxid: number): void {
    this.rows.setDouble(row, DoubleField.czxid, czxid);
    this.#trackCzxid(row, czxid);
  }

  #trackCzxid(row: NodeRef, czxid: number): void {
    // A fuzzy snapshot can hold a path twice, so a row that is not the last of its siblings can get a new czxid.
    if (czxid < this.czxidMax || this.nextSibling(row) !== NO_NODE) this.order.backdated(row, czxid);
    if (czxid > this.czxidMax) this.czxidMax = czxid;
  }

  setStat(row: NodeRef, stat: RowStat): void {
    this.rows.setStat(row, stat);
    this.#trackCzxid(row, stat.czxid);
    this.#trackCounter(row, stat.cversion);
  }

  setCversion(row: NodeRef, cversion: number): void {
    this.rows.setInt(row, IntField.cversion, cversion);
    this.#trackCounter(row, cversion);
  }

  #trackCounter(row: NodeRef, cversion: number): void {
    if (counterOf(cversion) >= HIGH_COUNTER) this.#highCounterRows.add(row);
  }

  /** The sequence counters from 1,000,000,000 on. */
  highCounters(): [row: NodeRef, counter: number][] {
    return [...this.#highCounterRows].map((row) => [row, counterOf(this.rows.int(row, IntField.cversion))]);
  }

  observe(observer: RemovalObserver): void {
    this.#observers.add(new WeakRef(observer));
  }

  unobserve(observer: RemovalObserver): void {
    for (const ref of this.#observers) if (ref.deref() === observer) this.#observers.delete(ref);
  }

  /** Finds the znode at `path`. Both "" and "/" are the root. Returns NO_NODE for a missing or malformed path. */
  lookup(path: string): NodeRef {
    return path.length === 1 && path.charCodeAt(0) === SLASH
      ? this.root
      : this.lookupPrefix(path, path.length);
  }

  /** Finds the znode at `path[0 … end)`, which must not end in a slash. */
  lookupPrefix(path: string, end: number): NodeRef {
    if (end === 0) return this.root;
    if (path.charCodeAt(0) !== SLASH) return NO_NODE;
    let row = this.root;
    let start = 1;
    if (this.#passesRecent(path, end)) {
      if (end === this.#recentEnd) return this.#recentRow;
      row = this.#recentRow;
      start = this.#recentEnd + 1;
    }
    while (row !== NO_NODE) {
      let stop = start;
      while (stop < end && path.charCodeAt(stop) !== SLASH) stop++;
      row = this.index.find(row, path, start, stop);
      if (stop < path.length) {
        this.#recentRow = row;
        this.#recentPath = path;
        this.#recentEnd = stop;
      }
      if (stop >= end) return row;
      start = stop + 1;
    }
    return NO_NODE;
  }

  /** The child of `parent` named `path[start … end)`. */
  child(parent: NodeRef, path: string, start: number, end: number): NodeRef {
    return this.index.find(parent, path, start, end);
  }

  /** Appends a child named `path[start … end)` with null data. The parent must not have a child of that name yet. */
  addChild(parent: NodeRef, path: string, start: number, end: number): NodeRef {
    const row = this.rows.allocate();
    const length = nameBytes(path, start, end);
    if (length > end - start) this.#hasWideNames = true;
    if (length > 0) {
      const ref = this.arena.allocate(length);
      writeName(this.arena.bytesOf(ref), this.arena.offsetOf(ref), path, start, end);
      this.rows.setFixed(row, IntField.nameRef, ref);
      this.rows.setInt(row, IntField.nameLength, length);
    }
    this.#link(parent, row);
    this.index.insert(row, parent, path, start, end);
    return row;
  }

  /**
   * Like {@link addChild}, for a name of one or more ASCII bytes. It compares no names: if the child might exist, it
   * adds nothing and returns NO_NODE. `hash` comes from {@link ChildIndex.hashOfAscii}.
   */
  tryAddChild(parent: NodeRef, source: DataView, start: number, end: number, hash: number): NodeRef {
    if (this.index.hasHash(hash)) return NO_NODE;
    const row = this.rows.allocate();
    this.rows.setFixed(row, IntField.nameRef, this.arena.storeRange(source, start, end - start));
    this.rows.setInt(row, IntField.nameLength, end - start);
    this.#link(parent, row);
    this.index.insertHashed(row, hash);
    return row;
  }

  /** Removes a childless znode, whose name is `path[start … end)`, and frees its memory. */
  removeLeaf(row: NodeRef, path: string, start: number, end: number): void {
    invariant(row !== this.root && this.firstChild(row) === NO_NODE, "only a leaf can be removed");
    const parent = this.parent(row);
    this.index.remove(row, parent, path, start, end);
    this.descendants.changed(parent, -1);
    const { rows } = this;
    const siblings = rows.int(parent, IntField.numChildren) - 1;
    this.#beforeRemoval(parent, row);
    rows.unlink(parent, row, row);
    this.order.unlinked(parent, row, siblings);
    rows.setInt(parent, IntField.numChildren, siblings);
    this.dataBytes -= this.dataLength(row);
    rows.retire(row);
    this.#free(row);
  }

  /**
   * Removes the ephemerals `rows` from `start` on, as far as {@link NodeRows.retireSiblings} gets. It stops at a name
   * that is not ASCII. Most of the work is left to {@link freeRetired}, so `rows` must not change. The caller must
   * update {@link descendants} and prune {@link order}.
   */
  retireLeaves(rows: readonly NodeRef[], start: number, kept: ReadonlySet<NodeRef>): RetiredSiblings {
    const parent = this.parent(rows[start]!);
    const willRetire = (row: NodeRef): boolean => {
      if (this.#hasWideNames && !this.nameView(row).every((byte) => byte < 0x80)) return false;
      this.#beforeRemoval(parent, row);
      return true;
    };
    const isPlain =
      !this.#hasWideNames &&
      this.#observers.size + this.#highCounterRows.size === 0 &&
      !this.lists.has(parent);
    this.#recentRow = NO_NODE;
    const retired = this.rows.retireSiblings(rows, start, kept, isPlain ? undefined : willRetire);
    if (retired.count > 0) this.#retired.push({ parent, rows, start, end: start + retired.count });
    this.#retiredCount += retired.count;
    this.dataBytes -= retired.dataBytes;
    return retired;
  }

  get retiredCount(): number {
    return this.#retiredCount;
  }

  /** Frees the memory of up to `count` retired znodes. Until then, their index entries match no lookup. */
  freeRetired(count: number): void {
    const { arena, index, rows } = this;
    for (let left = Math.min(count, this.retiredCount); left > 0; left--) {
      const run = this.#retired.at(-1)!;
      const row = run.rows[--run.end]!;
      if (run.end === run.start) this.#retired.pop();
      this.#retiredCount--;
      const ref = rows.fixed(row, IntField.nameRef);
      const length = this.nameLength(row);
      const [bytes, start] = length === 0 ? [EMPTY, 0] : [arena.bytesOf(ref), arena.offsetOf(ref)];
      index.removeHashed(row, index.hashOfStoredAscii(run.parent, bytes, start, start + length));
      this.#free(row);
    }
  }

  /** Updates the walks and caches that refer to a leaf. */
  #beforeRemoval(parent: NodeRef, row: NodeRef): void {
    if (this.#observers.size > 0) this.#announceRemoval(row);
    if (row === this.#recentRow) this.#recentRow = NO_NODE;
    if (this.#highCounterRows.size > 0) this.#highCounterRows.delete(row);
    this.lists.changed(parent, row);
  }

  #free(row: NodeRef): void {
    const { arena, rows } = this;
    if (this.nameLength(row) > 0) arena.free(rows.fixed(row, IntField.nameRef));
    if (this.dataLength(row) > 0) arena.free(rows.fixed(row, IntField.dataRef));
    rows.free(row);
  }

  /** Stores a copy of `data`. Null data is distinct from empty data. */
  setData(row: NodeRef, data: Uint8Array | null): void {
    const { rows, arena } = this;
    const oldLength = rows.int(row, IntField.dataLength);
    const length = data === null ? -1 : data.length;
    if (oldLength > 0 && length > 0) {
      rows.setFixed(
        row,
        IntField.dataRef,
        arena.replace(rows.fixed(row, IntField.dataRef), oldLength, data!),
      );
    } else {
      if (oldLength > 0) arena.free(rows.fixed(row, IntField.dataRef));
      if (length > 0) rows.setFixed(row, IntField.dataRef, arena.store(data!));
    }
    rows.setInt(row, IntField.dataLength, length);
    this.dataBytes += Math.max(0, length) - Math.max(0, oldLength);
  }

  /** Gives a znode that has null data a copy of `length` bytes of `source`. A length of -1 leaves the data null. */
  loadData(row: NodeRef, source: DataView, from: number, length: number): void {
    this.rows.setInt(row, IntField.dataLength, length);
    if (length <= 0) return;
    this.rows.setFixed(row, IntField.dataRef, this.arena.storeRange(source, from, length));
    this.dataBytes += length;
  }

  /** A view of the data, valid until the next change of any znode or step of compaction. */
  data(row: NodeRef): Uint8Array | null {
    const length = this.rows.int(row, IntField.dataLength);
    if (length > 0) return this.arena.view(this.rows.fixed(row, IntField.dataRef), length);
    return length === 0 ? EMPTY : null;
  }

  /** The length of the data in bytes, or 0 if it is null. */
  dataLength(row: NodeRef): number {
    return Math.max(0, this.rows.int(row, IntField.dataLength));
  }

  /** A view of the name in UTF-8, valid as long as one of the data. */
  nameView(row: NodeRef): Uint8Array {
    const length = this.rows.int(row, IntField.nameLength);
    return length === 0 ? EMPTY : this.arena.view(this.rows.fixed(row, IntField.nameRef), length);
  }

  /** The length of the name in bytes. */
  nameLength(row: NodeRef): number {
    return this.rows.int(row, IntField.nameLength);
  }

  name(row: NodeRef): string {
    const length = this.rows.int(row, IntField.nameLength);
    if (length === 0) return "";
    const ref = this.rows.fixed(row, IntField.nameRef);
    return decodeName(this.arena.bytesOf(ref), this.arena.offsetOf(ref), length);
  }

  /** Builds the znode's full path, which is "/" for the root. */
  path(row: NodeRef): string {
    let path = "";
    for (let at = row; at !== this.root; at = this.rows.fixed(at, IntField.parent)) {
      path = path === "" ? this.name(at) : `${this.name(at)}/${path}`;
    }
    return `/${path}`;
  }

  /** The paths of rows other than the root. Consecutive siblings share the work for the path of their parent. */
  *paths(rows: Iterable<NodeRef>): Iterable<string> {
    let parent = this.root;
    let prefix = "/";
    for (const row of rows) {
      if (this.parent(row) !== parent) {
        parent = this.parent(row);
        prefix = parent === this.root ? "/" : `${this.path(parent)}/`;
      }
      yield prefix + this.name(row);
    }
  }

  firstChild(row: NodeRef): NodeRef {
    return this.rows.int(row, IntField.firstChild);
  }

  nextSibling(row: NodeRef): NodeRef {
    return this.rows.fixed(row, IntField.nextSibling);
  }

  parent(row: NodeRef): NodeRef {
    return this.rows.fixed(row, IntField.parent);
  }

  /** Like {@link nextInWalk}, but skips the descendants of `row`. Returns NO_NODE at the end of `top`'s subtree. */
  nextAfterSubtree(row: NodeRef, top: NodeRef): NodeRef {
    for (let at = row; at !== top; at = this.parent(at)) {
      const next = this.nextSibling(at);
      if (next !== NO_NODE) return next;
    }
    return NO_NODE;
  }

  /** The znode after `row` in a depth-first walk of everything below `top`. */
  nextInWalk(row: NodeRef, top: NodeRef): NodeRef {
    const child = this.firstChild(row);
    return child !== NO_NODE ? child : this.nextAfterSubtree(row, top);
  }

  /** Whether `path[0 … end)` is the path of the recent parent, or of a znode below it. */
  #passesRecent(path: string, end: number): boolean {
    const length = this.#recentEnd;
    if (this.#recentRow === NO_NODE || length > end) return false;
    if (length < end && path.charCodeAt(length) !== SLASH) return false;
    const recent = this.#recentPath;
    // Paths usually differ near their ends.
    for (let i = length - 1; i > 0; i--) if (path.charCodeAt(i) !== recent.charCodeAt(i)) return false;
    return true;
  }

  #announceRemoval(row: NodeRef): void {
    for (const ref of this.#observers) {
      const observer = ref.deref();
      if (observer === undefined) this.#observers.delete(ref);
      else observer.beforeRemoval(row);
    }
  }

  #link(parent: NodeRef, row: NodeRef): void {
    const { rows } = this;
    rows.setFixed(row, IntField.parent, parent);
    const first = rows.int(parent, IntField.firstChild);
    if (first === NO_NODE) {
      rows.setInt(parent, IntField.firstChild, row);
      rows.setFixed(row, IntField.prevSibling, row);
    } else {
      const last = rows.fixed(first, IntField.prevSibling);
      rows.setFixed(last, IntField.nextSibling, row);
      rows.setFixed(row, IntField.prevSibling, last);
      rows.setFixed(first, IntField.prevSibling, row);
    }
    const count = rows.int(parent, IntField.numChildren) + 1;
    rows.setInt(parent, IntField.numChildren, count);
    this.order.linked(parent, row, count);
    this.wide.linked(parent, row, count);
    this.lists.changed(parent, row);
    this.descendants.changed(parent, 1);
  }
}

const EMPTY = new Uint8Array(0);

/** Data from old Apache servers can hold a counter that has wrapped around. -1 only marks a system znode. */
function counterOf(cversion: number): number {
  return cversion < -1 ? COUNTER_END : cversion;
}
