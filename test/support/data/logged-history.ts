import type { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { emptyDatabase } from "../../../src/backup/snapshot-stream.ts";
import { DIGEST_VERSION } from "../../../src/core/tree/digest.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { encodeTxn } from "../../../src/protocol/txn.ts";
import { makeZxid, nextZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { logName, snapshotName } from "../../../src/storage/directory/file-names.ts";
import { SnapshotEncoder } from "../../../src/storage/snapshot/snapshot-format.ts";
import { logBytes } from "./storage.ts";

const ACL = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

/** Builds the files of a server, with digests. Each txn creates one znode of 100 bytes. */
export class LoggedHistory {
  /** The server's in-memory state. Changing it affects only later digests and snapshots. */
  readonly database = emptyDatabase();
  readonly #files = new Map<string, Uint8Array>();

  constructor() {
    this.snapshot();
  }

  /** Adds a log file that begins an epoch. */
  epoch(epoch: number, count: number): this {
    return this.log(count, { first: makeZxid(epoch, 1) });
  }

  /** Adds a log file. Its ephemerals belong to a session that does not exist. */
  log(count: number, { first = nextZxid(this.database.lastProcessedZxid), ephemeral = false } = {}): this {
    const zxids = Array.from({ length: count }, (_, index) => first + index);
    this.#files.set(
      logName(first),
      logBytes(zxids, (zxid) => this.#commit(zxid as Zxid, ephemeral)),
    );
    return this;
  }

  /** Adds a snapshot of the current tree. */
  snapshot(): this {
    const out = new JuteWriter();
    const encoder = new SnapshotEncoder(this.database.snapshotSource(), { isLastZxidWritten: true });
    while (!encoder.step(out, 1024 * 1024));
    this.#files.set(snapshotName(this.database.lastProcessedZxid, ""), Buffer.from(out.bytes()));
    return this;
  }

  /** Writes all files into the dataDir `/data`. */
  store(disk: VirtualDisk): this {
    for (const [name, bytes] of this.#files) disk.put(`/data/version-2/${name}`, bytes);
    return this;
  }

  #commit(zxid: Zxid, ephemeral: boolean): Uint8Array {
    const type = OpCode.create;
    const data = Buffer.alloc(100, "x");
    const header = { clientId: new Int64(1, 2), cxid: 1, zxid, time: 1_700_000_000_000, type };
    const body = { type, path: `/n${zxid.toString(16)}`, data, acl: ACL, ephemeral, parentCVersion: -1 };
    this.database.replay(encodeTxn({ header, body, digest: undefined }));
    const digest = { version: DIGEST_VERSION, treeDigest: this.database.tree.treeDigest() };
    return encodeTxn({ header, body, digest });
  }
}
