import type { AncestorAcl } from "../core/access/historical-acls.ts";
import type { Int64 } from "../protocol/int64.ts";
import type { ACL, Stat } from "../protocol/records/data.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** A znode and its descendants down to `depth` levels: 0 is the znode alone, and Infinity the whole subtree. */
export interface Scope {
  readonly path: string;
  readonly depth: number;
}

/** A znode as it was at one point in time. */
export interface HistoricalZnode {
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
  readonly stat: Stat;
  readonly mode: "persistent" | "ephemeral" | "container" | "ttl";
  /** Present if the mode is `ttl`. */
  readonly ttlMs?: number;
}

/** What one operation of a txn did to one znode. */
export interface HistoricalChange {
  readonly zxid: Zxid;
  readonly timeMs: number;
  /** Zero if the server itself made the change. */
  readonly session: Int64;
  readonly path: string;
  readonly kind: "create" | "delete" | "setData" | "setACL";
  /** Present unless a client requested exactly this change. `expiry` is the removal of a container or a TTL znode. */
  readonly cause?: "sessionEnd" | "expiry" | "reconfig";
  /** Present with the cause `sessionEnd`. */
  readonly sessionEnd?: "expired" | "closed";
  readonly before: HistoricalZnode | undefined;
  readonly after: HistoricalZnode | undefined;
  /** Includes all of those within the queried scope. */
  readonly ancestorAcls: readonly AncestorAcl[];
}

/** Parts of a scope. Whatever lies outside them need not be read. */
export interface Selection {
  /** The ancestors of the {@link tops}, which matter only for their existence and their ACLs. */
  readonly ancestors: readonly string[];
  readonly tops: readonly string[];
  /** How many levels below each top belong to it. */
  readonly depth: number;
}

/** Whether `path` lies in the scope. */
export function isInScope({ path: top, depth }: Scope, path: string): boolean {
  if (path === top) return true;
  const start = top === "/" ? 0 : top.length;
  if (path[start] !== "/" || !path.startsWith(top)) return false;
  if (depth === Number.POSITIVE_INFINITY) return true;
  let levels = 0;
  for (let at = start; at >= 0 && levels <= depth; at = path.indexOf("/", at + 1)) levels++;
  return levels <= depth;
}
