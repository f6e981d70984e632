import type { MemoryClaim } from "../../base/working-memory.ts";
import { ancestorAclsOf } from "../../core/access/historical-acls.ts";
import { OPEN_ACL_ID } from "../../core/tree/acl-cache.ts";
import { DataTree } from "../../core/tree/data-tree.ts";
import { ZERO_STAT } from "../../core/tree/system-znodes.ts";
import { NO_CHANGE_SINK, NO_NODE } from "../../core/tree/tree-types.ts";
import { HistoryError } from "../../protocol/history.ts";
import { Int64 } from "../../protocol/int64.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import type { ACL, StatPersisted } from "../../protocol/records/data.ts";
import type { TxnHeader } from "../../protocol/records/txn.ts";
import type { LoggedTxn, TxnBody } from "../../protocol/txn.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import {
  type HistoricalChange,
  type HistoricalZnode,
  isInScope,
  type Scope,
  type Selection,
} from "../history-types.ts";

const EFFECTS: Readonly<Record<number, Pick<HistoricalChange, "kind" | "cause">>> = {
  [OpCode.create]: { kind: "create" },
  [OpCode.create2]: { kind: "create" },
  [OpCode.createContainer]: { kind: "create" },
  [OpCode.createTTL]: { kind: "create" },
  [OpCode.delete]: { kind: "delete" },
  [OpCode.deleteContainer]: { kind: "delete", cause: "expiry" },
  [OpCode.closeSession]: { kind: "delete", cause: "sessionEnd" },
  [OpCode.setData]: { kind: "setData" },
  [OpCode.reconfig]: { kind: "setData", cause: "reconfig" },
  [OpCode.setACL]: { kind: "setACL" },
};

/** An estimate of the memory for a znode, without its path and its data. */
const ZNODE_BYTES = 100;
/** What a walk needs for each child of the znode that it is in. Short lists are not counted. */
const LISTED_CHILD_BYTES = 200;
const LISTED_CHILDREN_MIN = 10_000;

/** The znodes that a {@link PartialTree} keeps. */
export interface Held extends Scope {
  /** Selects among the znodes of the scope. It must accept the ancestors of each znode that it accepts. */
  readonly keeps?: (path: string) => boolean;
  /** Covers all znodes that {@link keeps} accepts. */
  readonly selection?: Selection;
  /** Selects the znodes whose data is kept. The others have null. */
  readonly keepsData?: (path: string) => boolean;
  /** Whether the digest of the held znodes is maintained. */
  readonly hasDigest?: boolean;
}

/** The part of the tree that a query covers. Txns are applied to it by the same code as on a server. */
export class PartialTree {
  /** The znodes that are kept. */
  readonly held: Held;
  /**
   * The last txn that could not be applied cleanly, such as the deletion of a missing znode. The tree was not exact
   * before it.
   */
  lastMisfit: Zxid = ZXID_NONE;
  readonly #tree: DataTree;
  readonly #bytesMax: number;
  readonly #claim: Pick<MemoryClaim, "grow"> | undefined;
  #claimedBytes = 0;
  #hasAncestors = false;

  /** @param bytesMax if the znodes need more memory, loading or applying throws a HistoryError */
  constructor(held: Held, bytesMax = Infinity, claim?: Pick<MemoryClaim, "grow">) {
    this.#claim = claim;
    this.held = held;
    this.#bytesMax = bytesMax;
    const { hasDigest = false } = held;
    // The writer's settings are unknown. Without extended types no owner is rejected, and `znode` recognizes a TTL
    // itself.
    this.#tree = new DataTree({ hasDigest, hasExtendedTypes: false, emulate353TTLNodes: false });
    this.#tree.loader.begin();
    this.#tree.loader.node("", null, OPEN_ACL_ID, ZERO_STAT);
    // The loader adds this znode to an old snapshot that lacks it, but only below an existing parent.
    if (held.path === CONFIG_PATH) this.#plantAncestors();
  }

  /** Loads a row of a snapshot's ACL map. */
  acl(aclId: number, acl: readonly ACL[]): void {
    this.#tree.loader.acl(aclId, acl);
  }

  /** Adds an ACL for the next call of {@link node}. */
  internAcl(acl: readonly ACL[]): number {
    return this.#tree.loader.internAcl(acl);
  }

  /** Loads a znode of a snapshot, if it is held. */
  node(path: string, data: Uint8Array | null, aclId: number, stat: StatPersisted): void {
    if (!this.holds(path || "/")) return;
    this.#plantAncestors();
    this.#tree.loader.node(path, this.held.keepsData?.(path || "/") === false ? null : data, aclId, stat);
    this.#checkSize();
  }

  /** Ends the loading of a snapshot. */
  loaded(): void {
    this.#tree.loader.finish();
  }

