import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { AclCache } from "./acl-cache.ts";
import { bytesAt, copyBytes } from "./copy-bytes.ts";
import { NODE_END_BYTES, writeNodeEnd } from "./node-end.ts";
import { IntField, RowStat } from "./node-rows.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

const SLASH = 0x2f;
const BYTES_INITIAL = 1024;

/**
 * Encodes a batch of znodes as a snapshot holds them. The tree must not change between {@link add} and {@link flush}.
 * It uses its own buffer, because writing each field to a JuteWriter takes more than twice as long.
 */
export class ZnodeEncoder {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #stat = new RowStat();
  #view = new DataView(new ArrayBuffer(BYTES_INITIAL));
  #capacity = BYTES_INITIAL;
  #length = 0;
  /** The parent of the last znode, and where its path is in the batch. Further children copy the path from there. */
  #parent: NodeRef = NO_NODE;
  #parentAt = 0;
  #parentBytes = 0;

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
  }

  /** The size of the batch in bytes. */
  get length(): number {
    return this.#length;
  }

  /** Appends a znode to the batch. */
  add(row: NodeRef): void {
    const { rows, arena } = this.#store;
    this.#addPath(row);
    const dataLength = rows.int(row, IntField.dataLength);
    const dataBytes = Math.max(0, dataLength);
    const at = this.#reserve(4 + dataBytes + NODE_END_BYTES);
    const view = this.#view;
    view.setInt32(at, dataLength);
    if (dataBytes > 0) arena.copyOut(rows.fixed(row, IntField.dataRef), dataBytes, view, at + 4);
    rows.readStat(row, this.#stat);
    writeNodeEnd(view, at + 4 + dataBytes, this.#acls.idOf(rows.int(row, IntField.aclSlot)), this.#stat);
  }

  /** Appends the batch to `out`, and starts a new one. */
  flush(out: JuteWriter): void {
    out.writeRaw(bytesAt(this.#view, 0, this.#length));
    this.#length = 0;
    this.#parent = NO_NODE;
  }

  #addPath(row: NodeRef): void {
    const parent = this.#store.parent(row);
    if (parent !== this.#parent || parent === NO_NODE) {
      this.#addWholePath(row);
      return;
    }
    const nameBytes = this.#store.nameLength(row);
    const length = this.#parentBytes + 1 + nameBytes;
    const at = this.#reserve(4 + length);
    this.#view.setInt32(at, length);
    copyBytes(this.#view, this.#parentAt, this.#view, at + 4, this.#parentBytes);
    this.#setSegment(row, nameBytes, at + 4 + this.#parentBytes);
  }

  /** Assembles the path backwards, by following the parent links. */
  #addWholePath(row: NodeRef): void {
    const store = this.#store;
    let length = 0;
    for (let up = row; up !== store.root; up = store.parent(up)) length += 1 + store.nameLength(up);
    const at = this.#reserve(4 + length);
    this.#view.setInt32(at, length);
    for (let up = row, to = this.#length; up !== store.root; up = store.parent(up)) {
      const nameBytes = store.nameLength(up);
      to -= 1 + nameBytes;
      this.#setSegment(up, nameBytes, to);
    }
    this.#parent = store.parent(row);
    this.#parentAt = at + 4;
    this.#parentBytes = length - 1 - store.nameLength(row);
  }

  /** Writes a slash and the znode's name. */
  #setSegment(row: NodeRef, nameBytes: number, at: number): void {
    const { rows, arena } = this.#store;
    this.#view.setUint8(at, SLASH);
    if (nameBytes > 0) arena.copyOut(rows.fixed(row, IntField.nameRef), nameBytes, this.#view, at + 1);
  }

  /** Makes room for `bytes` more, and returns their offset. It may replace the view. */
  #reserve(bytes: number): number {
    const at = this.#length;
    this.#length += bytes;
    if (this.#length > this.#capacity) this.#grow(at);
    return at;
  }

  #grow(bytesKept: number): void {
    this.#capacity = this.#length * 2;
    const grown = new DataView(new ArrayBuffer(this.#capacity));
    copyBytes(this.#view, 0, grown, 0, bytesKept);
    this.#view = grown;
  }
}
