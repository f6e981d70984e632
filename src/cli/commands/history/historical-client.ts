import type { ExportSource } from "../../../actions/export/export.ts";
import { aclFromEntries, dataOf } from "../../../actions/znode-values.ts";
import type { Client } from "../../../client/client.ts";
import { KeeperError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import type { HistoricalStatJson, HistoricalZnodeJson, HistoryQuery } from "../../../protocol/history.ts";
import { Int64 } from "../../../protocol/int64.ts";
import { nameOf, parentOf } from "../../../protocol/path.ts";
import type { Stat } from "../../../protocol/records/data.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { HistoricalContext } from "./historical-context.ts";
import { printLine } from "./line-text.ts";

/** Fetches a historical state, and exposes it through a client's read calls, so that the usual commands can show it. */
export async function historicalClient(
  query: HistoryQuery,
  context: HistoricalContext,
): Promise<Pick<Client, "get" | "exists" | "children" | "getAcl"> & ExportSource> {
  const znodes = new Map<
    string | undefined,
    { znode: HistoricalZnodeJson | undefined; children: string[] }
  >();
  let at = "";
  for await (const line of context.sendQuery(query)) {
    if (line.type === "znode" || line.type === "hidden") {
      if (line.path !== query.path) znodes.get(parentOf(line.path))?.children.push(nameOf(line.path));
      znodes.set(line.path, { znode: line.type === "znode" ? line : undefined, children: [] });
    } else if (line.type === "range") at = line.to;
    else printLine(line, context);
  }
  if (znodes.size === 0) {
    const advice = `"history ${query.path}" shows when it was there`;
    throw new CliError(`Node does not exist: ${query.path} at ${at}. ${advice}`, CliExit.failed, "NONODE");
  }
  const read = async (path: string) => {
    const { znode, children } = znodes.get(path)!;
    if (znode === undefined)
      throw new KeeperError({
        code: "NOAUTH",
        codeNumber: ErrorCode.NOAUTH,
        path,
        op: "history",
        zxid: Number(at) as Zxid,
      });
    return {
      data: dataOf({ path, ...znode }),
      stat: statOf(znode.stat),
      acl: aclFromEntries(znode.acl),
      children,
    };
  };
  return {
    get: read,
    children: read,
    getAcl: read,
    getMany: (paths) =>
      Promise.all(paths.map(async (path) => ({ isOk: true, type: "get", ...(await read(path)) }) as const)),
    lifetimeOf(path) {
      const { mode, ttlMs } = znodes.get(path)?.znode ?? {};
      return mode === "container" || mode === "ttl" ? { mode, ttlMs } : {};
    },
    exists: async (path) => (znodes.get(path)?.znode ? (await read(path)).stat : null),
  };
}

function statOf(json: HistoricalStatJson): Stat {
  return {
    ...(json as Required<HistoricalStatJson>),
    czxid: Number(json.czxid) as Zxid,
    mzxid: Number(json.mzxid) as Zxid,
    pzxid: Number(json.pzxid) as Zxid,
    ctime: Date.parse(json.ctime),
    mtime: Date.parse(json.mtime),
    ephemeralOwner: Int64.fromHex(json.ephemeralOwner),
  };
}
