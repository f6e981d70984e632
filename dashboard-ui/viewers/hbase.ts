import { hbaseFields } from "../../src/monitor/applications/hbase-values.ts";
import { plural } from "../values/format.ts";
import { childOf, parentOf } from "../values/paths.ts";
import { type Cell, first, type ViewerZnode, type ZnodeViewer } from "./viewer.ts";

const isRoot = (children: readonly string[]): boolean =>
  children.includes("hbaseid") && children.includes("rs");

/**
 * HBase names region servers and backup masters `host,port,startTime`. The active master is in the data of `master`.
 */
export const hbase: ZnodeViewer = {
  title: "HBase",
  matches: ({ path, children }) => isRoot(children) || /\/(rs|backup-masters)$/.test(path),
  async load(place, reader) {
    const path = isRoot(place.children) ? place.path : (parentOf(place.path) ?? "/");
    if ((await reader.read(path, ["hbaseid"])).length === 0)
      return { summary: "", columns: [], rows: [], total: 0 };
    const below = async (folder: string) =>
      (await reader.children(childOf(path, folder))).map((name) => `${folder}/${name}`);
    const [backups, regionServers] = await Promise.all([below("backup-masters"), below("rs")]);
    const znodes = await reader.read(path, first(["master", ...backups, ...regionServers]));
    const masters = znodes[0]?.name === "master" ? 1 : 0;
    return {
      summary: `${plural(regionServers.length, "region server")}${masters ? "" : ", no active master"}`,
      columns: ["Role", "Server", "Client", "Joined"],
      total: masters + backups.length + regionServers.length,
      rows: znodes.map(rowOf),
      empty: "No servers",
    };
  },
};

function rowOf({ name, path, bytes, stat }: ViewerZnode): Cell[] {
  const [folder, server] = name.split("/");
  return [
    server === undefined
      ? { text: "Master", tone: "good" }
      : { text: folder === "rs" ? "Region server" : "Backup master", tone: "plain" },
    { text: server?.split(",", 2).join(":") ?? masterAddress(path, bytes) ?? name, path },
    { session: stat.owner },
    { since: stat.ctime },
  ];
}

function masterAddress(path: string, bytes: Uint8Array): string | undefined {
  const fields = new Map(hbaseFields(path, bytes));
  return fields.has("master host") ? `${fields.get("master host")}:${fields.get("master port")}` : undefined;
}
