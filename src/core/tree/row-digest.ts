import { crc32OfBytes, crc32OfInt, crc32OfLong, crc32OfText } from "./crc32.ts";
import { IntField, RowStat } from "./node-rows.ts";
import type { NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

const BELOW_ZOOKEEPER = "/zookeeper/";
const STAT = new RowStat();

/**
 * Computes {@link import("./digest.ts").nodeDigest} for the znode in `row`, whose path is `path[0 … pathEnd)` ("" for
 * the root). It avoids allocation because it is hot: a create digests both the znode and its parent.
 */
export function rowDigest(store: ZnodeStore, row: NodeRef, path: string, pathEnd: number): number {
  if (pathEnd > BELOW_ZOOKEEPER.length && path.startsWith(BELOW_ZOOKEEPER)) return 0;
  const { rows, arena } = store;
  let crc = row === store.root ? -1 : crc32OfText(-1, path, 0, pathEnd);
  const length = rows.int(row, IntField.dataLength);
  if (length > 0) {
    const ref = rows.fixed(row, IntField.dataRef);
    const start = arena.offsetOf(ref);
    crc = crc32OfBytes(crc, arena.bytesOf(ref), start, start + length);
  }
  rows.readStat(row, STAT);
  return ~crc32OfStat(crc, STAT) >>> 0;
}

/** Updates a CRC with a stat, whose fields are the last part of a znode's digest. */
function crc32OfStat(state: number, stat: RowStat): number {
  let crc = crc32OfLong(state, stat.czxid);
  crc = crc32OfLong(crc, stat.mzxid);
  crc = crc32OfLong(crc, stat.pzxid);
  crc = crc32OfLong(crc, stat.ctime);
  crc = crc32OfLong(crc, stat.mtime);
  crc = crc32OfInt(crc, stat.version);
  crc = crc32OfInt(crc, stat.cversion);
  crc = crc32OfInt(crc, stat.aversion);
  crc = crc32OfInt(crc, stat.ownerHi);
  return crc32OfInt(crc, stat.ownerLo);
}
