import { Fifo } from "../../../base/fifo.ts";
import { Int64 } from "../../../protocol/int64.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { DigestSum, nodeDigest } from "../../tree/digest.ts";
import { parentOf } from "../../tree/path.ts";
import { type TextKey, textKeyOf } from "../../tree/text-key.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";

/** The map of records is copied at most once in this many releases, so that copying costs little for each. */
const RENEWAL_RELEASES_MIN = 512;

/** The state that a znode will have once all outstanding txns are applied. Preparing a txn updates it in place. */
export class ChangeRecord {
  readonly path: string;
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
  /** The new data, or undefined if the data in the tree is unchanged. */
  data: Uint8Array | null | undefined;
  dataLength = 0;
  /** The znode's contribution to the tree digest. 0 if digests are off or the znode does not exist. */
  digest = 0;
  /** The number of changes to this znode that are prepared but not yet applied. */
  pendingCount = 0;

  constructor(path: string) {
    this.path = path;
  }

  copy(): ChangeRecord {
    const copy = new ChangeRecord(this.path);
    copy.restore(this);
    return copy;
  }

  /** Copies all fields from a record of the same path. It is spelled out for speed: a multi calls it per operation. */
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
  #records = new Map<TextKey, ChangeRecord>();
  #releasedSinceRenewal = 0;
  /** One element per change, in the order of preparation. */
  readonly #changes = new Fifo<ChangeRecord | SessionEnd>();
  /** The keys of the sessions that have a {@link SessionEnd} among the changes. */
  readonly #ending = new Set<string>();
  readonly #digest = new DigestSum();
  /** The undo log of the multi being prepared, oldest first. `before` is undefined for a newly tracked record. */
  #undo: { readonly record: ChangeRecord; readonly before: ChangeRecord | undefined }[] | undefined;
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
    const record = this.#records.get(textKeyOf(path));
    return record === undefined ? this.#lookup(path) >= 0 : record.exists;
  }

  /** Returns the znode's future state, or undefined if it will not exist. Call {@link change} before modifying it. */
  find(path: string): ChangeRecord | undefined {
    const record = this.#records.get(textKeyOf(path));
    if (record !== undefined) return record.exists ? record : undefined;
    const node = this.#lookup(path);
    return node < 0 ? undefined : this.#fromTree(path, node);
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
    if (this.#undo !== undefined) {
      this.#undo.push({ record, before: record.pendingCount === 0 ? undefined : record.copy() });
    }
    if (record.isEphemeral && record.exists && record.pendingCount > 0) this.#ephemeralsPending--;
    if (record.pendingCount === 0) this.#records.set(textKeyOf(record.path), record);
    record.pendingCount++;
    this.#changes.push(record);
  }

  /** Completes a modification started with {@link change} and updates the digest. */
  changed(record: ChangeRecord): void {
    if (record.isEphemeral && record.exists) this.#ephemeralsPending++;
    if (!this.#hasDigest) return;
    record.digest = record.exists ? this.#digestOf(record) : 0;
    this.#digest.add(record.digest);
  }

  /** The record of a znode that does not exist, to be filled between {@link change} and {@link changed}. */
  missing(path: string): ChangeRecord {
    const record = this.#records.get(textKeyOf(path)) ?? new ChangeRecord(path);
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
    for (let i = undo.length - 1; i >= 0; i--) {
      const { record, before } = undo[i]!;
      if (record.isEphemeral && record.exists) this.#ephemeralsPending--;
      if (before === undefined) {
        this.#records.delete(textKeyOf(record.path));
        continue;
      }
      if (before.isEphemeral && before.exists) this.#ephemeralsPending++;
      record.restore(before);
    }
    this.#changes.truncate(this.#changes.length - undo.length);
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
      this.#records.delete(textKeyOf(record.path));
      this.#releasedSinceRenewal++;
    }
    if (this.#releasedSinceRenewal > RENEWAL_RELEASES_MIN + 8 * this.#records.size) this.#renewRecords();
  }

  /**
   * Replaces the map by a copy, to keep it in V8's young generation. An old Map whose entries come and go leaves
   * discarded hash tables behind. They keep every record and its request alive until a full collection
   * (docs/internals/decisions/0031).
   */
  #renewRecords(): void {
    this.#records = new Map(this.#records);
    this.#releasedSinceRenewal = 0;
  }

  /** The session's ephemerals once everything outstanding is applied. Paths are built only as they are consumed. */
  *ephemeralsOf(session: SessionId): Iterable<string> {
    const recorded = new Set(this.recordedEphemeralsOf(session));
    const isEnding = this.#ending.has(session.key);
    for (const path of this.#tree.ephemeralPathsOf(session)) {
      const record = this.#records.size === 0 ? undefined : this.#records.get(textKeyOf(path));
      if (record === undefined ? !isEnding : recorded.delete(record)) yield path;
    }
    for (const { path } of recorded) yield path;
  }

  /** The records of the znodes that the session will own. */
  recordedEphemeralsOf(session: SessionId): ChangeRecord[] {
    const owned: ChangeRecord[] = [];
    if (this.#ephemeralsPending === 0) return owned;
    for (const record of this.#records.values())
      if (record.exists && isOwnedBy(record, session)) owned.push(record);
    return owned;
  }

  /**
   * Deletes the session's ephemerals that have no record, as a single change: a record for each would take several
   * times as long. It cannot be rolled back. The caller must delete {@link recordedEphemeralsOf} and update the parents.
   *
   * @returns how many children each parent loses, by its row
   */
  removeUnrecordedEphemerals(session: SessionId): ReadonlyMap<NodeRef, { readonly lost: number }> {
    const tree = this.#tree;
    const losses = new Map<NodeRef, { parent: NodeRef; lost: number }>();
    if (tree.ephemeralCountOf(session) === 0 || this.#ending.has(session.key)) return losses;
    const recorded = this.#recordedRows(session);
    if (this.#hasDigest && this.#changes.length === 0) this.#digest.set(tree.treeDigest());
    let loss = { parent: NO_NODE, lost: 0 };
    for (const row of tree.ephemeralRowsOf(session)) {
      if (recorded.size > 0 && recorded.has(row)) continue;
      if (this.#hasDigest) this.#digest.subtract(tree.nodeDigest(row));
      const parent = tree.parent(row);
      if (parent !== loss.parent) {
        loss = losses.get(parent) ?? { parent, lost: 0 };
        losses.set(parent, loss);
      }
      loss.lost++;
    }
    this.#ending.add(session.key);
    this.#changes.push(new SessionEnd(session));
    return losses;
  }

  /** Rows that have a record, including all such rows of the session. It visits the smaller of the two collections. */
  #recordedRows(session: SessionId): ReadonlySet<NodeRef> {
    const tree = this.#tree;
    const rows = new Set<NodeRef>();
    if (this.#records.size < tree.ephemeralCountOf(session)) {
      for (const { path } of this.#records.values()) rows.add(tree.lookup(path));
    } else {
      for (const path of tree.ephemeralPathsOf(session))
        if (this.#records.has(textKeyOf(path))) rows.add(tree.lookup(path));
    }
    return rows;
  }

  /** The znodes below `top` that will exist but are not in the tree yet, by the path of their parent. */
  additionsBelow(top: string): ReadonlyMap<TextKey, readonly ChangeRecord[]> {
    const prefix = `${top}/`;
    const byParent = new Map<TextKey, ChangeRecord[]>();
    for (const record of this.#records.values()) {
      if (!record.exists || !record.path.startsWith(prefix) || this.#tree.lookup(record.path) >= 0) continue;
      const key = textKeyOf(parentOf(record.path)!);
      const siblings = byParent.get(key);
      if (siblings === undefined) byParent.set(key, [record]);
      else siblings.push(record);
    }
    return byParent;
  }

  #digestOf(record: ChangeRecord): number {
    let data = record.data;
    if (data === undefined) data = this.#tree.data(this.#tree.lookup(record.path));
    return nodeDigest(record.path, data, record);
  }

  #fromTree(path: string, node: NodeRef): ChangeRecord {
    const tree = this.#tree;
    const record = new ChangeRecord(path);
    record.czxid = tree.czxid(node);
    record.mzxid = tree.mzxid(node);
    record.pzxid = tree.pzxid(node);
    record.ctime = tree.ctime(node);
    record.mtime = tree.mtime(node);
    record.version = tree.version(node);
    record.cversion = record.sequence = tree.cversion(node);
    record.aversion = tree.aversion(node);
    record.ephemeralOwner = tree.ephemeralOwner(node);
    record.isEphemeral = tree.ownerKind(node) === "session";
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
