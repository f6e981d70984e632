import { Buffer } from "node:buffer";
import { describe, expect, it } from "vitest";
import { READ_ACL } from "../../../../src/core/tree/acl-cache.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { ACL } from "../../../../src/protocol/records/data.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink } from "../../../../src/storage/snapshot/snapshot-port.ts";

type Znode = readonly [path: string, dataLength?: number, aclId?: number, owner?: Int64];

/** A snapshot without header and seals. Every second znode has a different value in each field of its stat. */
function snapshotOf(znodes: readonly Znode[]): Buffer {
  const out = new JuteWriter();
  for (const count of [0, 1]) out.writeInt(count);
  out.writeLong(1);
  out.writeInt(1);
  ACL.write(out, READ_ACL[0]!);
  for (const [i, [path, dataLength = 3, aclId = 1, owner = Int64.ZERO]] of znodes.entries()) {
    const zxid = 2 ** 33 + i;
    const time = 1.7e12 + i;
    const step = i % 2;
    out.writeString(path);
    out.writeBuffer(dataLength < 0 ? null : Uint8Array.from({ length: dataLength }, (_, at) => at * 7 + i));
    for (const long of [aclId, zxid, zxid + step, time, time + step]) out.writeLong(long);
    for (const version of [3, 4, 5]) out.writeInt(version * step);
    out.writeInt64(owner);
    out.writeLong(zxid + 2 * step);
  }
  out.writeString("/");
  return out.take();
}

/** Loads a snapshot, and returns the observable result and the number of znodes that the decoder handled. */
function load(bytes: Buffer, isFast: boolean, chunkBytes = bytes.length) {
  const reports: unknown[] = [];
  const database = new Database({
    hasDigest: true,
    hasExtendedTypes: true,
    emulate353TTLNodes: false,
    onReport: (report) => reports.push(report),
  });
  const { tree } = database;
  let decoded = 0;
  const sink: SnapshotSink = {
    session() {},
    digest() {},
    acl: (id, acl) => database.acl(id, acl),
    node(...znode) {
      decoded++;
      database.node(...znode);
    },
    encodedNodes: (input, start) => (isFast ? tree.loader.siblings(input, start) : start),
  };
  const decoder = new SnapshotDecoder(sink, { isBare: true });
  try {
    for (let at = 0; at < bytes.length; at += chunkBytes) decoder.take(bytes.subarray(at, at + chunkBytes));
  } catch (error) {
    return { decoded, result: { error: String(error) } };
  }
  database.snapshotLoaded(1 as Zxid);
  const out = new JuteWriter();
  database.snapshotSource().writeNext(out, 2 ** 30);
  const totals = [
    tree.treeDigest().key,
    tree.approximateDataBytes,
    tree.ephemeralCount,
    tree.containers.size,
  ];
  return { decoded, result: { written: out.bytes().toString("hex"), totals, reports } };
}

describe("loading siblings from the bytes of a snapshot", () => {
  it("handles all but the first of a run, and the tree writes the same bytes again", () => {
    const lengths = [1, -1, 0, 7, 8, 9, 383, 384, 4094, 4095, 8192, 8193, 40_000, 100];
    const children = lengths.map((length, i): Znode => [`/a/${"n".repeat(1 + i * i * 30)}`, length]);
    const bytes = snapshotOf([[""], ["/a"], ...children]);
    const { decoded, result } = load(bytes, true);
    expect(decoded).toBe(2);
    expect(result.written).toBe(bytes.toString("hex"));
    expect(result).toEqual(load(bytes, false).result);
  });

  it.each([1, 97, 500, 10_000])(
    "gives the same tree for unusual znodes, in chunks of %i bytes",
    (chunkBytes) => {
      const paths =
        " /é /Ã© /Ã©/a /é/b /é/c /zookeeper /zookeeper/a /zookeeper/b " +
        "/a /b /ab /a/x /b/y /ab/z /a/y /a/x /a/y /a/y/z";
      const bytes = snapshotOf([
        ...paths.split(" ").map((path): Znode => [path]),
        ["/a/open", 1, -1],
        ["/a/unknown", 1, 9],
        ["/a/unknown-too", 1, 9],
        ["/a/ephemeral", 1, 1, new Int64(1, 2)],
        ["/a/container", 1, 1, new Int64(-(2 ** 31), 0)],
      ]);
      const { result } = load(bytes, true, chunkBytes);
      expect(result.error).toBeUndefined();
      expect(result).toEqual(load(bytes, false).result);
    },
  );

  it("gives the same tree or the same error, whichever byte of a znode is damaged", () => {
    const bytes = snapshotOf([[""], ["/a"], ["/a/x"], ["/a/yy"], ["/a/z"]]);
    for (let at = bytes.indexOf("/a/yy") - 4; at < bytes.indexOf("/a/z"); at++) {
      for (const value of [0x2f, 0xff]) {
        const damaged = Buffer.from(bytes).fill(value, at, at + 1);
        expect(load(damaged, true).result, `byte ${at}`).toEqual(load(damaged, false).result);
      }
    }
  });
});
