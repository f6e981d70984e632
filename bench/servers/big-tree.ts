import { appendFileSync, copyFileSync, existsSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { Int64 } from "../../src/protocol/int64.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { StatPersisted } from "../../src/protocol/records/data.ts";
import { makeZxid } from "../../src/protocol/zxid.ts";
import { ADLER_START, adlerOf } from "../../src/storage/checksum.ts";
import { END_MARK, SNAPSHOT_MAGIC, SNAPSHOT_VERSION } from "../../src/storage/snapshot/snapshot-format.ts";
import { treeZnodes } from "../load/populate.ts";
import { CACHE } from "../paths.ts";

const CHUNK_BYTES = 1024 * 1024;
const SYSTEM_ZNODES = ["", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"];
const OPEN_ACL_NUMBER = -1;
const CREATED_MS = Date.UTC(2026, 0, 1);

function writeZnode(out: JuteWriter, path: string, data: Buffer, zxid: number, children: number): void {
  const time = zxid === 0 ? 0 : CREATED_MS + (zxid >> 4);
  out.writeString(path);
  out.writeBuffer(data);
  out.writeLong(OPEN_ACL_NUMBER);
  StatPersisted.write(out, {
    czxid: makeZxid(0, zxid),
    mzxid: makeZxid(0, zxid),
    ctime: time,
    mtime: time,
    version: 0,
    cversion: children,
    aversion: 0,
    ephemeralOwner: Int64.ZERO,
    pzxid: makeZxid(0, zxid + children),
  });
}

/** Writes the big tree as a snapshot (storage-formats 3.1). Creating it through a server would take minutes. */
function writeSnapshot(file: string, znodes: number): void {
  const out = new JuteWriter(2 * CHUNK_BYTES);
  let checksum = ADLER_START;
  const flush = (): void => {
    checksum = adlerOf(out.bytes(), checksum);
    appendFileSync(file, out.bytes());
    out.reset();
  };
  out.writeInt(SNAPSHOT_MAGIC);
  out.writeInt(SNAPSHOT_VERSION);
  out.writeLong(-1); // the database id
  out.writeInt(0); // no sessions
  out.writeInt(0); // no ACLs
  for (const path of SYSTEM_ZNODES) writeZnode(out, path, Buffer.alloc(0), 0, path === "" ? 1 : 0);
  let zxid = 0;
  for (const { path, data, children } of treeZnodes(znodes)) {
    writeZnode(out, path, data, ++zxid, children);
    if (out.length >= CHUNK_BYTES) flush();
  }
  out.writeString(END_MARK);
  flush();
  out.writeLong(checksum);
  out.writeString(END_MARK);
  flush();
}

/** Puts a snapshot of the big tree into an empty data directory. The snapshot is written once and then cached. */
export function plantTree(dataDir: string, znodes: number): void {
  const cached = join(CACHE, `tree-${znodes}.snapshot`);
  if (!existsSync(cached)) {
    writeSnapshot(`${cached}.${process.pid}`, znodes);
    renameSync(`${cached}.${process.pid}`, cached);
  }
  mkdirSync(join(dataDir, "version-2"));
  // A hard link would not do, because Apache rewrites this file in place when it starts.
  copyFileSync(cached, join(dataDir, "version-2", `snapshot.${(znodes + 1).toString(16)}`));
}
