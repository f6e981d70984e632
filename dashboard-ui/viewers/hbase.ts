import { duration, plural } from "../values/format.ts";
import { childOf } from "../values/paths.ts";
import { type Cell, first, type Viewer, type ViewerZnode } from "./viewer.ts";

/**
 * HBase names region servers and backup masters `host,port,startTime`. The active master is in the data of `master`.
 */
export const hbase: Viewer = {
  title: "HBase",
  matches: ({ children }) => children.includes("hbaseid") && children.includes("rs"),
  async load({ path }, reader) {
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
    };
  },
};

function rowOf({ name, path, bytes, stat }: ViewerZnode): Cell[] {
  const [folder, server] = name.split("/");
  return [
    server === undefined
      ? { text: "Master", tone: "good" }
      : { text: folder === "rs" ? "Region server" : "Backup master", tone: "plain" },
    { text: server?.split(",", 2).join(":") ?? masterAddress(bytes) ?? name, path },
    { session: stat.owner },
    `${duration(Date.now() - stat.ctime)} ago`,
  ];
}

/** Behind the letters PBUF follows the protobuf `Master { 1: ServerName { 1: host, 2: port } }`. */
function masterAddress(bytes: Uint8Array): string | undefined {
  const text = String.fromCharCode(...bytes.subarray(0, 1024));
  let at = text.indexOf("PBUF\n") + 4;
  if (at < 4) return undefined;
  const numberAfterTag = (): number => {
    let value = 0;
    at++;
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[at++] ?? 0;
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
  };
  numberAfterTag();
  const hostLength = numberAfterTag();
  const host = text.slice(at, (at += hostLength));
  return `${host}:${numberAfterTag()}`;
}
