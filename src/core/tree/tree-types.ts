import type { Int64 } from "../../protocol/int64.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/**
 * A reference to a znode: its row number, or {@link NO_NODE} if it does not exist. Rows are reused, so a reference is
 * valid only within the synchronous turn in which it was looked up.
 */
export type NodeRef = number;
export const NO_NODE: NodeRef = -1;

/** The kind of znode, as encoded in its stored ephemeralOwner (client-protocol 4.4). */
export type OwnerKind = "none" | "session" | "container" | "ttl";

export type { ZxidDigest } from "../../protocol/txn.ts";

/** The tree's digest after `zxid` differs from the one in the txn or snapshot (quorum-protocol 7). */
export interface DigestMismatch {
  readonly zxid: Zxid;
  readonly expected: Int64;
  readonly actual: Int64;
  readonly source: "txn" | "snapshot";
  /** Whether this is the tree's first mismatch. Later ones are usually a consequence of it. */
  readonly isFirst: boolean;
}

/** A condition that an operator should know about. The host logs one line for each. */
export type TreeReport =
  /** A quota is or would be exceeded; only a hard one rejects the request (client-protocol 9). */
  | {
      readonly kind: "quotaExceeded";
      readonly isHard: boolean;
      readonly prefix: string;
      readonly measure: "count" | "bytes";
      readonly value: number;
      readonly limit: number;
    }
  /** The limits znode at `path` is malformed, so no limit is enforced (client-protocol 15 #9). */
  | { readonly kind: "quotaLimitUnreadable"; readonly path: string }
  /** A quota was set on "/". It is accepted but has no effect (client-protocol 15 #2). */
  | { readonly kind: "quotaOnRootIgnored"; readonly path: string }
  /**
   * Some znodes look like TTL znodes, but extendedTypesEnabled is off, so they count as ephemerals of sessions that do
   * not exist. They are kept, whereas Apache deletes them (storage-formats 3.1, client-protocol 15 #13).
   */
  | { readonly kind: "ttlOwnersWithoutExtendedTypes"; readonly count: number; readonly example: string }
  /** The session owned ephemerals that its closeSession txn did not list. They were deleted too. */
  | {
      readonly kind: "ephemeralsMissingInTxn";
      readonly session: SessionId;
      readonly zxid: Zxid;
      readonly paths: readonly string[];
    }
  /** The snapshot's digest could not be verified, because the log has no txn with its zxid (storage-formats 3.4). */
  | { readonly kind: "snapshotDigestNotReached"; readonly snapshotDigestZxid: Zxid; readonly zxid: Zxid }
  /**
   * Some znodes refer to ACLs missing from the snapshot. Unless replay restores them, only the super user has access.
   */
  | { readonly kind: "aclsUnknown"; readonly count: number; readonly example: string };

export interface DataTreeOptions {
  /** `zookeeper.digest.enabled`: maintains and verifies the tree digest. */
  readonly hasDigest: boolean;
  /** `zookeeper.extendedTypesEnabled`: allows TTL znodes. Once used, it must stay enabled on all servers. */
  readonly hasExtendedTypes: boolean;
  /** `zookeeper.emulate353TTLNodes`: with extended types, reads any negative non-container owner as a 3.5.3 TTL. */
  readonly emulate353TTLNodes: boolean;
  /** A secret int32 that keeps clients from crafting colliding names. It does not affect the tree's contents. */
  readonly hashSeed?: number;
  readonly onDigestMismatch?: (mismatch: DigestMismatch) => void;
  readonly onReport?: (report: TreeReport) => void;
}

/**
 * Receives each change as it is applied, in the order of client-protocol 5.2. Paths are absolute, with "/" for the
 * root. The sink must not modify the tree.
 *
 * `aclId` identifies the ACL against which READ is checked before a watch event is delivered: the znode's own (its last
 * one, for `deleted`), or the parent's for `childrenChanged`. Resolve it with `DataTree.aclById` during the call,
 * because a deleted znode's ACL may be released afterwards.
 */
export interface ChangeSink {
  created(path: string, aclId: number): void;
  deleted(path: string, aclId: number): void;
  dataChanged(path: string, aclId: number): void;
  childrenChanged(parentPath: string, parentAclId: number): void;
  /** If it is defined, the sink need not be told of deletions that no watch sees. */
  readonly watched?: WatchedPaths;
}

/** What a {@link ChangeSink} is interested in. */
export interface WatchedPaths {
  readonly pathCount: number;
  paths(): Iterable<string>;
  /** Whether a watch on this znode or an ancestor sees the deletion of any child. */
  seesChildrenOf(path: string): boolean;
}

/** A sink that ignores all changes, for replay and other cases without watchers. */
export const NO_CHANGE_SINK: ChangeSink = {
  created() {},
  deleted() {},
  dataChanged() {},
  childrenChanged() {},
  watched: { pathCount: 0, paths: () => [], seesChildrenOf: () => false },
};

/**
 * What a txn body has on the server that prepared it. It is not logged, so followers and replay checksum the data
 * themselves.
 */
export interface Prepared {
  /** The `contentCrcOf` of the txn's path and data. */
  readonly contentCrc?: number | undefined;
}

/** The result of applying one txn, or one operation of a multi. */
export interface TxnResult {
  readonly type: number;
  /**
   * An ErrorCode. An error txn gives the code it carries, and a multi gives the first non-zero code of its operations.
   * Other txns give 0, or NONODE or NODEEXISTS if replay finds their effects already applied (storage-formats 3.6).
   */
  readonly err: number;
  /** The txn's path; null for session, error and multi txns. */
  readonly path: string | null;
  /** The znode's Stat after a successful create (of any kind), setData, reconfig or setACL. Otherwise null. */
  readonly stat: Stat | null;
  /** One result per part of a multi; null for everything else. */
  readonly parts: readonly TxnResult[] | null;
}
