import { Buffer } from "node:buffer";
import { OPEN_ACL_ID } from "./acl-cache.ts";
import { crc32OfText, crc32OfView } from "./crc32.ts";
import { crc32OfNodeEnd, NODE_END_BYTES, readNodeEnd } from "./node-end.ts";
import { IntField, RowStat } from "./node-rows.ts";
import { ZOOKEEPER_PATH } from "./path.ts";
import type { TreeChanges, TreeComponents } from "./tree-changes.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

const SLASH = 0x2f;
/** Longer paths and data are left to the decoder, which knows the limits. */
const FIELD_BYTES_MAX = 1024 * 1024;
const BATCH_ZNODES_MAX = 64;
const NO_BYTES = Buffer.alloc(0);

/**
 * Loads a run of siblings straight from the bytes of a snapshot, without a string, a buffer and a stat object for each.
 * Decision 6 has the gain.
 *
 * It reports no errors. It stops before any znode that is not ordinary, and `TreeLoader.node` then deals with that one:
 * another parent, a path that is not ASCII or was seen before, an unknown ACL, a special owner, or an invalid field.
 */
export class SiblingLoader {
  readonly #parts: TreeComponents;
  readonly #changes: TreeChanges;
  readonly #stat = new RowStat();
  readonly #hashes = new Int32Array(BATCH_ZNODES_MAX);
  #bytes: Buffer = NO_BYTES;
  #view: DataView = new DataView(NO_BYTES.buffer);
  #knownAclId = OPEN_ACL_ID;

  constructor(parts: TreeComponents, changes: TreeChanges) {
    this.#parts = parts;
    this.#changes = changes;
  }

  /** Loads the children of `parent` that follow each other at `start`, and returns the offset after them. */
  load(bytes: Buffer, start: number, parent: NodeRef, parentPath: string): number {
    // The znodes below /zookeeper have no digest.
    if (parentPath.startsWith(ZOOKEEPER_PATH)) return start;
    this.#open(bytes);
    let at = start;
    // Batches start small and double, so that little is wasted if most znodes are not ordinary.
    let count = this.#lookAhead(at, 1, parent, parentPath);
    const parentCrc = count === 0 ? 0 : crc32OfText(-1, parentPath, 0, parentPath.length);
    for (
      ;
      count > 0;
      count = this.#lookAhead(at, Math.min(2 * count, BATCH_ZNODES_MAX), parent, parentPath)
    ) {
      for (let i = 0; i < count; i++) {
        const end = this.#endOf(at);
        const row = this.#add(at, end, parent, parentPath.length, this.#hashes[i]!);
        if (row === NO_NODE) return at;
        if (this.#parts.digests.isEnabled) this.#digest(row, at, end, parentPath.length, parentCrc);
        at = end;
      }
    }
    return at;
  }

  /** Drops the reference to the last input. */
  release(): void {
    this.#open(NO_BYTES);
  }

  #open(bytes: Buffer): void {
    if (bytes !== this.#bytes) this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#bytes = bytes;
    this.#knownAclId = OPEN_ACL_ID;
  }

  /** Hashes the names of up to `countMax` children at `start`, prefetches their index slots, and returns the count. */
  #lookAhead(start: number, countMax: number, parent: NodeRef, parentPath: string): number {
    const { index } = this.#parts.store;
    let count = 0;
    for (let at = start; count < countMax; count++) {
      const end = this.#endOf(at);
      if (end < 0 || !this.#isChild(at, parentPath)) break;
      const pathEnd = at + 4 + this.#view.getInt32(at);
      this.#hashes[count] = index.hashOfAscii(parent, this.#view, at + 4 + parentPath.length + 1, pathEnd);
      at = end;
    }
    index.prefetch(this.#hashes, count);
    return count;
  }

  /** Returns where the znode at `at` ends, or -1 if it is incomplete or has an unusual length. */
  #endOf(at: number): number {
    const { length } = this.#bytes;
    if (at + 4 > length) return -1;
    const pathBytes = this.#view.getInt32(at);
    if (pathBytes < 0 || pathBytes > FIELD_BYTES_MAX || at + 8 + pathBytes > length) return -1;
    const dataLength = this.#view.getInt32(at + 4 + pathBytes);
    const end = at + 8 + pathBytes + Math.max(0, dataLength) + NODE_END_BYTES;
    return dataLength < -1 || dataLength > FIELD_BYTES_MAX || end > length ? -1 : end;
  }

  /** Whether the path of the znode at `at` is ASCII, and consists of `parentPath`, a slash and a name. */
  #isChild(at: number, parentPath: string): boolean {
    const bytes = this.#bytes;
    const slash = at + 4 + parentPath.length;
    const pathEnd = at + 4 + this.#view.getInt32(at);
    if (slash + 1 >= pathEnd || bytes[slash] !== SLASH) return false;
    for (let i = 0; i < parentPath.length; i++) {
      const byte = bytes[at + 4 + i]!;
      if (byte !== parentPath.charCodeAt(i) || byte >= 0x80) return false;
    }
    for (let i = slash + 1; i < pathEnd; i++) if (bytes[i] === SLASH || bytes[i]! >= 0x80) return false;
    return true;
  }

  /** Adds the znode at `at … end` and returns its row. If it is not ordinary, this returns NO_NODE and adds nothing. */
  #add(at: number, end: number, parent: NodeRef, parentBytes: number, hash: number): NodeRef {
    const { store, acls, owners } = this.#parts;
    const view = this.#view;
    const stat = this.#stat;
    const aclId = readNodeEnd(view, end - NODE_END_BYTES, stat);
    if (!isOrdinary(stat) || (aclId !== this.#knownAclId && !acls.knows(aclId))) return NO_NODE;
    this.#knownAclId = aclId;
    const pathBytes = view.getInt32(at);
    const pathEnd = at + 4 + pathBytes;
    const row = store.tryAddChild(parent, view, at + 4 + parentBytes + 1, pathEnd, hash);
    if (row === NO_NODE) return NO_NODE;
    store.rows.setInt(row, IntField.aclSlot, acls.acquireById(aclId));
    store.setStat(row, stat);
    store.loadData(row, view, pathEnd + 4, view.getInt32(pathEnd));
    owners.add(row, stat.ownerHi, stat.ownerLo, pathBytes);
    this.#changes.addPathChars(pathBytes);
    return row;
  }

  #digest(row: NodeRef, at: number, end: number, parentBytes: number, parentCrc: number): void {
    const pathEnd = at + 4 + this.#view.getInt32(at);
    const pathCrc = crc32OfView(parentCrc, this.#view, at + 4 + parentBytes, pathEnd);
    const dataCrc = crc32OfView(pathCrc, this.#view, pathEnd + 4, end - NODE_END_BYTES);
    const digest = ~crc32OfNodeEnd(dataCrc, this.#view, end - NODE_END_BYTES);
    this.#parts.store.rows.setFixed(row, IntField.digest, digest);
    this.#parts.digests.sum.add(digest >>> 0);
  }
}

/** Whether the zxids and times are exact as numbers, and the owner is neither a container nor a TTL. */
function isOrdinary({ czxid, mzxid, pzxid, ctime, mtime, ownerHi }: RowStat): boolean {
  const { abs, max } = Math;
  return (
    ownerHi >= 0 && max(abs(czxid), abs(mzxid), abs(pzxid), abs(ctime), abs(mtime)) <= Number.MAX_SAFE_INTEGER
  );
}
