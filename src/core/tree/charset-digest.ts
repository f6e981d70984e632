import type { Int64 } from "../../protocol/int64.ts";
import { CharsetSearch, withRoomFor } from "./charset-search.ts";
import { DigestSum } from "./digest.ts";
import { IntField } from "./node-rows.ts";
import { isAsciiPath, type PathCharset } from "./path-charsets.ts";
import { rowDataCrc, rowDigest } from "./row-digest.ts";
import type { NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

/** The tree digest with the paths in another charset than UTF-8. It follows each change, so no txn needs a walk. */
export class CharsetDigest {
  readonly sum: DigestSum = new DigestSum();
  readonly #store: ZnodeStore;
  readonly #charset: PathCharset;
  #byRow: Uint32Array;

  /** Searches for a charset in which the tree has the digest `expected`. This walks the tree. */
  static find(store: ZnodeStore, expected: Int64): CharsetDigest | undefined {
    const found = new CharsetSearch(store).find(expected);
    const digest = found && new CharsetDigest(store, found.charset, found.byRow);
    digest?.sum.set(expected);
    return digest;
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

  #set(row: NodeRef, digest: number): void {
    this.#byRow = withRoomFor(row, this.#byRow);
    this.sum.subtract(this.#byRow[row]!);
    this.#byRow[row] = digest;
    this.sum.add(digest);
  }
}
