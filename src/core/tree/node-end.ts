import { crc32OfView } from "./crc32.ts";
import type { RowStat } from "./node-rows.ts";

/** The size of what follows a znode's data in a snapshot: the ACL id and the StatPersisted (storage-formats 3.1). */
export const NODE_END_BYTES = 68;
const TWO_32 = 0x1_0000_0000;

/** Decodes the end of a snapshot's znode into `stat`, and returns the ACL id. */
export function readNodeEnd(view: DataView, at: number, stat: RowStat): number {
  stat.czxid = longAt(view, at + 8);
  stat.mzxid = longAt(view, at + 16);
  stat.ctime = longAt(view, at + 24);
  stat.mtime = longAt(view, at + 32);
  stat.version = view.getInt32(at + 40);
  stat.cversion = view.getInt32(at + 44);
  stat.aversion = view.getInt32(at + 48);
  stat.ownerHi = view.getInt32(at + 52);
  stat.ownerLo = view.getInt32(at + 56);
  stat.pzxid = longAt(view, at + 60);
  return longAt(view, at);
}

/** Encodes the end of a snapshot's znode. */
export function writeNodeEnd(view: DataView, at: number, aclId: number, stat: RowStat): void {
  setLong(view, at, aclId);
  setLong(view, at + 8, stat.czxid);
  setLong(view, at + 16, stat.mzxid);
  setLong(view, at + 24, stat.ctime);
  setLong(view, at + 32, stat.mtime);
  view.setInt32(at + 40, stat.version);
  view.setInt32(at + 44, stat.cversion);
  view.setInt32(at + 48, stat.aversion);
  view.setInt32(at + 52, stat.ownerHi);
  view.setInt32(at + 56, stat.ownerLo);
  setLong(view, at + 60, stat.pzxid);
}

/** Updates the CRC of a znode's digest with its encoded stat. */
export function crc32OfNodeEnd(state: number, view: DataView, at: number): number {
  // The digest has pzxid after czxid and mzxid (quorum-protocol 7), whereas a snapshot has it last.
  const zxidsCrc = crc32OfView(crc32OfView(state, view, at + 8, at + 24), view, at + 60, at + 68);
  return crc32OfView(zxidsCrc, view, at + 24, at + 60);
}

function longAt(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_32 + view.getUint32(at + 4);
}

function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / TWO_32));
  view.setInt32(at + 4, value);
}
