import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { Database } from "../../../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { nextZxid } from "../../../../src/protocol/zxid.ts";
import { readBackup } from "../../../../src/server/backup/read-backup.ts";
import { SnapshotEncoder } from "../../../../src/storage/snapshot/snapshot-format.ts";

const newDatabase = () =>
  new Database({ hasDigest: true, hasExtendedTypes: false, emulate353TTLNodes: false });
const aclOf = (id: string) => [{ perms: 31, id: { scheme: "ip", id } }];
const create = (path: string): TxnBody => ({
  type: OpCode.create,
  path,
  data: null,
  acl: aclOf("127.0.0.1"),
  ephemeral: false,
  parentCVersion: -1,
});

/** A snapshot with the znode `/a`. The txns are applied after it has begun. */
function snapshot(...during: TxnBody[]): Uint8Array {
  const database = newDatabase();
  const apply = (body: TxnBody) => {
    const header = {
      clientId: Int64.ZERO,
      cxid: 0,
      zxid: nextZxid(database.lastProcessedZxid),
      time: 0,
      type: body.type,
    };
    database.applyTxn({ header, body, digest: undefined }, NO_CHANGE_SINK);
  };
  apply(create("/a"));
  const encoder = new SnapshotEncoder(database.snapshotSource(), { isLastZxidWritten: true });
  during.forEach(apply);
  const out = new JuteWriter();
  while (!encoder.step(out, 1024));
  return out.bytes();
}

const read = (bytes: Uint8Array, into = newDatabase()) =>
  readBackup(Readable.from([bytes]), into, { fieldBytesMax: 1024, bytesMax: 4096 });

test("a value above the server's limit names the option", async () => {
  // The header, no sessions, no ACLs, the empty path of the root, and the length of its data.
  const start = Buffer.concat([snapshot().subarray(0, 16), Buffer.alloc(16)]);
  start.writeInt32BE(200_000_000, 28);
  await expect(read(start)).rejects.toThrow("raise jute.maxbuffer");
});

test("a flipped bit in any byte is detected", async () => {
  const bytes = snapshot();
  expect(await read(bytes)).toEqual({ bytes: bytes.length, warnings: [], lastWrite: { zxid: 1, timeMs: 0 } });
  for (let at = 0; at < bytes.length; at++) {
    await expect(read(bytes.with(at, bytes[at]! ^ (1 << (at % 8)))), `byte ${at}`).rejects.toThrow();
  }
});

test("a fuzzy snapshot gives warnings, and a znode without its ACL is closed", async () => {
  const database = newDatabase();
  const bytes = snapshot(create("/b"), {
    type: OpCode.setACL,
    path: "/a",
    acl: aclOf("127.0.0.2"),
    version: 1,
  });
  expect((await read(bytes, database)).warnings).toEqual([
    expect.stringContaining("digest"),
    expect.stringContaining("such as /a"),
  ]);
  expect(database.tree.acl(database.tree.lookup("/a"))).toMatchObject([{ perms: 0 }]);
});

test("a snapshot in many chunks may fill its limit, and claims the tree's memory once", async () => {
  const [bytes, database] = [snapshot(), newDatabase()];
  let claimed = 0;
  const claim = { release() {}, grow: (more: number) => (claimed += more) };
  const chunks = () => Readable.from([...bytes].map((byte) => Uint8Array.of(byte)));
  await readBackup(chunks(), database, { fieldBytesMax: 1024, bytesMax: bytes.length, claim });
  expect(claimed).toBe(database.tree.memory().reservedBytes);
  await expect(
    readBackup(chunks(), newDatabase(), { fieldBytesMax: 1024, bytesMax: bytes.length - 1 }),
  ).rejects.toThrow("admin.restore.maxBytes");
});

test.each(["czxid", "mzxid", "pzxid"])(
  "the zxid of a restored snapshot covers the %s of its znodes",
  async (field) => {
    const [source, restored, out] = [newDatabase(), newDatabase(), new JuteWriter()];
    const node = source.node.bind(source);
    source.node = (path, data, aclId, stat) => node(path, data, aclId, { ...stat, [field]: 99 });
    await read(snapshot(), source);
    const encoder = new SnapshotEncoder(source.snapshotSource(), { isLastZxidWritten: true });
    while (!encoder.step(out, 1024));
    await read(out.bytes(), restored);
    expect(restored.lastProcessedZxid).toBe(99);
  },
);
