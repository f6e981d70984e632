import type { ChangeEvent } from "../protocol/feed.ts";
import type { ChangeLine, HistoricalZnodeJson, HistoryLine } from "../protocol/history.ts";

const KINDS: Readonly<Record<ChangeLine["kind"], ChangeEvent["kind"]>> = {
  create: "created",
  setData: "dataChanged",
  setACL: "aclChanged",
  delete: "deleted",
};

/** Rewrites a line of history with the names, times, data and Stat of `/v1/watch`. A change gets an event's fields. */
export function inWatchFormat(line: HistoryLine): object {
  if (line.type === "range") return { ...line, fromTime: line.fromTime && Date.parse(line.fromTime) };
  if (line.type === "znode") return znodeOf(line);
  if (!("after" in line)) return line;
  const states = { before: line.before && znodeOf(line.before), after: line.after && znodeOf(line.after) };
  if (line.type !== "change") return { ...line, ...states };
  const { data = null, encoding = "utf8", stat = null } = states.after ?? {};
  return { ...line, kind: KINDS[line.kind], time: Date.parse(line.time), data, encoding, stat, ...states };
}

function znodeOf(znode: HistoricalZnodeJson) {
  const { dataBase64, data, stat, ...rest } = { data: null, dataBase64: undefined, ...znode };
  return {
    ...rest,
    data: dataBase64 ?? data,
    encoding: dataBase64 === undefined ? "utf8" : "base64",
    stat: { ...stat, ctime: Date.parse(stat.ctime), mtime: Date.parse(stat.mtime) },
  };
}
