import { expect, onTestFinished, test, vi } from "vitest";
import { FIELD_BYTES_MAX } from "../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import {
  AUTHINFO_COUNT_MAX,
  packetDataBytesMax,
  QuorumStream,
  SNAPSHOT_END,
} from "../../../src/protocol/quorum-stream.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";

const SNAP = 15;
const packet = (fields: Partial<QuorumPacket>): QuorumPacket => ({
  type: 1,
  zxid: makeZxid(1, 2),
  data: null,
  authinfo: null,
  ...fields,
});

test("packets and repeated snapshots are found in chunks of every size", () => {
  const items = [
    packet({ authinfo: [] }),
    packet({ type: SNAP }),
    SNAPSHOT_END,
    packet({
      data: Buffer.from("abc"),
      authinfo: [
        { scheme: "a", id: null },
        { scheme: "", id: "" },
      ],
    }),
    packet({ type: SNAP }),
    SNAPSHOT_END,
    packet({ data: Buffer.alloc(0) }),
  ] as const;
  const bytes = new Uint8Array(
    Buffer.concat(
      items.map((item) =>
        item === SNAPSHOT_END ? Buffer.from("tree\0\0\0\nBenWasHere") : QuorumPacket.encode(item),
      ),
    ),
  );
  for (let size = 1; size <= bytes.length; size++) {
    const stream = new QuorumStream();
    let count = 0;
    for (let at = 0; at < bytes.length; at += size) {
      stream.push(bytes.subarray(at, at + size));
      for (let item = stream.next(); item; item = stream.next()) {
        expect(item).toEqual(items[count++]);
        if (item !== SNAPSHOT_END && item.type === SNAP)
          stream.expectSnapshot({ take: (chunk) => (chunk.includes(0) ? chunk.indexOf(0) : undefined) });
      }
    }
    expect(count).toBe(items.length);
  }
});

test("a packet may have the most data and the most identities at once, but no more of either", () => {
  const limit = packetDataBytesMax(FIELD_BYTES_MAX + 1);
  const read = (bytes: number, ids: number) => {
    const stream = new QuorumStream(limit);
    stream.push(
      QuorumPacket.encode(
        packet({ data: Buffer.alloc(bytes), authinfo: Array(ids).fill({ scheme: "a", id: "b" }) }),
      ),
    );
    const { data, authinfo } = stream.next() as QuorumPacket;
    return [data!.length, authinfo!.length];
  };
  expect(read(limit, AUTHINFO_COUNT_MAX)).toEqual([limit, AUTHINFO_COUNT_MAX]);
  expect(() => read(limit + 1, 0)).toThrow("limit");
  expect(() => read(0, AUTHINFO_COUNT_MAX + 1)).toThrow("limit");
});

test("a large packet allocates little more than its size, and at most 16 times what has arrived", () => {
  const data = Buffer.alloc(10_000_000, "value");
  const writer = new JuteWriter();
  QuorumPacket.write(writer, packet({ data }));
  const bytes = writer.bytes();
  const stream = new QuorumStream(50_000_000);
  const allocate = vi.spyOn(Buffer, "allocUnsafe");
  onTestFinished(() => allocate.mockRestore());
  let read: unknown;
  for (let at = 0; at < bytes.length; at += 16_384) {
    stream.push(bytes.subarray(at, at + 16_384));
    read = stream.next();
    expect(allocate.mock.lastCall![0]).toBeLessThanOrEqual(16 * (at + 16_384));
  }
  expect(data.equals((read as QuorumPacket).data!)).toBe(true);
  expect(allocate.mock.calls.reduce((sum, [size]) => sum + size, 0)).toBeLessThan(1.5 * data.length);
});
