import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { encodeSnapshot } from "../../../../src/backup/snapshot-stream.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { SNAPSHOT_HEADER_BYTES } from "../../../../src/storage/snapshot/snapshot-format.ts";
import { createBody, dump, logged, newDatabase, OPEN, session } from "../../../support/data/tree.ts";

test.each([1, 7, 100, 4096, 5000, 36_000, 45_000])(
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
      for (let last: number | undefined; last === undefined && taken < input.length; ) {
        const chunk = memory.subarray(0, input.copy(memory, 0, taken));
        if (isBare) last = decoder.take(chunk);
        else decoder.push(chunk);
        taken += last ?? chunk.length;
      }
      if (isBare) expect(taken).toBe(body.length);
      else decoder.finish();
      copy.snapshotLoaded(source.lastProcessedZxid);
      expect([dump(copy.tree), copy.sessions.size]).toEqual([dump(source.tree), 5]);
    }
  },
);
