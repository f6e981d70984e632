import { type JuteWriter, setLong } from "../../protocol/jute-writer.ts";
import type { Stat } from "../../protocol/records/data.ts";

/** The size of a stat on the wire. */
export const STAT_BYTES = 68;

/** Equivalent to `Stat.write`, but without its loop over fields, because nearly every reply contains a Stat. */
export function writeStat(writer: JuteWriter, stat: Stat): void {
  const at = writer.length;
  const view = writer.extend(STAT_BYTES);
  setLong(view, at, stat.czxid);
  setLong(view, at + 8, stat.mzxid);
  setLong(view, at + 16, stat.ctime);
  setLong(view, at + 24, stat.mtime);
  view.setInt32(at + 32, stat.version);
  view.setInt32(at + 36, stat.cversion);
  view.setInt32(at + 40, stat.aversion);
  view.setInt32(at + 44, stat.ephemeralOwner.hi);
  view.setInt32(at + 48, stat.ephemeralOwner.lo);
  view.setInt32(at + 52, stat.dataLength);
  view.setInt32(at + 56, stat.numChildren);
  setLong(view, at + 60, stat.pzxid);
}
