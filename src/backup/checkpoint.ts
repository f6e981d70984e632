import type { Database } from "../core/tree/database.ts";
import type { Int64 } from "../protocol/int64.ts";
import { type Zxid, zxidText } from "../protocol/zxid.ts";

/** Listing more top-level znodes than this would delay the clients of a server. */
const TOP_ZNODES_MAX = 10_000;

/** The most elections that a lost ensemble is assumed to have held after its last backup. */
export const UNSEEN_EPOCHS = 1000;

/** A zxid, and a time at which it was the last one. */
export interface Position {
  readonly zxid: Zxid;
  readonly timeMs: number;
}

/** When a znode was created. */
export interface Creation {
  readonly czxid: number;
  readonly ctime: number;
}

/** What the source of a backup reports about its data. Restored data is compared with it. */
export interface Checkpoint extends Position {
  readonly znodes: number;
  readonly sessions: number;
  /** The digest of the tree in hex, or null if the source computes none. */
  readonly digest: string | null;
  /** ZooKeeper has no id for an ensemble. The creation of its oldest znode is the nearest thing to one. */
  readonly oldest: Creation | null;
  /** The approximate size of a snapshot. */
  readonly snapshotBytes: number;
  /** A running source's members as `host:quorumPort`, or `host:dataDir` for a standalone server. */
  readonly servers?: readonly string[];
  /** A running source chooses a new random id whenever it loads or replaces its tree, as in a start or a restore. */
  readonly treeId?: string;
  /** Changes with each restore into a running server. Only that process has it, or a standalone server's directory. */
  readonly restoreId?: string;
  /** Why the data may lack acknowledged writes, in whole sentences. A backup of such data is partial. */
  readonly damage?: string;
}

/** The figures by which restored data is compared with a checkpoint. */
export interface Totals extends Pick<Checkpoint, "zxid" | "znodes" | "sessions" | "digest"> {
  /** Whether a txn has created a znode whose parent does not exist. */
  readonly hasOrphan?: boolean;
}

/** Describes a database as it is at `timeMs`. */
export function checkpointOf(database: Database, timeMs: number): Checkpoint {
  const { tree } = database;
  const isListable = tree.numChildren(tree.lookup("/")) <= TOP_ZNODES_MAX;
  const creations = isListable ? topCreations(database) : [];
  return {
    zxid: database.lastProcessedZxid,
    timeMs,
    znodes: tree.nodeCount,
    sessions: database.sessions.size,
    digest: tree.digests.isEnabled ? digestText(tree.treeDigest()) : null,
    oldest: creations.sort((a, b) => a.czxid - b.czxid)[0] ?? null,
    snapshotBytes: database.snapshotBytes,
  };
}

/** The digest of a tree, as a checkpoint has it. */
export function digestText(digest: Int64): string {
  return BigInt.asUintN(64, digest.toBigInt()).toString(16);
}

/** The creations of the top-level znodes that clients have made. */
function topCreations({ tree }: Database): Creation[] {
  const root = tree.lookup("/");
  return tree
    .childNames(root)
    .map((name) => tree.child(root, name))
    .map((row) => ({ czxid: tree.czxid(row), ctime: tree.ctime(row) }))
    .filter(({ czxid }) => czxid > 0);
}

/** Describes how restored data differs from a checkpoint, or returns undefined if it does not. */
export function mismatchOf(
  { zxid, znodes, sessions, digest, hasOrphan }: Totals,
  expected: Checkpoint,
): string | undefined {
  if (zxid !== expected.zxid) return `zxid ${zxidText(zxid)} instead of ${zxidText(expected.zxid)}`;
  if (hasOrphan) return "a znode without its parent";
  if (znodes !== expected.znodes) return `${znodes} znodes instead of ${expected.znodes}`;
  if (sessions !== expected.sessions) return `${sessions} sessions instead of ${expected.sessions}`;
  if (expected.digest === null || digest === expected.digest) return undefined;
  return `the digest ${digest} instead of ${expected.digest}`;
}

/** Formats a position for messages. */
export function positionText({ zxid, timeMs }: Position): string {
  return `${zxidText(zxid)} (${new Date(timeMs).toISOString()})`;
}
