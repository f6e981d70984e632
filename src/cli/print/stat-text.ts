import { javaDate } from "../../admin/java-date.ts";
import type { Stat } from "../../protocol/records/data.ts";
import { zxidText } from "../../protocol/zxid.ts";

/** Formats a Stat as the same eleven lines as Apache's shell, because scripts parse them (command-line 2.8). */
export function statLines(stat: Stat): string[] {
  return [
    `cZxid = ${zxidText(stat.czxid)}`,
    `ctime = ${javaDate(stat.ctime)}`,
    `mZxid = ${zxidText(stat.mzxid)}`,
    `mtime = ${javaDate(stat.mtime)}`,
    `pZxid = ${zxidText(stat.pzxid)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${stat.ephemeralOwner}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ];
}

/** A stat for `--json`: zxids and owner in hex (they may exceed a JSON number), times in ISO 8601. */
export function statJson(stat: Stat): Record<string, unknown> {
  return {
    czxid: zxidText(stat.czxid),
    ctime: new Date(stat.ctime).toISOString(),
    mzxid: zxidText(stat.mzxid),
    mtime: new Date(stat.mtime).toISOString(),
    pzxid: zxidText(stat.pzxid),
    cversion: stat.cversion,
    version: stat.version,
    aversion: stat.aversion,
    ephemeralOwner: String(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}
