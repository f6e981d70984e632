import type { Int64 } from "../../protocol/int64.ts";
import { Crc32Shift } from "./crc32.ts";
import { DigestSum } from "./digest.ts";
import { IntField } from "./node-rows.ts";
import { ZOOKEEPER_PATH } from "./path.ts";
import type { PathCharset } from "./path-charsets.ts";
import { PathPrefixes } from "./path-prefixes.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

const DIGESTED_STAT_BYTES = 60;
const NO_PREFIX = -1;

/**
 * Finds the charset of a tree digest with one walk, and without reading any data. After the prefix that ends with a
 * path's last non-ASCII character, a digest covers the same bytes in every charset. A CRC is linear, so the stored
 * digest, the prefix and the number of those bytes determine the digest in another charset.
 */
export class CharsetSearch {
  readonly #store: ZnodeStore;
  readonly #prefixes: PathPrefixes;
  readonly #shifts: Crc32Shift[] = [];
  /** The row, UTF-8 digest, prefix index and shift index of each znode with a non-ASCII path. */
  readonly #entries: Int32Array;
  readonly #asciiSum = new DigestSum();
  #byRow: Uint32Array;
  #lastParent: NodeRef = NO_NODE;

  constructor(store: ZnodeStore) {
    this.#store = store;
    this.#byRow = new Uint32Array(store.rows.count);
    this.#prefixes = new PathPrefixes(store.rows.count);
    this.#entries = this.#walk();
  }

  /** The charset in which the tree has the digest `expected`, and the digest of each row in it. */
  find(expected: Int64): { charset: PathCharset; byRow: Uint32Array } | undefined {
    for (const charset of this.#prefixes.characters.charsets())
      if (this.#digestIn(charset).equals(expected)) return { charset, byRow: this.#byRow };
    return undefined;
  }

  /** The tree's digest for each encoding of its paths, other than UTF-8. */
  digests(): Int64[] {
    return Array.from(this.#prefixes.characters.charsets(), (charset) => this.#digestIn(charset).toInt64());
  }

  #walk(): Int32Array {
    const store = this.#store;
    const entries = new Int32Array(4 * store.rows.count);
    const shiftByLength = new Map<number, number>();
    const system = store.lookup(ZOOKEEPER_PATH);
    const ancestors = [{ row: store.root, prefix: NO_PREFIX, suffixBytes: 0 }];
    let end = 0;
    for (let row = store.root; row !== NO_NODE;) {
      while (ancestors.length > 1 && ancestors.at(-1)!.row !== store.parent(row)) ancestors.pop();
      const parent = ancestors.at(-1)!;
      const prefixBytes = this.#prefixBytes(row);
      const prefix = prefixBytes === 0 ? parent.prefix : this.#addPrefix(row, prefixBytes);
      const suffixBytes = store.nameLength(row) + (prefixBytes === 0 ? parent.suffixBytes + 1 : -prefixBytes);
      if (store.firstChild(row) !== NO_NODE) ancestors.push({ row, prefix, suffixBytes });
      const digest = store.rows.int(row, IntField.digest);
      this.#byRow = withRoomFor(row, this.#byRow);
      this.#byRow[row] = digest;
      if (prefix === NO_PREFIX) this.#asciiSum.add(digest >>> 0);
      else {
        const length = suffixBytes + store.dataLength(row) + DIGESTED_STAT_BYTES;
        if (!shiftByLength.has(length))
          shiftByLength.set(length, this.#shifts.push(new Crc32Shift(length)) - 1);
        entries[end++] = row;
        entries[end++] = digest;
        entries[end++] = prefix;
        entries[end++] = shiftByLength.get(length)!;
      }
      // The znodes below /zookeeper have the digest 0.
      row = row === system ? store.nextAfterSubtree(row, store.root) : store.nextInWalk(row, store.root);
    }
    return entries.subarray(0, end);
  }

  /** The length of a name up to its last non-ASCII byte. */
  #prefixBytes(row: NodeRef): number {
    const { arena, rows } = this.#store;
    let length = this.#store.nameLength(row);
    if (length === 0) return 0;
    const ref = rows.fixed(row, IntField.nameRef);
    const bytes = arena.bytesOf(ref);
    const start = arena.offsetOf(ref);
    while (length > 0 && bytes[start + length - 1]! < 0x80) length--;
    return length;
  }

  /** Returns its index. */
  #addPrefix(row: NodeRef, length: number): number {
    const store = this.#store;
    const parent = store.parent(row);
    if (parent !== this.#lastParent)
      this.#prefixes.setParent(parent === store.root ? "/" : `${store.path(parent)}/`);
    this.#lastParent = parent;
    const ref = store.rows.fixed(row, IntField.nameRef);
    const start = store.arena.offsetOf(ref);
    return this.#prefixes.add(store.arena.bytesOf(ref), start, start + length);
  }

  /** Also leaves the digest of each row in `#byRow`. */
  #digestIn(charset: PathCharset): DigestSum {
    const differences = this.#prefixes.differences(charset);
    const entries = this.#entries;
    const sum = new DigestSum();
    sum.set(this.#asciiSum.toInt64());
    for (let at = 0; at < entries.length; at += 4) {
      const difference = differences[entries[at + 2]!]!;
      const digest = (entries[at + 1]! ^ this.#shifts[entries[at + 3]!]!.apply(difference)) >>> 0;
      this.#byRow[entries[at]!] = digest;
      sum.add(digest);
    }
    return sum;
  }
}

/** The digests by row, in a larger copy if they end before `row`. */
export function withRoomFor(row: NodeRef, digests: Uint32Array): Uint32Array {
  if (row < digests.length) return digests;
  const grown = new Uint32Array(row + (row >> 1) + 1);
  grown.set(digests);
  return grown;
}
