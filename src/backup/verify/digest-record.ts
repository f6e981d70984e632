// What a znode contributes to the tree digest (quorum-protocol 7), in 32 bytes. A CRC is linear, so the digest is the XOR
// of one term for each group of fields that change together. Only the fields that txns compare are kept as they are.

import { crc32OfInt, crc32OfLong } from "../../core/tree/crc32.ts";
import { contentCrcOf } from "../../core/tree/digest.ts";
import type { PathCharset } from "../../core/tree/path-charsets.ts";
import { isBelowZookeeper } from "../../protocol/path.ts";
import type { StatPersisted } from "../../protocol/records/data.ts";

/** The offsets of a record's fields. */
export const Field = {
  creationTerm: 0,
  dataTerm: 4,
  pzxid: 8,
  cversion: 16,
  aversion: 20,
  owner: 24,
} as const;

export const RECORD_BYTES = 32;
const TWO_32 = 0x1_0000_0000;

export function getLong(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_32 + view.getUint32(at + 4);
}

export function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / TWO_32));
  view.setInt32(at + 4, value);
}

/** Writes what a setData txn replaces. */
export function setData(
  view: DataView,
  at: number,
  path: string,
  data: Uint8Array | null,
  { mzxid, mtime, version }: Pick<StatPersisted, "mzxid" | "mtime" | "version">,
  charset?: PathCharset,
): void {
  const crc = contentCrcOf(path, data, charset);
  view.setInt32(at + Field.dataTerm, ofInts(ofLongs(crc, 0, mzxid, 0, 0, mtime), version, 0, 0, 0, 0));
}

/** Writes the other fields. */
export function setStat(view: DataView, at: number, stat: StatPersisted): void {
  const { hi, lo } = stat.ephemeralOwner;
  view.setInt32(
    at + Field.creationTerm,
    ofInts(ofLongs(0, stat.czxid, 0, 0, stat.ctime, 0), 0, 0, 0, hi, lo),
  );
  setLong(view, at + Field.pzxid, stat.pzxid);
  view.setInt32(at + Field.cversion, stat.cversion);
  view.setInt32(at + Field.aversion, stat.aversion);
  view.setInt32(at + Field.owner, hi);
  view.setInt32(at + Field.owner + 4, lo);
}

/** The digest of the znode at `path`. */
export function digestOf(view: DataView, at: number, path: string): number {
  if (isBelowZookeeper(path)) return 0;
  const crc = ofLongs(0, 0, 0, getLong(view, at + Field.pzxid), 0, 0);
  const term = ofInts(crc, 0, view.getInt32(at + Field.cversion), view.getInt32(at + Field.aversion), 0, 0);
  return ~(term ^ view.getInt32(at + Field.creationTerm) ^ view.getInt32(at + Field.dataTerm)) >>> 0;
}

function ofLongs(
  crc: number,
  czxid: number,
  mzxid: number,
  pzxid: number,
  ctime: number,
  mtime: number,
): number {
  return crc32OfLong(
    crc32OfLong(crc32OfLong(crc32OfLong(crc32OfLong(crc, czxid), mzxid), pzxid), ctime),
    mtime,
  );
}

function ofInts(
  crc: number,
  version: number,
  cversion: number,
  aversion: number,
  hi: number,
  lo: number,
): number {
  return crc32OfInt(crc32OfInt(crc32OfInt(crc32OfInt(crc32OfInt(crc, version), cversion), aversion), hi), lo);
}
