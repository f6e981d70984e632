import { Fifo } from "../../../base/fifo.ts";
import { Int64 } from "../../../protocol/int64.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { contentCrcOf, DigestSum, digestOf } from "../../tree/digest.ts";
import { RowStat } from "../../tree/node-rows.ts";
import { isBelowZookeeper, parentOf } from "../../tree/path.ts";
import { type TextKey, textKeyOf } from "../../tree/text-key.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";
import { PathTable } from "./path-table.ts";

const STAT = new RowStat();
const SPARE_RECORDS = 32;

/** The state that a znode will have once all outstanding txns are applied. Preparing a txn updates it in place. */
export class ChangeRecord {
  readonly path: string;
  readonly hash: number;
  /** False if the znode will not exist. */
  exists = true;
  czxid = 0 as Zxid;
  mzxid = 0 as Zxid;
  pzxid = 0 as Zxid;
  ctime = 0;
  mtime = 0;
  version = 0;
  /** The cversion that the tree will store. It never decreases. */
  cversion = 0;
  /** The number of the next sequential child. Unlike `cversion`, it wraps around (client-protocol 4.6). */
  sequence = 0;
  aversion = 0;
  /** The owner as stored on disk, where special values mark containers and TTL znodes. */
  ephemeralOwner: Int64 = Int64.ZERO;
  isEphemeral = false;
  numChildren = 0;
  acl: readonly ACL[] | null = null;
  /** The new data, from its assignment until {@link OutstandingChanges.changed} has digested it. */
  data: Uint8Array | null | undefined;
  /** See {@link contentCrcOf}. It is undefined until a change needs it. */
  contentCrc: number | undefined;
  dataLength = 0;
  /** The znode's contribution to the tree digest. 0 if digests are off or the znode does not exist. */
  digest = 0;
  /** The number of changes to this znode that are prepared but not yet applied. */
  pendingCount = 0;

  constructor(path: string, hash: number) {
    this.path = path;
    this.hash = hash;
  }

  /** Copies all fields but the path from another record. It is spelled out for speed: a multi calls it per operation. */
  restore(other: ChangeRecord): void {
    this.exists = other.exists;
    this.czxid = other.czxid;
    this.mzxid = other.mzxid;
    this.pzxid = other.pzxid;
    this.ctime = other.ctime;
    this.mtime = other.mtime;
    this.version = other.version;
    this.cversion = other.cversion;
    this.sequence = other.sequence;
    this.aversion = other.aversion;
    this.ephemeralOwner = other.ephemeralOwner;
    this.isEphemeral = other.isEphemeral;
    this.numChildren = other.numChildren;
    this.acl = other.acl;
    this.data = other.data;
    this.contentCrc = other.contentCrc;
    this.dataLength = other.dataLength;
    this.digest = other.digest;
    this.pendingCount = other.pendingCount;
  }
}

/** One change that deletes all ephemerals that a session has in the tree, except those that have a record. */
class SessionEnd {
  readonly session: SessionId;

  constructor(session: SessionId) {
    this.session = session;
  }
}

/**
 * Tracks the znodes changed by txns that are prepared but not yet applied. Validation looks here before it looks in the
 * tree, so pipelined writes behave as if executed one by one (client-protocol 4.3). It also computes the digest that
 * the tree will have.
 */
export class OutstandingChanges {
  readonly #tree: DataTree;
  readonly #hasDigest: boolean;
  readonly #records = new PathTable<ChangeRecord>();
  /** One element per change, in the order of preparation. */
  readonly #changes = new Fifo<ChangeRecord | SessionEnd>();
  /** The keys of the sessions that have a {@link SessionEnd} among the changes. */
  readonly #ending = new Set<string>();
  readonly #digest = new DigestSum();
  /** For each change of the multi being prepared, its record before it, or undefined if that was not tracked. */
  #undo: (ChangeRecord | undefined)[] | undefined;
  /** Hold the first states of `#undo`, so that a multi of usual size allocates none. */
  readonly #spares = Array.from({ length: SPARE_RECORDS }, () => new ChangeRecord("", 0));
  #digestBefore = Int64.ZERO;
  #ephemeralsPending = 0;

  constructor(tree: DataTree, hasDigest: boolean) {
    this.#tree = tree;
    this.#hasDigest = hasDigest;
  }

  /** Changes recorded and not yet applied. */
  get length(): number {
    return this.#changes.length;
  }

  /** The digest that the tree will have after all recorded changes. */
  get treeDigest(): Int64 {
    return this.#changes.length === 0 ? this.#tree.treeDigest() : this.#digest.toInt64();
  }

