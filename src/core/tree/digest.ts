import { Int64 } from "../../protocol/int64.ts";
import type { StatPersisted } from "../../protocol/records/data.ts";
import { crc32OfBytes, crc32OfHalves, crc32OfInt, crc32OfLong, crc32OfText } from "./crc32.ts";
import { isBelowZookeeper } from "./path.ts";
import type { PathCharset } from "./path-charsets.ts";

export { DIGEST_VERSION } from "../../protocol/txn.ts";

/**
 * Computes one znode's digest, an unsigned 32-bit integer (quorum-protocol 7). It is the CRC-32 of the path in UTF-8
 * ("" for the root), the data unless null, and 60 bytes of stat. The ACL is not included. Znodes below `/zookeeper/`
 * have the digest 0.
 *
 * @param charset replaces UTF-8
 */
export function nodeDigest(
  path: string,
  data: Uint8Array | null,
  stat: StatPersisted,
  charset?: PathCharset,
): number {
  if (isBelowZookeeper(path)) return 0;
  return digestOf(contentCrcOf(path, data, charset), stat, stat.ephemeralOwner.hi, stat.ephemeralOwner.lo);
}

/** The state of a digest's CRC after the path and the data. This is most of the work, and a write does it once. */
export function contentCrcOf(path: string, data: Uint8Array | null, charset?: PathCharset): number {
  const crc = path === "/" ? -1 : (charset?.crcOf(path) ?? crc32OfText(-1, path, 0, path.length));
  return data === null ? crc : crc32OfBytes(crc, data, 0, data.length);
}

/** The fields of a stat that a digest covers, besides the owner. */
type DigestedStat = Readonly<Record<Exclude<keyof StatPersisted, "ephemeralOwner">, number>>;

/** Completes a digest with the znode's stat. */
export function digestOf(contentCrc: number, stat: DigestedStat, ownerHi: number, ownerLo: number): number {
  let crc = crc32OfLong(contentCrc, stat.czxid);
  crc = crc32OfLong(crc, stat.mzxid);
  crc = crc32OfLong(crc, stat.pzxid);
  crc = crc32OfLong(crc, stat.ctime);
  crc = crc32OfLong(crc, stat.mtime);
  crc = crc32OfHalves(crc, stat.version, stat.cversion);
  crc = crc32OfHalves(crc, stat.aversion, ownerHi);
  return ~crc32OfInt(crc, ownerLo) >>> 0;
}

const TWO_32 = 0x1_0000_0000;

/** The tree digest: the sum of all node digests modulo 2^64, kept as two unsigned halves. */
export class DigestSum {
  #hi = 0;
  #lo = 0;

  /** Adds a node digest (0 … 2^32-1). */
  add(digest: number): void {
    this.#lo += digest;
    if (this.#lo >= TWO_32) {
      this.#lo -= TWO_32;
      this.#hi = (this.#hi + 1) >>> 0;
    }
  }

  /** Subtracts a node digest that was added earlier, or a sum of such digests that is below 2^53. */
  subtract(digest: number): void {
    this.#lo -= digest;
    if (this.#lo < 0) {
      const borrowed = Math.ceil(-this.#lo / TWO_32);
      this.#lo += borrowed * TWO_32;
      this.#hi = (this.#hi - borrowed) >>> 0;
    }
  }

  set(value: Int64): void {
    this.#hi = value.hi >>> 0;
    this.#lo = value.lo >>> 0;
  }

  equals(value: Int64): boolean {
    return this.#hi === value.hi >>> 0 && this.#lo === value.lo >>> 0;
  }

  toInt64(): Int64 {
    return new Int64(this.#hi, this.#lo);
  }
}
