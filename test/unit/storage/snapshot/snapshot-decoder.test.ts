import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished, vi } from "vitest";
import { encodeSnapshot } from "../../../../src/backup/snapshot-stream.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { SNAPSHOT_HEADER_BYTES } from "../../../../src/storage/snapshot/snapshot-format.ts";
import { createBody, dump, logged, newDatabase, OPEN, session } from "../../../support/data/tree.ts";

it("a large znode that arrives in small chunks is not copied again for each chunk", () => {
  const writer = new JuteWriter(1024);
  // No sessions, no ACLs, and the empty path of the root.
  for (const count of [0, 0, 0]) writer.writeInt(count);
  writer.writeBuffer(new Uint8Array(500_000));
  const bytes = writer.bytes();
  const decoder = new SnapshotDecoder(newDatabase(), { isBare: true });
  const allocate = vi.spyOn(Buffer, "allocUnsafe");
  onTestFinished(() => allocate.mockRestore());
  for (let at = 0; at < bytes.length; at += 5000) decoder.push(bytes.subarray(at, at + 5000));
  const allocatedBytes = allocate.mock.calls.reduce((sum, [size]) => sum + size, 0);
  expect(allocatedBytes).toBeGreaterThan(bytes.length / 2);
  expect(allocatedBytes).toBeLessThan(bytes.length * 8);
});

it.each([1, 7, 100, 4096, 5000, 36_000, 45_000])(
  "sessions, ACLs and large znodes survive reused chunks of %i bytes, in a file and between servers",
  async (size) => {
    const source = newDatabase();
    for (const [at, bytes] of [0, 4000, 40_000, 3, 9000].entries()) {
      const acl = [...OPEN, { perms: 1, id: { scheme: "ip", id: `192.0.2.${at}` } }];
      source.applyTxn(
        logged(2 * at + 1, { type: OpCode.createSession, timeOut: 1 }, session(at)),
        NO_CHANGE_SINK,
      );
      source.applyTxn(
        logged(2 * at + 2, createBody(`/${at}`, Buffer.alloc(bytes, "abcdefg"), { acl })),
        NO_CHANGE_SINK,
      );
    }
    const file = await buffer(encodeSnapshot(source));
    const body = new JuteWriter();
    source.snapshotSource().writeNext(body, file.length);

    for (const isBare of [false, true]) {
      const copy = newDatabase();
      const decoder = new SnapshotDecoder(copy, { isBare });
      const input = file.subarray(isBare ? SNAPSHOT_HEADER_BYTES : 0);
      const memory = Buffer.alloc(size);
      let taken = 0;
      for (let last: number | undefined; last === undefined && taken < input.length;) {
        const chunk = memory.subarray(0, input.copy(memory, 0, taken));
        if (isBare) last = decoder.take(chunk);
        else decoder.push(chunk);
        taken += last ?? chunk.length;
      }
      if (isBare) expect(taken).toBe(body.length);
      else decoder.finish();
      copy.snapshotLoaded(source.lastProcessedZxid);
      expect(dump(copy.tree)).toEqual(dump(source.tree));
      expect(copy.sessions.size).toBe(5);
    }
  },
);
