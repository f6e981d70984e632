// What a znode contributes to the tree digest, without its path and data: the state of the CRC after those two, and then
// the stat in the order of the digest (quorum-protocol 7).
import { crc32OfBytes, crc32OfText, crc32OfView } from "../../core/tree/crc32.ts";
import { isBelowZookeeper } from "../../protocol/path.ts";
import type { StatPersisted } from "../../protocol/records/data.ts";

/** The offsets of a record's fields. */
export const Field = {
  crc: 0,
  czxid: 4,
  mzxid: 12,
  pzxid: 20,
  ctime: 28,
  mtime: 36,
  version: 44,
  cversion: 48,
  aversion: 52,
  owner: 56,
} as const;

export const RECORD_BYTES = 64;
const TWO_32 = 0x1_0000_0000;

export function getLong(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_32 + view.getUint32(at + 4);
}

export function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / TWO_32));
  view.setInt32(at + 4, value);
}

export function setData(view: DataView, at: number, path: string, data: Uint8Array | null): void {
  const crc = crc32OfText(-1, path, 0, path.length);
  view.setInt32(at + Field.crc, data === null ? crc : crc32OfBytes(crc, data, 0, data.length));
}

export function setStat(view: DataView, at: number, stat: StatPersisted): void {
  setLong(view, at + Field.czxid, stat.czxid);
  setLong(view, at + Field.mzxid, stat.mzxid);
  setLong(view, at + Field.pzxid, stat.pzxid);
  setLong(view, at + Field.ctime, stat.ctime);
  setLong(view, at + Field.mtime, stat.mtime);
  view.setInt32(at + Field.version, stat.version);
  view.setInt32(at + Field.cversion, stat.cversion);
  view.setInt32(at + Field.aversion, stat.aversion);
  view.setInt32(at + Field.owner, stat.ephemeralOwner.hi);
  view.setInt32(at + Field.owner + 4, stat.ephemeralOwner.lo);
}

/** The digest of the znode at `path`. */
export function digestOf(view: DataView, at: number, path: string): number {
  if (isBelowZookeeper(path)) return 0;
  return ~crc32OfView(view.getInt32(at + Field.crc), view, at + Field.czxid, at + RECORD_BYTES) >>> 0;
}