  /** Applies a txn, and returns what it changed in the scope `shown`. */
  apply({ header, body }: LoggedTxn, shown?: Scope): HistoricalChange[] {
    const changes: HistoricalChange[] = [];
    for (const part of this.#operationsOf(header, body)) {
      const effect = EFFECTS[body.type] ?? EFFECTS[part.type];
      const path = "path" in part ? part.path : null;
      if (effect === undefined || path === null || !this.holds(path)) continue;
      // The index cannot find all such txns for a selection, and the versions of only some would not fit.
      if (path === "/" && part.type === OpCode.setData && this.held.selection?.ancestors.includes("/"))
        continue;
      this.#plantAncestors();
      const isShown = shown !== undefined && isInScope(shown, path);
      const before = isShown ? this.znode(path) : undefined;
      const isNext = this.#hasNextVersion(path, part);
      const kept = "data" in part && this.held.keepsData?.(path) === false ? { ...part, data: null } : part;
      if (this.#tree.apply(header, kept, NO_CHANGE_SINK).err !== 0 || !isNext) this.lastMisfit = header.zxid;
      if (!isShown) continue;
      const { zxid, time: timeMs, clientId: session } = header;
      const ancestorAcls = ancestorAclsOf(this.#tree, path);
      // A server's own requests have the xid 0, here and in Apache. Clients count theirs from 1.
      const end =
        effect.cause === "sessionEnd" && ({ sessionEnd: header.cxid === 0 ? "expired" : "closed" } as const);
      changes.push({
        zxid,
        timeMs,
        session,
        path,
        ...effect,
        ...end,
        before,
        after: this.znode(path),
        ancestorAcls,
      });
    }
    this.#checkSize();
    return changes;
  }

  /** A copy of a znode, or undefined if it does not exist. */
  znode(path: string): HistoricalZnode | undefined {
    const tree = this.#tree;
    const row = tree.lookup(path);
    if (row === NO_NODE) return undefined;
    const view = tree.data(row);
    const znode = { data: view && new Uint8Array(view), acl: tree.acl(row), stat: tree.stat(row) };
    if (tree.isStrandedTtlOwner(tree.ephemeralOwner(row))) {
      return {
        ...znode,
        stat: { ...znode.stat, ephemeralOwner: Int64.ZERO },
        mode: "ttl",
        ttlMs: tree.ttlMs(row),
      };
    }
    const kind = tree.ownerKind(row);
    return { ...znode, mode: kind === "none" ? "persistent" : kind === "session" ? "ephemeral" : kind };
  }

  /** The names of a znode's children, unsorted. */
  childNames(path: string): readonly string[] {
    const row = this.#tree.lookup(path);
    if (row === NO_NODE) return [];
    const count = this.#tree.numChildren(row);
    if (count >= LISTED_CHILDREN_MIN) this.#claim?.grow(count * LISTED_CHILD_BYTES);
    return this.#tree.childNames(row);
  }

  /** A znode's ACL, or null if it does not exist. */
  aclOf(path: string): readonly ACL[] | null {
    const row = this.#tree.lookup(path);
    return row === NO_NODE ? null : this.#tree.acl(row);
  }

  /** Requires {@link Held.hasDigest}. */
  digestsInAllCharsets(): Int64[] {
    return this.#tree.digests.inAllCharsets();
  }

  holds(path: string): boolean {
    return isInScope(this.held, path) && this.held.keeps?.(path) !== false;
  }

  /**
   * The ancestors are placeholders that are never deleted, so that their own txns need not be read. Adding them is
   * quadratic in the depth, so it waits until the files show that the path exists.
   */
  #plantAncestors(): void {
    if (this.#hasAncestors) return;
    this.#hasAncestors = true;
    const { path } = this.held;
    for (let end = path.indexOf("/", 1); end >= 0; end = path.indexOf("/", end + 1))
      this.#tree.loader.node(path.slice(0, end), null, OPEN_ACL_ID, ZERO_STAT);
  }

  #checkSize(): void {
    const bytes = this.#tree.approximateDataBytes + this.#tree.nodeCount * ZNODE_BYTES;
    this.#claim?.grow(Math.max(0, bytes - this.#claimedBytes));
    this.#claimedBytes = Math.max(bytes, this.#claimedBytes);
    if (bytes <= this.#bytesMax) return;
    throw new HistoryError(
      "BADARGUMENTS",
      `The subtree needs more than ${this.#bytesMax} bytes of memory, which is a server's limit for this query. Query a smaller subtree, or read the files with --data-dir`,
    );
  }

  #operationsOf(header: TxnHeader, body: TxnBody): readonly TxnBody[] {
    if (body.type === OpCode.multi)
      return body.txns.some(({ type }) => type === OpCode.error) ? [] : body.txns;
    if (body.type !== OpCode.closeSession) return [body];
    const paths = new Set([...(body.paths2Delete ?? []), ...this.#tree.ephemeralsOf(header.clientId)]);
    return [...paths].map((path) => ({ type: OpCode.delete, path }));
  }

  #hasNextVersion(path: string, part: TxnBody): boolean {
    // A server resets the versions of the configuration without a txn.
    if ((part.type !== OpCode.setData && part.type !== OpCode.setACL) || path === CONFIG_PATH) return true;
    const row = this.#tree.lookup(path);
    if (row === NO_NODE) return false;
    const next =
      ((part.type === OpCode.setData ? this.#tree.version(row) : this.#tree.aversion(row)) + 1) | 0;
    // A version that wraps around may skip -1, which means "any version".
    return part.version === next || next === -1;
  }
}