  exists(path: string): boolean {
    const record = this.#recordOf(path);
    return record === undefined ? this.#lookup(path) >= 0 : record.exists;
  }

  /** Returns the znode's future state, or undefined if it will not exist. Call {@link change} before modifying it. */
  find(path: string): ChangeRecord | undefined {
    const hash = this.#tree.hashOf(path);
    const record = this.#records.get(path, hash);
    if (record !== undefined) return record.exists ? record : undefined;
    const node = this.#lookup(path);
    return node < 0 ? undefined : this.#fromTree(new ChangeRecord(path, hash), node);
  }

  #recordOf(path: string): ChangeRecord | undefined {
    return this.#records.size === 0 ? undefined : this.#records.get(path, this.#tree.hashOf(path));
  }

  /** The records that satisfy `isWanted`, in the order of their oldest changes. */
  #recordsWhere(isWanted: (record: ChangeRecord) => boolean): ChangeRecord[] {
    const found = new Set<ChangeRecord>();
    for (let at = 0; at < this.#changes.length; at++) {
      const change = this.#changes.at(at);
      if (change instanceof ChangeRecord && isWanted(change)) found.add(change);
    }
    return [...found];
  }

  /** Finds a znode that has no record, unless the end of its session will delete it. */
  #lookup(path: string): NodeRef {
    const tree = this.#tree;
    const node = tree.lookup(path);
    if (this.#ending.size === 0 || node === NO_NODE || tree.ownerKind(node) !== "session") return node;
    return this.#ending.has(tree.ephemeralOwner(node).key) ? NO_NODE : node;
  }

  /** Must be called before the txn being prepared modifies `record`. Call {@link changed} afterwards. */
  change(record: ChangeRecord): void {
    if (this.#hasDigest) {
      if (this.#changes.length === 0) this.#digest.set(this.#tree.treeDigest());
      this.#digest.subtract(record.digest);
    }
    this.#undo?.push(record.pendingCount === 0 ? undefined : this.#saved(record, this.#undo.length));
    if (record.isEphemeral && record.exists && record.pendingCount > 0) this.#ephemeralsPending--;
    if (record.pendingCount === 0) this.#records.add(record);
    record.pendingCount++;
    this.#changes.push(record);
  }

  #saved(record: ChangeRecord, index: number): ChangeRecord {
    const saved = this.#spares[index] ?? new ChangeRecord("", 0);
    saved.restore(record);
    return saved;
  }

  /** Completes a modification started with {@link change} and updates the digest. */
  changed(record: ChangeRecord): void {
    if (record.isEphemeral && record.exists) this.#ephemeralsPending++;
    if (this.#hasDigest) {
      record.digest = record.exists && !isBelowZookeeper(record.path) ? this.#digestOf(record) : 0;
      this.#digest.add(record.digest);
    }
    record.data = undefined;
  }

  /** The record of a znode that does not exist, to be filled between {@link change} and {@link changed}. */
  missing(path: string): ChangeRecord {
    const hash = this.#tree.hashOf(path);
    const record = this.#records.get(path, hash) ?? new ChangeRecord(path, hash);
    record.exists = false;
    record.data = null;
    return record;
  }

  /** Begins a multi. {@link rollback} undoes every change recorded from here on. */
  begin(): void {
    this.#undo = [];
    this.#digestBefore = this.treeDigest;
  }

  /** Ends a successful multi and keeps its changes. */
  commit(): void {
    this.#undo = undefined;
  }

  rollback(): void {
    const undo = this.#undo ?? [];
    this.#undo = undefined;
    const first = this.#changes.length - undo.length;
    for (let i = undo.length - 1; i >= 0; i--) {
      const record = this.#changes.at(first + i) as ChangeRecord;
      const before = undo[i];
      if (record.isEphemeral && record.exists) this.#ephemeralsPending--;
      if (before === undefined) {
        this.#records.remove(record);
        continue;
      }
      if (before.isEphemeral && before.exists) this.#ephemeralsPending++;
      record.restore(before);
    }
    this.#changes.truncate(first);
    this.#digest.set(this.#digestBefore);
  }

  /** Drops the oldest `count` changes, after the txn that made them has been applied. */
  release(count: number): void {
    for (let i = 0; i < count; i++) {
      const record = this.#changes.shift()!;
      if (record instanceof SessionEnd) {
        this.#ending.delete(record.session.key);
        continue;
      }
      if (--record.pendingCount > 0) continue;
      if (record.isEphemeral && record.exists) this.#ephemeralsPending--;
      this.#records.remove(record);
    }
  }

  /** The session's ephemerals once everything outstanding is applied. Paths are built only as they are consumed. */
  *ephemeralsOf(session: SessionId): Iterable<string> {
    const recorded = new Set(this.recordedEphemeralsOf(session));
    const isEnding = this.#ending.has(session.key);
    for (const path of this.#tree.ephemeralPathsOf(session)) {
      const record = this.#recordOf(path);
      if (record === undefined ? !isEnding : recorded.delete(record)) yield path;
    }
    for (const { path } of recorded) yield path;
  }

  /** The records of the znodes that the session will own. */
  recordedEphemeralsOf(session: SessionId): ChangeRecord[] {
    if (this.#ephemeralsPending === 0) return [];
    return this.#recordsWhere((record) => record.exists && isOwnedBy(record, session));
  }

  /**
   * Deletes the session's ephemerals that have no record, as a single change: a record for each would take several
   * times as long. It cannot be rolled back. The caller must delete {@link recordedEphemeralsOf} and update the parents.
   *
   * @returns how many children each parent loses, by its row
   */
  removeUnrecordedEphemerals(session: SessionId): ReadonlyMap<NodeRef, number> {
    const tree = this.#tree;
    const losses = new Map<NodeRef, number>();
    if (tree.ephemeralCountOf(session) === 0 || this.#ending.has(session.key)) return losses;
    const recorded = this.#recordedRows(session);
    if (this.#hasDigest && this.#changes.length === 0) this.#digest.set(tree.treeDigest());
    for (const { parent, count, digest } of tree.ephemeralRunsOf(session, recorded)) {
      if (this.#hasDigest) this.#digest.subtract(digest);
      losses.set(parent, count + (losses.get(parent) ?? 0));
    }
    this.#ending.add(session.key);
    this.#changes.push(new SessionEnd(session));
    return losses;
  }

  /** Rows that have a record, including all such rows of the session. It visits the smaller of the two collections. */
  #recordedRows(session: SessionId): ReadonlySet<NodeRef> {
    const tree = this.#tree;
    const rows = new Set<NodeRef>();
    if (this.#changes.length < tree.ephemeralCountOf(session)) {
      for (const { path } of this.#recordsWhere(() => true)) rows.add(tree.lookup(path));
    } else {
      for (const path of tree.ephemeralPathsOf(session))
        if (this.#recordOf(path) !== undefined) rows.add(tree.lookup(path));
    }
    return rows;
  }

  /** The znodes below `top` that will exist but are not in the tree yet, by the path of their parent. */
  additionsBelow(top: string): ReadonlyMap<TextKey, readonly ChangeRecord[]> {
    const prefix = `${top}/`;
    const byParent = new Map<TextKey, ChangeRecord[]>();
    for (const record of this.#recordsWhere(({ exists, path }) => exists && path.startsWith(prefix))) {
      if (this.#tree.lookup(record.path) >= 0) continue;
      const key = textKeyOf(parentOf(record.path)!);
      const siblings = byParent.get(key);
      if (siblings === undefined) byParent.set(key, [record]);
      else siblings.push(record);
    }
    return byParent;
  }

  /** The path and the data are checksummed only if they are new, so a parent costs the same whatever its size. */
  #digestOf(record: ChangeRecord): number {
    const { path, data, ephemeralOwner } = record;
    if (data !== undefined) record.contentCrc = contentCrcOf(path, data);
    else record.contentCrc ??= this.#tree.contentCrc(this.#tree.lookup(path), path);
    return digestOf(record.contentCrc, record, ephemeralOwner.hi, ephemeralOwner.lo);
  }

  #fromTree(record: ChangeRecord, node: NodeRef): ChangeRecord {
    const tree = this.#tree;
    tree.readStat(node, STAT);
    record.czxid = STAT.czxid as Zxid;
    record.mzxid = STAT.mzxid as Zxid;
    record.pzxid = STAT.pzxid as Zxid;
    record.ctime = STAT.ctime;
    record.mtime = STAT.mtime;
    record.version = STAT.version;
    record.cversion = record.sequence = STAT.cversion;
    record.aversion = STAT.aversion;
    if ((STAT.ownerHi | STAT.ownerLo) !== 0) {
      record.ephemeralOwner = tree.ephemeralOwner(node);
      record.isEphemeral = tree.ownerKind(node) === "session";
    }
    record.numChildren = tree.numChildren(node);
    record.acl = tree.acl(node);
    record.dataLength = tree.dataLength(node);
    record.digest = tree.nodeDigest(node);
    return record;
  }
}

function isOwnedBy(record: ChangeRecord, session: SessionId): boolean {
  return record.isEphemeral && record.ephemeralOwner.equals(session);
}
