import { Fifo } from "../../base/fifo.ts";
import type { ACL, Stat } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import { type AclChange, type AncestorAcl, LastAcls } from "../access/historical-acls.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { NO_NODE } from "../tree/tree-types.ts";

/** A copy of a znode, which later txns do not affect. */
export interface ZnodeImage {
  readonly data: Uint8Array | null;
  readonly stat: Stat;
  readonly acl: readonly ACL[] | null;
}

/** The change of one znode. */
export interface RecordedChange {
  readonly kind: "created" | "dataChanged" | "aclChanged" | "deleted";
  readonly path: string;
  /** Undefined after a delete. */
  readonly after: ZnodeImage | undefined;
  /** The ACL that a delete or a setACL has ended. Undefined for other changes. */
  readonly formerAcl: readonly ACL[] | undefined;
  /** As they were at the time of the change. */
  readonly ancestorAcls: readonly AncestorAcl[];
}

/** A txn that has changed at least one znode. */
export interface RecordedTxn {
  readonly zxid: Zxid;
  readonly time: number;
  readonly session: SessionId;
  readonly changes: RecordedChange[];
}

/** Estimates for the objects around a znode's path and data, and around the id of an ACL entry. */
const ZNODE_BYTES = 512;
const ACL_ENTRY_BYTES = 64;

/** Copies a znode out of the tree. Returns undefined if it does not exist. */
export function imageOf(tree: DataTree, path: string): ZnodeImage | undefined {
  const node = tree.lookup(path);
  if (node === NO_NODE) return undefined;
  const data = tree.data(node);
  return { data: data && new Uint8Array(data), stat: tree.stat(node), acl: tree.acl(node) };
}

/** Estimates the memory that it takes to keep a znode. */
export function imageBytes(path: string, image: ZnodeImage | undefined): number {
  let bytes = ZNODE_BYTES + path.length + (image?.data?.length ?? 0);
  for (const { id } of image?.acl ?? []) bytes += ACL_ENTRY_BYTES + (id.id?.length ?? 0);
  return bytes;
}

/** Every txn that has changed a znode in a range of zxids, oldest first. */
export class ChangeSpan {
  readonly txns = new Fifo<RecordedTxn>();
  readonly lastAcls = new LastAcls();
  /** The last setACL that {@link trim} has dropped. */
  lastDroppedAcl: Zxid = ZXID_NONE;
  /** The range begins after this zxid. */
  after: Zxid;
  /** The last zxid of the range. */
  through: Zxid;
  /** An estimate of the memory in use. */
  bytes = 0;

  constructor(after: Zxid) {
    this.after = after;
    this.through = after;
  }

  /**
   * Appends a txn. The deletes at the end of a session are sorted by path. The log need not list them, and their order
   * would then differ between servers, so that a reader could not continue in the middle.
   */
  add(txn: RecordedTxn, endsSession: boolean): void {
    this.through = txn.zxid;
    if (txn.changes.length === 0) return;
    if (endsSession) txn.changes.sort((a, b) => (a.path < b.path ? -1 : 1));
    this.txns.push(txn);
    this.bytes += txnBytes(txn);
    const aclChange = aclChangeOf(txn);
    if (aclChange !== undefined) this.lastAcls.add(aclChange);
  }

  /** Drops the oldest txns until the others fit. The newest always stays. */
  trim(bytesMax: number): void {
    while (this.bytes > bytesMax && this.txns.length > 1) {
      const oldest = this.txns.shift()!;
      this.bytes -= txnBytes(oldest);
      this.after = oldest.zxid;
      const aclChange = aclChangeOf(oldest);
      if (aclChange === undefined) continue;
      this.lastAcls.forget(aclChange);
      this.lastDroppedAcl = oldest.zxid;
    }
  }

  /** The index of the first txn after `zxid`. */
  indexAfter(zxid: Zxid): number {
    let low = 0;
    let high = this.txns.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.txns.at(middle)!.zxid <= zxid) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The txn as a setACL, if it is one. A multi cannot contain a setACL. */
export function aclChangeOf({ zxid, changes: [change] }: RecordedTxn): AclChange | undefined {
  if (change?.kind !== "aclChanged" || change.after === undefined) return undefined;
  return { path: change.path, zxid, acl: change.after.acl, version: change.after.stat.aversion };
}

function txnBytes({ changes }: RecordedTxn): number {
  return changes.reduce(
    (sum, { path, after, ancestorAcls }) =>
      sum + imageBytes(path, after) + ancestorAcls.length * ACL_ENTRY_BYTES,
    0,
  );
}
