import type { Stat } from "../../protocol/records/data.ts";

/** The Stat that a znode would have without its unlisted child, which holds the rules or the redactions. */
export function listedStat(stat: Stat): Stat {
  const { cversion, numChildren, czxid, pzxid } = stat;
  return {
    ...stat,
    cversion: cversion - 1,
    numChildren: numChildren - 1,
    pzxid: cversion > 1 ? pzxid : czxid,
  };
}
