import { ErrorCode } from "../../protocol/error-code.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { EXTENSION_BYTES, OWNED_ZNODE_BYTES, payloadBytes, ZNODE_BYTES } from "../tree/memory-costs.ts";
import { nameBytes } from "../tree/node-name.ts";
import { isBelowZookeeper, lastSlashOf } from "../tree/path.ts";
import type { MemoryGuard } from "./memory-guard.ts";
import { lowerClass, MANY_EPHEMERALS, SMALL_ZNODE_BYTES, type WriteClass } from "./reserve.ts";

/**
 * The error of a write that does not fit. QUOTAEXCEEDED would be more informative, but clients before 3.7 fail to
 * decode it. Every client knows this code and treats it as final, and the server returns it in no other case.
 */
export const TREE_FULL: ErrorCode = ErrorCode.APIERROR;

/** A multi that adds more than this counts as many ephemerals. */
const MULTI_BYTES_MAX = 4 * SMALL_ZNODE_BYTES;

/** The kind of a new znode. A `permanent` one is neither an ephemeral, nor a container, nor a TTL znode. */
export type ZnodeLifetime = "permanent" | "ephemeral" | "container" | "ttl";

/**
 * Adds up by how much the txn being prepared will grow the tree. Each `hasRoomFor` method charges one change, and
 * returns whether the txn still fits.
 */
export class TxnGrowth {
  readonly #guard: MemoryGuard;
  readonly #tree: DataTree;
  readonly #request: { readonly session: SessionId };
  #bytes = 0;
  /** Growth that the client did not request: the first change of a znode extends its row. */
  #extensionBytes = 0;
  #isInMulti = false;
  #writeClass: WriteClass = "coordination";
  #parents = 0;

  /** @param request the request that is being prepared */
  constructor(guard: MemoryGuard, tree: DataTree, request: { readonly session: SessionId }) {
    this.#request = request;
    this.#guard = guard;
    this.#tree = tree;
  }

  /** The net growth so far. */
  get bytes(): number {
    return this.#bytes + this.#extensionBytes;
  }

  /** Begins a txn, or forgets the changes of one that has failed. */
  reset(): void {
    this.#bytes = this.#extensionBytes = this.#parents = 0;
    this.#writeClass = "coordination";
    this.#isInMulti = false;
  }

  /** Postpones the decision until {@link hasRoomForMulti}, because a later operation may free what an earlier one takes. */
  beginMulti(): void {
    this.#isInMulti = true;
  }

  hasRoomForMulti(): boolean {
    this.#isInMulti = false;
    return this.#hasRoom();
  }

  hasRoomForCreate(path: string, dataLength: number, acl: readonly ACL[], lifetime: ZnodeLifetime): boolean {
    const bytes = znodeBytes(path, dataLength, lifetime !== "permanent") + this.#tree.addedAclBytes(acl);
    const isParent = dataLength === 0 && (lifetime === "permanent" || lifetime === "container");
    const writeClass = this.#classOf(path, bytes, lifetime === "ephemeral", isParent);
    if (writeClass === "parent") this.#parents++;
    this.#add(bytes, writeClass);
    return this.#hasRoom();
  }

  hasRoomForData(node: ChangeRecord, dataLength: number): boolean {
    if (dataLength !== node.dataLength) {
      const bytes = payloadBytes(dataLength);
      this.#add(bytes - payloadBytes(node.dataLength), this.#classOf(node.path, bytes, node.isEphemeral));
    }
    if (dataLength >= node.dataLength) this.#extend(node);
    return this.#hasRoom();
  }

  hasRoomForAcl(node: ChangeRecord, acl: readonly ACL[]): boolean {
    const bytes = this.#tree.addedAclBytes(acl);
    this.#add(bytes, this.#classOf(node.path, bytes, node.isEphemeral));
    this.#extend(node);
    return this.#hasRoom();
  }

  /** Credits a deleted znode. */
  frees(node: ChangeRecord): void {
    if (this.#isInMulti) this.#bytes -= znodeBytes(node.path, node.dataLength, !node.ephemeralOwner.isZero());
  }

  #extend(node: ChangeRecord): void {
    if ((node.version | node.aversion | node.cversion) === 0 && node.ephemeralOwner.isZero())
      this.#extensionBytes += EXTENSION_BYTES;
  }

  #add(bytes: number, writeClass: WriteClass): void {
    this.#bytes += bytes;
    if (bytes > 0) this.#writeClass = lowerClass(this.#writeClass, writeClass);
  }

  #classOf(path: string, bytes: number, isEphemeral: boolean, isParent = false): WriteClass {
    const isSmall = bytes <= SMALL_ZNODE_BYTES;
    // An operator must still be able to set a quota for the client that has filled the tree.
    if (isBelowZookeeper(path)) return isSmall ? "coordination" : "maintenance";
    if (isSmall && isEphemeral) return "coordination";
    return isSmall && isParent ? "parent" : "bulk";
  }

  #hasRoom(): boolean {
    const { bytes } = this;
    if (this.#isInMulti || bytes <= 0 || this.#guard.hasCredit(bytes)) return true;
    const { session } = this.#request;
    if (this.#bytes <= 0)
      return this.#guard.admits(bytes, { writeClass: "maintenance", session, parents: 0 });
    const hasMany = bytes > MULTI_BYTES_MAX || this.#tree.ephemeralCountOf(session) >= MANY_EPHEMERALS;
    const writeClass = hasMany ? lowerClass(this.#writeClass, "manyEphemerals") : this.#writeClass;
    return this.#guard.admits(bytes, { writeClass, session, parents: this.#parents });
  }
}

function znodeBytes(path: string, dataLength: number, isOwned: boolean): number {
  const nameLength = nameBytes(path, lastSlashOf(path) + 1, path.length);
  return (
    ZNODE_BYTES + payloadBytes(nameLength) + payloadBytes(dataLength) + (isOwned ? OWNED_ZNODE_BYTES : 0)
  );
}
