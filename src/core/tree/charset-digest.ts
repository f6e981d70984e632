import type { Int64 } from "../../protocol/int64.ts";
import { DigestSum } from "./digest.ts";
import { IntField } from "./node-rows.ts";
import { isAsciiPath, PathCharacters, type PathCharset } from "./path-charsets.ts";
import { rowDataCrc, rowDigest } from "./row-digest.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

/** The tree digest with the paths in another charset than UTF-8. It follows each change, so no txn needs a walk. */
export class CharsetDigest {
  readonly sum: DigestSum = new DigestSum();
  readonly #store: ZnodeStore;
  readonly #charset: PathCharset;
  #byRow: Uint32Array;

  /** Searches for a charset in which the tree has the digest `expected`. This walks the tree. */
  static find(store: ZnodeStore, expected: Int64): CharsetDigest | undefined {
    if (!store.hasWideNames) return undefined;
    const characters = new PathCharacters();
    const [asciiSum, otherRows] = [new DigestSum(), [] as NodeRef[]];
    let byRow: Uint32Array = new Uint32Array(store.rows.count);
    let [parent, isParentAscii] = [store.root, true];
    for (let row = store.root; row !== NO_NODE; row = store.nextInWalk(row, store.root)) {
      if (row !== store.root && store.parent(row) !== parent) {
        parent = store.parent(row);
        isParentAscii = isAsciiPath(store.path(parent));
      }
      byRow = withRoomFor(row, byRow);
      if (characters.add(store.name(row)) || !isParentAscii) otherRows.push(row);
      else byRow[row] = store.rows.int(row, IntField.digest);
      asciiSum.add(byRow[row]!);
    }
    for (const charset of characters.charsets()) {
      const digest = new CharsetDigest(store, charset, byRow.slice());
      digest.sum.set(asciiSum.toInt64());
      digest.#addAll(otherRows);
      if (digest.sum.equals(expected)) return digest;
    }
    return undefined;
  }

  private constructor(store: ZnodeStore, charset: PathCharset, byRow: Uint32Array) {
    this.#store = store;
    this.#charset = charset;
    this.#byRow = byRow;
  }

  /** Call it after the row of a new or changed znode has received its digest. */
  changed(row: NodeRef, path: string): void {
    const store = this.#store;
    const digest = isAsciiPath(path)
      ? store.rows.int(row, IntField.digest) >>> 0
      : rowDigest(store, row, path, path.length, rowDataCrc(store, row, this.#charset.crcOf(path)));
    this.#set(row, digest);
  }

  removed(row: NodeRef): void {
    this.#set(row, 0);
  }

  /** Like {@link changed} for each row. Siblings share the CRC of their parent's path, and no other path is built. */
  #addAll(rows: readonly NodeRef[]): void {
    const store = this.#store;
    let [parent, firstPath, prefixCrc] = [NO_NODE as NodeRef, "", 0];
    for (const row of rows) {
      if (store.parent(row) !== parent) {
        parent = store.parent(row);
        firstPath = store.path(row);
        prefixCrc = this.#charset.crcOf(firstPath.slice(0, firstPath.lastIndexOf("/") + 1));
      }
      const contentCrc = rowDataCrc(store, row, this.#charset.crcOf(store.name(row), prefixCrc));
      // With the CRC given, the path only tells whether the znode is below /zookeeper.
      this.#set(row, rowDigest(store, row, firstPath, firstPath.length, contentCrc));
    }
  }

  #set(row: NodeRef, digest: number): void {
    this.#byRow = withRoomFor(row, this.#byRow);
    this.sum.subtract(this.#byRow[row]!);
    this.#byRow[row] = digest;
    this.sum.add(digest);
  }
}

function withRoomFor(row: NodeRef, digests: Uint32Array): Uint32Array {
  if (row < digests.length) return digests;
  const grown = new Uint32Array(row + (row >> 1) + 1);
  grown.set(digests);
  return grown;
}
