import { ErrorCode } from "../../protocol/error-code.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { AclCache } from "./acl-cache.ts";
import type { DigestTracker } from "./digest-tracker.ts";
import { DoubleField, IntField } from "./node-rows.ts";
import { BULK_DELETION_MIN, observedRows } from "./observed-rows.ts";
import type { OwnerIndex } from "./owner-index.ts";
import { childOf, lastSlashOf, ROOT_PATH } from "./path.ts";
import type { QuotaRegistry } from "./quota.ts";
import { rowDigest } from "./row-digest.ts";
import { SubtreeCounter } from "./subtree-counter.ts";
import { type ChangeSink, NO_NODE, type NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

/** The components of a tree. */
export interface TreeComponents {
  readonly store: ZnodeStore;
  readonly acls: AclCache;
  readonly owners: OwnerIndex;
  readonly digests: DigestTracker;
  readonly quota: QuotaRegistry;
}

/** The row of the changed znode, or a negative ErrorCode if the change was not fully applied. */
export type ChangeResult = NodeRef | typeof ErrorCode.NONODE | typeof ErrorCode.NODEEXISTS;

/** The most retired znodes of earlier sessions that may still be waiting to be freed when another session ends. */
const RETIRED_MAX = 200_000;

/** A parent of the ephemerals of a session that ends. */
interface LosingParent {
  readonly row: NodeRef;
  readonly path: string;
  readonly prefix: string;
  /** Whether the deletion of each child must be reported. */
  isObserved: boolean;
  reported: number;
  /** The children that were deleted without a report, and the size of their data. */
  lost: number;
  lostBytes: number;
}

/**
 * The primitive tree mutations that txns are made of. Each keeps the digests, owner index, ACL references and quotas up
 * to date. Each is also correct on a tree that already contains effects of later txns, as happens during replay over a
 * fuzzy snapshot (storage-formats 3.6).
 */
export class TreeChanges {
  readonly ephemerals: SubtreeCounter = new SubtreeCounter(() => this.#ephemeralPaths());
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #owners: OwnerIndex;
  readonly #digests: DigestTracker;
  readonly #quota: QuotaRegistry;
  /** The total length of all paths in UTF-16 code units. It starts at 1 because Apache counts "/" as well as "". */
  #pathChars = 1;

  constructor(parts: TreeComponents) {
    this.#store = parts.store;
    this.#acls = parts.acls;
    this.#owners = parts.owners;
    this.#digests = parts.digests;
    this.#quota = parts.quota;
  }

  get pathChars(): number {
    return this.#pathChars;
  }

  *#ephemeralPaths(): Iterable<string> {
    for (const session of this.#owners.sessions())
      for (const row of this.#owners.ephemeralsOf(session)) yield this.#store.path(row);
  }

  /** Adjusts {@link pathChars} for the loader, which writes to the store directly. */
  addPathChars(chars: number): void {
    this.#pathChars += chars;
  }

  /** Creates a znode. `parentCversion` is the parent's new cversion, or -1 (in 3.2 logs) to increment it. */
  create(
    path: string,
    data: Uint8Array | null,
    acl: readonly ACL[] | null,
    ownerHi: number,
    ownerLo: number,
    parentCversion: number,
    zxid: number,
    time: number,
    sink: ChangeSink,
    contentCrc?: number,
  ): ChangeResult {
    const slash = lastSlashOf(path);
    const parent = slash < 0 ? NO_NODE : this.#store.lookupPrefix(path, slash);
    if (parent === NO_NODE) return ErrorCode.NONODE;
    const existing = path === ROOT_PATH ? parent : this.#store.child(parent, path, slash + 1, path.length);
    if (existing !== NO_NODE) {
      this.#replaceAcl(existing, acl);
      this.#raiseCversion(parent, path, slash, parentCversion, zxid);
      return ErrorCode.NODEEXISTS;
    }
    const { rows } = this.#store;
    const row = this.#store.addChild(parent, path, slash + 1, path.length);
    this.#raiseCversion(parent, path, slash, parentCversion, zxid);
    rows.setInt(row, IntField.aclSlot, this.#acls.acquire(acl));
    this.#store.setCzxid(row, zxid);
    rows.setDouble(row, DoubleField.mzxid, zxid);
    rows.setDouble(row, DoubleField.pzxid, zxid);
    rows.setDouble(row, DoubleField.ctime, time);
    rows.setDouble(row, DoubleField.mtime, time);
    rows.setInt(row, IntField.ownerHi, ownerHi);
    rows.setInt(row, IntField.ownerLo, ownerLo);
    this.#store.setData(row, data);
    this.#updateDigest(row, path, path.length, contentCrc);
    const { ephemeralCount } = this.#owners;
    this.#owners.add(row, ownerHi, ownerLo, path.length);
    this.ephemerals.changed(path, this.#owners.ephemeralCount - ephemeralCount);
    this.#pathChars += path.length;
    this.#quota.created(path, data === null ? 0 : data.length);
    sink.created(path, this.#aclIdOf(row));
    sink.childrenChanged(slash === 0 ? ROOT_PATH : path.slice(0, slash), this.#aclIdOf(parent));
    return row;
  }

  /** Deletes a znode. On success it returns the parent's row. */
  delete(path: string, zxid: number, sink: ChangeSink): ChangeResult {
    const slash = lastSlashOf(path);
    const parent = slash < 0 || path === ROOT_PATH ? NO_NODE : this.#store.lookupPrefix(path, slash);
    if (parent === NO_NODE) return ErrorCode.NONODE;
    // Update the parent even if the znode is missing, as it can be in a fuzzy snapshot (ZOOKEEPER-3125).
    this.#raisePzxid(parent, path, slash, zxid);
    const row = this.#store.child(parent, path, slash + 1, path.length);
    if (row === NO_NODE) return ErrorCode.NONODE;
    this.#deleteChild(parent, slash === 0 ? ROOT_PATH : path.slice(0, slash), row, path, slash + 1, sink);
    return parent;
  }

  /** Deletes all ephemerals of a session. No path is looked up, and only those that somebody observes are built. */
  deleteEphemerals(session: SessionId, zxid: number, sink: ChangeSink): void {
    const count = this.#owners.ephemeralCountOf(session);
    if (count === 0) return;
    const store = this.#store;
    // Nothing compacts a tree while it replays a log.
    store.freeRetired(store.retiredCount - RETIRED_MAX);
    const observed = observedRows(store, sink, [this.#quota.prefixes, this.ephemerals.tops], count);
    const parents = new Map<NodeRef, LosingParent>();
    let parent: LosingParent | undefined;
    let rows = [...this.#owners.ephemeralsOf(session)];
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at]!;
      const parentRow = store.parent(row);
      if (parent?.row !== parentRow) {
        parent = parents.get(parentRow) ?? this.#beginLoss(parentRow, zxid);
        parents.set(parentRow, parent);
      }
      const removed = parent.isObserved ? 0 : this.#removeUnobserved(parent, rows, at, observed!);
      if (removed > 0) {
        at += removed - 1;
        continue;
      }
      const hasChildren = store.firstChild(row) !== NO_NODE;
      this.#deleteChild(
        parentRow,
        parent.path,
        row,
        parent.prefix + store.name(row),
        parent.prefix.length,
        sink,
      );
      // In replay over a fuzzy snapshot, its descendants may have been among the rows.
      if (hasChildren) rows = rows.filter((each, index) => index <= at || store.rows.isInUse(each));
      // The first deletion consumes the one-shot watches on the children.
      if (observed !== undefined && parent.reported++ === 0)
        parent.isObserved = parent.path.startsWith("/zookeeper") || sink.watched!.seesChildrenOf(parent.path);
    }
    this.#pathChars -= this.#owners.pathCharsOf(session);
    this.#owners.removeSession(session);
    for (const { row, path, lost, lostBytes } of parents.values()) {
      if (lost === 0) continue;
      store.order.prune(row);
      store.descendants.changed(row, -lost);
      this.ephemerals.changed(path, -lost);
      this.#quota.childrenDeleted(path, lost, lostBytes);
    }
  }

  #beginLoss(row: NodeRef, zxid: number): LosingParent {
    const path = this.#store.path(row);
    const prefix = childOf(path, "");
    this.#raisePzxid(row, prefix, prefix.length - 1, zxid);
    return { row, path, prefix, isObserved: true, reported: 0, lost: 0, lostBytes: 0 };
  }

  /**
   * Removes some of `rows` from `start` on, and returns how many: none if the first one needs its path after all. It
   * leaves the owner index, the counters and the quotas to the caller.
   */
  #removeUnobserved(
    parent: LosingParent,
    rows: readonly NodeRef[],
    start: number,
    observed: ReadonlySet<NodeRef>,
  ): number {
    const { count, digest, dataBytes, aclSlot } = this.#store.retireLeaves(rows, start, observed);
    if (count === 0) return 0;
    if (this.#digests.isEnabled) this.#digests.sum.subtract(digest);
    const { inCharset } = this.#digests;
    if (inCharset !== undefined) for (let at = start; at < start + count; at++) inCharset.removed(rows[at]!);
    this.#acls.release(aclSlot, count);
    parent.lost += count;
    parent.lostBytes += dataBytes;
    return count;
  }

  /** Whether these are the paths of all ephemerals of a large session, in order. */
  areEphemeralsOf(session: SessionId, paths: readonly (string | null)[]): boolean {
    if (paths.length < BULK_DELETION_MIN || paths.length !== this.#owners.ephemeralCountOf(session))
      return false;
    let at = 0;
    for (const row of this.#owners.ephemeralsOf(session))
      if (this.#store.lookup(paths[at++] ?? "") !== row) return false;
    return true;
  }

  #deleteChild(
    parent: NodeRef,
    parentPath: string,
    row: NodeRef,
    path: string,
    nameAt: number,
    sink: ChangeSink,
  ): void {
    if (this.#store.firstChild(row) !== NO_NODE) this.#removeDescendants(row, path);
    const aclSlot = this.#store.rows.int(row, IntField.aclSlot);
    this.#remove(row, path, nameAt);
    sink.deleted(path, this.#acls.idOf(aclSlot));
    sink.childrenChanged(parentPath, this.#aclIdOf(parent));
    this.#acls.release(aclSlot);
  }

  /** Replaces a znode's data and sets its version to `version`. */
  setData(
    path: string,
    data: Uint8Array | null,
    version: number,
    zxid: number,
    time: number,
    sink: ChangeSink,
    contentCrc?: number,
  ): ChangeResult {
    const row = this.#store.lookup(path);
    if (row === NO_NODE) return ErrorCode.NONODE;
    const { rows } = this.#store;
    const bytesDelta = (data === null ? 0 : data.length) - this.#store.dataLength(row);
    this.#store.setData(row, data);
    rows.setInt(row, IntField.version, version);
    rows.setDouble(row, DoubleField.mzxid, zxid);
    rows.setDouble(row, DoubleField.mtime, time);
    this.#updateDigest(row, path, path.length, contentCrc);
    this.#quota.resized(path, bytesDelta);
    sink.dataChanged(path, this.#aclIdOf(row));
    return row;
  }

  /** Replaces a znode's ACL and sets its ACL version to `aversion`. No watch fires. */
  setAcl(path: string, acl: readonly ACL[] | null, aversion: number): ChangeResult {
    const row = this.#store.lookup(path);
    if (row === NO_NODE) return ErrorCode.NONODE;
    this.#replaceAcl(row, acl);
    this.#store.rows.setInt(row, IntField.aversion, aversion);
    this.#updateDigest(row, path, path.length);
    return row;
  }

  /** Recomputes the digest of the znode at `path[0 … pathEnd)` and updates the tree digest. */
  #updateDigest(row: NodeRef, path: string, pathEnd: number, contentCrc?: number): void {
    if (!this.#digests.isEnabled) return;
    const { rows } = this.#store;
    this.#digests.sum.subtract(rows.int(row, IntField.digest) >>> 0);
    const digest = rowDigest(this.#store, row, path, pathEnd, contentCrc);
    rows.setInt(row, IntField.digest, digest);
    this.#digests.sum.add(digest);
    this.#digests.inCharset?.changed(row, path.slice(0, pathEnd));
  }

  /**
   * Records a create in the parent at `path[0 … end)`. The cversion is never lowered, because a fuzzy snapshot may
   * already hold a later cversion and pzxid (ZOOKEEPER-3249).
   */
  #raiseCversion(parent: NodeRef, path: string, end: number, parentCversion: number, zxid: number): void {
    const { rows } = this.#store;
    const current = rows.int(parent, IntField.cversion);
    const cversion = parentCversion === -1 ? (current + 1) | 0 : parentCversion;
    if (cversion <= current) return;
    this.#store.setCversion(parent, cversion);
    rows.setDouble(parent, DoubleField.pzxid, zxid);
    this.#updateDigest(parent, path, end);
  }

  #raisePzxid(parent: NodeRef, path: string, end: number, zxid: number): void {
    const { rows } = this.#store;
    if (zxid <= rows.double(parent, DoubleField.pzxid)) return;
    rows.setDouble(parent, DoubleField.pzxid, zxid);
    this.#updateDigest(parent, path, end);
  }

  /** Releases the old ACL before acquiring the new one, so that ACL ids are assigned exactly as in Apache. */
  #replaceAcl(row: NodeRef, acl: readonly ACL[] | null): void {
    const { rows } = this.#store;
    this.#acls.release(rows.int(row, IntField.aclSlot));
    rows.setInt(row, IntField.aclSlot, this.#acls.acquire(acl));
  }

  /**
   * Removes the descendants of a znode that is being deleted, so that they are not orphaned. The znode had no children
   * when the txn was created, so any it has now come from a fuzzy snapshot that captured a later znode at the same
   * path. Replay will recreate them. This happens only during replay, so no watch events are sent.
   */
  #removeDescendants(top: NodeRef, topPath: string): void {
    const store = this.#store;
    for (let row = firstLeaf(store, top); row !== top; row = firstLeaf(store, top)) {
      const path = `${topPath}/${pathBelow(store, top, row)}`;
      const aclSlot = store.rows.int(row, IntField.aclSlot);
      this.#remove(row, path, path.lastIndexOf("/") + 1);
      this.#acls.release(aclSlot);
    }
  }

  #remove(row: NodeRef, path: string, nameAt: number): void {
    const { rows } = this.#store;
    const bytes = this.#store.dataLength(row);
    if (this.#digests.isEnabled) this.#digests.sum.subtract(rows.int(row, IntField.digest) >>> 0);
    this.#digests.inCharset?.removed(row);
    const { ephemeralCount } = this.#owners;
    this.#owners.remove(row, rows.int(row, IntField.ownerHi), rows.int(row, IntField.ownerLo), path.length);
    this.ephemerals.changed(path, this.#owners.ephemeralCount - ephemeralCount);
    this.#store.removeLeaf(row, path, nameAt, path.length);
    this.#pathChars -= path.length;
    this.#quota.deleted(path, bytes);
  }

  #aclIdOf(row: NodeRef): number {
    return this.#acls.idOf(this.#store.rows.int(row, IntField.aclSlot));
  }
}

/** The first leaf below `top`, or `top` itself when it has no children. */
function firstLeaf(store: ZnodeStore, top: NodeRef): NodeRef {
  let row = top;
  for (let child = store.firstChild(row); child !== NO_NODE; child = store.firstChild(row)) row = child;
  return row;
}

function pathBelow(store: ZnodeStore, top: NodeRef, row: NodeRef): string {
  let path = store.name(row);
  for (let at = store.parent(row); at !== top; at = store.parent(at)) path = `${store.name(at)}/${path}`;
  return path;
}
