import type { Stat } from "../../client/index.ts";

/** Whether both Stats belong to the same data. A rebuilt or restored ensemble uses zxids again, so the times count too. */
export function isSameWrite(stat: Stat, other: Stat | undefined): boolean {
  return stat.mzxid === other?.mzxid && stat.mtime === other.mtime;
}
