import { nameOf } from "../../protocol/path.ts";
import { inHashOrder, longDate, paddedHex } from "./java-formats.ts";
import { requireFile, zxidInName } from "./snapshot-file.ts";
import { inApacheOrder, loadSnapshotTree, type SnapshotTree, type SnapshotZnode } from "./snapshot-tree.ts";
import { type Terminal, type Toolkit, ToolkitError } from "./toolkit.ts";

const USAGE = `USAGE: SnapshotFormatter [-d|-json] snapshot_file
       -d     also print each znode's data, in base64
       -json  print names and sizes in the JSON format of ncdu`;

/** The initial size of the hash table in which Apache's toolkit keeps the sessions. */
const SESSION_BUCKETS = 16;
const FIRST_INODE = 1001;

/** `zkSnapShotToolkit.sh`: prints the znodes and sessions of a snapshot (command-line 1.5). */
export const snapshotToolkit: Toolkit = async (args, terminal) => {
  const file = args[args.findIndex((arg) => arg !== "-d" && arg !== "-json")];
  if (file === undefined || args.indexOf(file) !== args.length - 1) throw new ToolkitError(USAGE, 2);
  requireFile(file, 2);
  if (args.includes("-d") && args.includes("-json"))
    throw new ToolkitError("Cannot specify both data dump (-d) and json mode (-json) in same call", 2);
  const tree = await loadSnapshotTree(file, args.includes("-d"));
  if (args.includes("-json")) printForNcdu(tree, terminal);
  else printListing(tree, zxidInName(file), terminal);
  return 0;
};

function printListing({ root, znodes, sessions }: SnapshotTree, fileZxid: number, { out }: Terminal): void {
  let lastZxid = fileZxid;
  const owned = new Map<string, number>();
  // Apache counts the root twice, as "" and as "/".
  out(`ZNode Details (count=${znodes.size + 1}):\n`);
  for (const znode of inApacheOrder(root)) {
    const { mzxid, pzxid, ephemeralOwner } = znode.stat;
    lastZxid = Math.max(lastZxid, mzxid, pzxid);
    owned.set(ephemeralOwner.key, (owned.get(ephemeralOwner.key) ?? 0) + 1);
    out(znodeText(znode));
  }
  out("----\nSession Details (sid, timeout, ephemeralCount):\n");
  for (const { id, timeoutMs } of inHashOrder(sessions, ({ id }) => id.hi ^ id.lo, SESSION_BUCKETS))
    out(`${paddedHex(id)}, ${timeoutMs}, ${owned.get(id.key) ?? 0}\n`);
  out(`----\nLast zxid: 0x${lastZxid.toString(16)}\n`);
}

function znodeText({ path, stat, data, dataLength }: SnapshotZnode): string {
  return `----
${path || "/"}
  cZxid = ${paddedHex(stat.czxid)}
  ctime = ${longDate(stat.ctime)}
  mZxid = ${paddedHex(stat.mzxid)}
  mtime = ${longDate(stat.mtime)}
  pZxid = ${paddedHex(stat.pzxid)}
  cversion = ${stat.cversion}
  dataVersion = ${stat.version}
  aclVersion = ${stat.aversion}
  ephemeralOwner = ${paddedHex(stat.ephemeralOwner)}
  ${data === undefined ? `dataLength = ${dataLength}` : `data = ${data.toString("base64")}`}
`;
}

/** In the format of ncdu, a znode with children is an array that holds the znode and then its children. */
function printForNcdu({ root }: SnapshotTree, { out }: Terminal): void {
  out(
    `[1,0,${JSON.stringify({ progname: "SnapshotFormatter.java", progver: "0.01", timestamp: Date.now() })}`,
  );
  let openArrays = 0;
  let inode = FIRST_INODE;
  for (const { path, depth, dataLength, children } of inApacheOrder(root)) {
    const entry = { name: nameOf(path) || "/", asize: dataLength, dsize: dataLength, dev: 0, ino: inode++ };
    out(`${"]".repeat(openArrays - depth)},${children.length > 0 ? "[" : ""}${JSON.stringify(entry)}`);
    openArrays = children.length > 0 ? depth + 1 : depth;
  }
  out("]".repeat(openArrays + 1));
}
