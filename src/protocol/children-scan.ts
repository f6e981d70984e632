// A bulk read that returns a page of children with their sizes or Stats, and without their data. It is a getData of a
// path that no znode can have, so other servers reply with NONODE. That path lies below the parent, so that the rules
// and limits of the parent's subtree apply to it. The data of the reply is a {@link ScanPage} in JSON.

// The symbols are registered, because a recipe may get its client from another copy of this package.
/** The keys of the client's internal methods for walks, `du`, `find` and guarded deletions. */
export const LIST_MANY: unique symbol = Symbol.for("menagerie.listMany");
export const SCAN_CHILDREN: unique symbol = Symbol.for("menagerie.scanChildren");
export const DELETE_UNCHANGED: unique symbol = Symbol.for("menagerie.deleteUnchanged");
export const DELETE_ALL_IF_SAME: unique symbol = Symbol.for("menagerie.deleteAllIfSame");
export const MULTI_IF_UNCHANGED: unique symbol = Symbol.for("menagerie.multiIfUnchanged");
/** The keys of the client's internal methods for the updates of recipes. */
export const PREFETCH_OFFER: unique symbol = Symbol.for("menagerie.prefetchOffer");
export const SET_IF_UNCHANGED: unique symbol = Symbol.for("menagerie.setIfUnchanged");

/** A server adds up a child's subtree if it has at most this many znodes. Otherwise the client descends into it. */
export const SUMMED_ZNODES_MAX = 256;
/** How many unreadable paths a page or a result names. */
export const DENIED_PATHS_MAX = 20;
/** About the memory of a znode besides its data. */
const ZNODE_BYTES = 100;
const MARK = "/./scan/";

export const ZNODE_KINDS = ["persistent", "ephemeral", "container", "ttl"] as const;
export type ZnodeKind = (typeof ZNODE_KINDS)[number];

export interface Size {
  znodes: number;
  /** Of the data alone. */
  bytes: number;
}

/**
 * A page starts at a czxid, and among the children of that txn at a hash of their names. Unlike an offset, the hash
 * is not shifted by deletes, and is the same on every server.
 */
export type ScanPosition = readonly [czxid: number, nameHash: number];

export interface ScanRequest {
  readonly path: string;
  /** How many of the largest summed children a page names. With 0 it has every child with its Stat, and sums none. */
  readonly top: number;
  readonly from: ScanPosition;
}

export interface ScannedStat {
  /** Only a scan distinguishes containers and TTL znodes from persistent ones. */
  readonly kind: ZnodeKind;
  /** The session of an ephemeral, in hexadecimal. */
  readonly owner?: string | undefined;
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
}

/** The fields that change with a znode's data, ACL and children, or when it is created again. */
export const GUARDED_FIELDS = ["czxid", "version", "cversion", "aversion"] as const;
export type GuardedZnode = Pick<ScannedStat, (typeof GUARDED_FIELDS)[number]> & {
  readonly path: string;
  readonly kind?: ZnodeKind;
};

/** Like {@link GuardedZnode}, for a znode whose children may come and go. */
export type ZnodeIdentity = Omit<GuardedZnode, "cversion" | "kind">;

export interface ScannedChild extends Size {
  readonly name: string;
  readonly children: number;
  /** True if it has descendants that the size does not include. */
  readonly isPartial: boolean;
  readonly stat?: ScannedStat;
}

/** The znodes that ACLs or rules hide, and the first of their paths. Their descendants are not known. */
export interface Denied {
  count: number;
  readonly paths: string[];
}

export interface ScanPage {
  readonly entries: ScannedChild[];
  /** The summed children that are not among the entries. */
  readonly rest: Size;
  readonly denied: Denied;
  next?: ScanPosition;
}

export function emptyPage(): ScanPage {
  return { entries: [], rest: { znodes: 0, bytes: 0 }, denied: { count: 0, paths: [] } };
}

/** Estimates memory, so that a million empty znodes rank above a few large values. */
export function weightOf({ znodes, bytes }: Size): number {
  return bytes + ZNODE_BYTES * znodes;
}

export function addSize(sum: Size, { znodes, bytes }: Size): void {
  sum.znodes += znodes;
  sum.bytes += bytes;
}

/** Inserts into a list that is sorted largest first. Returns the item that no longer fits, if there is one. */
export function keepLargest<T extends Size>(largest: T[], item: T, count: number): T | undefined {
  largest.splice(largest.findLastIndex((each) => weightOf(each) >= weightOf(item)) + 1, 0, item);
  return largest.length > count ? largest.pop() : undefined;
}

export function scannedStat(
  stat: Omit<ScannedStat, "kind"> & { readonly ephemeralOwner: { isZero(): boolean } },
  storedKind?: string,
): ScannedStat {
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner } = stat;
  const owner = ephemeralOwner.isZero() ? undefined : String(ephemeralOwner);
  const kind =
    storedKind === "container" || storedKind === "ttl" ? storedKind : owner ? "ephemeral" : "persistent";
  return { kind, owner, czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion };
}

export function scanPath({ path, top, from }: ScanRequest): string {
  return `${path === "/" ? "" : path}${MARK}${top},${from.join(",")}`;
}

/** Returns undefined for any other path. */
export function parseScanPath(text: string): ScanRequest | undefined {
  const at = text.indexOf(MARK);
  const fields = at < 0 ? null : /^(\d{1,4}),(\d{1,16}),(\d{1,10})$/.exec(text.slice(at + MARK.length));
  if (fields === null) return undefined;
  const [, top, czxid, nameHash] = fields;
  return { path: text.slice(0, at) || "/", top: Number(top), from: [Number(czxid), Number(nameHash)] };
}
