import { Buffer } from "node:buffer";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { EXTENSION_BYTES, OWNED_ZNODE_BYTES, payloadBytes, ZNODE_BYTES } from "../tree/memory-costs.ts";
import type { MemoryGuard } from "./memory-guard.ts";

/**
 * The error of a write that does not fit. QUOTAEXCEEDED would be more informative, but clients before 3.7 fail to
 * decode it. Every client knows this code and treats it as final, and the server returns it in no other case.
 */
export const TREE_FULL: ErrorCode = ErrorCode.APIERROR;

/**
 * Adds up by how much the txn being prepared will grow the tree. Each `affords` method charges one change, and returns
 * whether the txn still fits.
 */
export class TxnGrowth {
  readonly #guard: MemoryGuard;
  readonly #tree: DataTree;
  #bytes = 0;
  /** Growth that the client did not request: the first change of a znode extends its row. */
  #extensionBytes = 0;
  #isInMulti = false;

  constructor(guard: MemoryGuard, tree: DataTree) {
    this.#guard = guard;
    this.#tree = tree;
  }

  /** The net growth so far. */
  get bytes(): number {
    return this.#bytes + this.#extensionBytes;
  }

  /** Begins a txn, or forgets the changes of one that has failed. */
  reset(): void {
    this.#bytes = this.#extensionBytes = 0;
    this.#isInMulti = false;
  }

  /** Postpones the decision until {@link hasRoomForMulti}, because a later operation may free what an earlier one takes. */
  beginMulti(): void {
    this.#isInMulti = true;
  }

  hasRoomForMulti(): boolean {
    this.#isInMulti = false;
    return this.#hasRoomFor("");
  }

  hasRoomForCreate(path: string, dataLength: number, acl: readonly ACL[], isOwned: boolean): boolean {
    this.#bytes += znodeBytes(path, dataLength, isOwned) + this.#tree.addedAclBytes(acl);
    return this.#hasRoomFor(path);
  }

  hasRoomForData(node: ChangeRecord, dataLength: number): boolean {
    if (dataLength !== node.dataLength)
      this.#bytes += payloadBytes(dataLength) - payloadBytes(node.dataLength);
    if (dataLength >= node.dataLength) this.#extend(node);
    return this.#hasRoomFor(node.path);
  }

  hasRoomForAcl(node: ChangeRecord, acl: readonly ACL[]): boolean {
    this.#bytes += this.#tree.addedAclBytes(acl);
    this.#extend(node);
    return this.#hasRoomFor(node.path);
  }

  /** Credits a deleted znode. */
  frees(node: ChangeRecord): void {
    if (this.#isInMulti) this.#bytes -= znodeBytes(node.path, node.dataLength, !node.ephemeralOwner.isZero());
  }

  #extend(node: ChangeRecord): void {
    if ((node.version | node.aversion | node.cversion) === 0 && node.ephemeralOwner.isZero())
      this.#extensionBytes += EXTENSION_BYTES;
  }

  #hasRoomFor(path: string): boolean {
    const { bytes } = this;
    if (this.#isInMulti || bytes <= 0) return true;
    // An operator must still be able to set a quota for the client that has filled the tree.
    return this.#guard.admits(bytes, this.#bytes <= 0 || path.startsWith("/zookeeper/"));
  }
}

function znodeBytes(path: string, dataLength: number, isOwned: boolean): number {
  const nameBytes = Buffer.byteLength(path.slice(path.lastIndexOf("/") + 1));
  return ZNODE_BYTES + payloadBytes(nameBytes) + payloadBytes(dataLength) + (isOwned ? OWNED_ZNODE_BYTES : 0);
}
