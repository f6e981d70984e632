import { crc32OfBytes, crc32OfText } from "./crc32.ts";
import { digestOf } from "./digest.ts";
import { IntField, RowStat } from "./node-rows.ts";
import { isBelowZookeeper, ZOOKEEPER_PATH } from "./path.ts";
import type { NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

const STAT = new RowStat();

/**
 * Computes {@link import("./digest.ts").nodeDigest} for the znode in `row`, whose path is `path[0 … pathEnd)` ("" for
 * the root). It avoids allocation because it is hot: a create digests both the znode and its parent.
 *
 * @param contentCrc that of the znode's path and data, if the caller knows it
 */
export function rowDigest(
  store: ZnodeStore,
  row: NodeRef,
  path: string,
  pathEnd: number,
  contentCrc?: number,
): number {
  if (pathEnd > ZOOKEEPER_PATH.length + 1 && isBelowZookeeper(path)) return 0;
  store.rows.readStat(row, STAT);
  return digestOf(contentCrc ?? rowContentCrc(store, row, path, pathEnd), STAT, STAT.ownerHi, STAT.ownerLo);
}

/** Computes {@link import("./digest.ts").contentCrcOf} from the stored data. */
export function rowContentCrc(store: ZnodeStore, row: NodeRef, path: string, pathEnd: number): number {
  return rowDataCrc(store, row, row === store.root ? -1 : crc32OfText(-1, path, 0, pathEnd));
}

/** Continues a CRC with the stored data. */
export function rowDataCrc({ rows, arena }: ZnodeStore, row: NodeRef, crc: number): number {
  const length = rows.int(row, IntField.dataLength);
  if (length <= 0) return crc;
  const ref = rows.fixed(row, IntField.dataRef);
  const start = arena.offsetOf(ref);
  return crc32OfBytes(crc, arena.bytesOf(ref), start, start + length);
}
