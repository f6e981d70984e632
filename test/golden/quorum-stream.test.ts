import { deepStrictEqual } from "node:assert";
import { describe, expect, it } from "vitest";
import { Database } from "../../src/core/tree/database.ts";
import { PacketType } from "../../src/core/zab/packets.ts";
import { JuteError } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import {
  AUTHINFO_COUNT_MAX,
  packetDataBytesMax,
  QuorumStream,
  SNAPSHOT_END,
} from "../../src/protocol/quorum-stream.ts";
import { QuorumPacket } from "../../src/protocol/records/quorum.ts";
import { SnapshotDecoder } from "../../src/storage/snapshot/snapshot-decoder.ts";
import { zx } from "../support/data/storage.ts";
import { vectorJson } from "../support/data/vectors.ts";

/** Learner links between Apache servers, as one byte stream per direction, split at every offset. */

interface Packet {
  readonly from: "dialer" | "listener";
  readonly type: keyof typeof PacketType;
  readonly hex: string;
  readonly snapshotHex?: string;
}

interface Connection {
  readonly conn: number;
  readonly port: "election" | "quorum";
  readonly packets: readonly Packet[];
}

const CAPTURES = ["static-ensemble", "reconfig-ensemble", "multiaddress"] as const;

function newDatabase(): Database {
  return new Database({ hasDigest: true, hasExtendedTypes: true, emulate353TTLNodes: false });
}

/** The packets that one side of a link sent, with their data copied. A snapshot is represented by its paths. */
class Listener {
  readonly received: (QuorumPacket | string)[] = [];
  readonly stream = new QuorumStream();
  readonly #isDialer: boolean;
  #database = newDatabase();

  constructor(isDialer: boolean) {
    this.#isDialer = isDialer;
  }

  push(bytes: Uint8Array): void {
    this.stream.push(bytes);
    for (let next = this.stream.next(); next !== undefined; next = this.stream.next()) {
      if (next === SNAPSHOT_END) {
        this.received.push(
          `snapshot of ${this.#database.tree.nodeCount} znodes, ${this.#database.sessions.size} sessions`,
        );
        continue;
      }
      this.received.push({ ...next, data: next.data === null ? null : Buffer.from(next.data) });
      if (next.type !== PacketType.SNAP || !this.#isDialer) continue;
      this.#database = newDatabase();
      this.stream.expectSnapshot(new SnapshotDecoder(this.#database, { isBare: true }));
    }
  }
}

function listen(isDialer: boolean, chunks: readonly Uint8Array[]): Listener["received"] {
  const listener = new Listener(isDialer);
  for (const chunk of chunks) {
    // The next chunk overwrites the bytes of this one.
    const shared = Buffer.from(chunk);
    listener.push(shared);
    shared.fill(0xee);
  }
  return listener.received;
}

describe.each(CAPTURES)("%s", (capture) => {
  const connections = vectorJson<Connection[]>(`wire/${capture}.json`).filter(
    ({ port }) => port === "quorum",
  );
  const directions = connections.flatMap(({ conn, packets }) =>
    (["dialer", "listener"] as const).map((from) => {
      const sent = packets.filter((packet) => packet.from === from);
      const bytes = sent.map(({ hex, snapshotHex = "" }) => Buffer.from(hex + snapshotHex, "hex"));
      return { name: `connection ${conn}, ${from}`, from, sent, bytes: Buffer.concat(bytes) };
    }),
  );

  it.each(directions)("$name: decodes every packet from a single chunk", ({ from, sent, bytes }) => {
    const received = listen(from === "listener", [bytes]);
    const packets = received.filter((item) => typeof item !== "string");
    expect(packets.map(({ type }) => type)).toEqual(sent.map(({ type }) => PacketType[type]));
    packets.forEach((packet, i) => {
      expect(Buffer.from(QuorumPacket.encode(packet)).toString("hex")).toBe(sent[i]!.hex);
    });
    const snapshots = sent.filter(({ snapshotHex }) => snapshotHex !== undefined).length;
    expect(received.filter((item) => typeof item === "string")).toHaveLength(snapshots);
  });

  it.each(directions)(
    "$name: decodes the same packets byte by byte, and from two chunks",
    ({ from, bytes }) => {
      const whole = listen(from === "listener", [bytes]);
      const single = Array.from(bytes, (_, i) => bytes.subarray(i, i + 1));
      expect(listen(from === "listener", single)).toEqual(whole);
      for (let cut = 1; cut < bytes.length; cut += 37) {
        // `toEqual` compares buffers element by element, which is too slow for this loop.
        deepStrictEqual(listen(from === "listener", [bytes.subarray(0, cut), bytes.subarray(cut)]), whole);
      }
    },
  );
});

describe("an invalid learner stream", () => {
  function packet(write: (writer: JuteWriter) => void): Buffer {
    const writer = new JuteWriter();
    writer.writeInt(PacketType.REQUEST);
    writer.writeLong(-1);
    write(writer);
    return Buffer.from(writer.bytes());
  }
  const rejections: [string, Buffer, string][] = [
    ["data that is too long", packet((w) => w.writeInt(packetDataBytesMax() + 1)), "Unreasonable length"],
    ["data of negative length", packet((w) => w.writeInt(-2)), "Unreasonable length = -2"],
    [
      "too many ids",
      packet((w) => {
        w.writeInt(-1);
        w.writeInt(AUTHINFO_COUNT_MAX + 1);
      }),
      "ids in the authinfo",
    ],
    [
      "an id that is too long",
      packet((w) => {
        w.writeInt(-1);
        w.writeInt(1);
        w.writeInt(0x7fff_ffff);
      }),
      "of the id of a packet",
    ],
    ["F63: TLS", Buffer.from("16030100c8010000c40303aaaaaaaaaaaaaaaaaaaa", "hex"), "it speaks TLS"],
    ["F63: SASL", Buffer.from("5f2435013501edcc0000000000000000", "hex"), "it authenticates by SASL"],
  ];

  it.each(rejections)("%s is rejected as soon as it is announced", (_, bytes, message) => {
    const stream = new QuorumStream();
    stream.push(bytes);
    expect(() => stream.next()).toThrow(message);
    const slow = new QuorumStream();
    expect(() => {
      for (const byte of bytes) {
        slow.push(Buffer.of(byte));
        slow.next();
      }
    }).toThrow(JuteError);
  });

  it("rejects a zxid whose epoch does not fit in a double", () => {
    const stream = new QuorumStream();
    stream.push(Buffer.from("000000027fffffffffffffffffffffffffffffff", "hex"));
    expect(() => stream.next()).toThrow(JuteError);
  });

  it("rejects a snapshot that is not followed by the signature", () => {
    const stream = new QuorumStream();
    const bytes = Buffer.from("00000000000000000000000000000000ffffffffffffffff", "hex");
    const nodes = Buffer.concat([
      bytes,
      Buffer.alloc(60),
      Buffer.from("000000012f0000000a42656e4973486572650000", "hex"),
    ]);
    stream.expectSnapshot(new SnapshotDecoder(newDatabase(), { isBare: true }));
    stream.push(nodes);
    expect(() => stream.next()).toThrow("not followed by its signature");
  });

  it.each([
    ["a negative number of sessions", "ffffffff", "-1 as the number of entries of the sessions"],
    ["more sessions than there can be", "01000001", "16777217 as the number of entries of the sessions"],
    ["text", "474554202f", "1195725856 as the number of entries of the sessions"],
    ["as many ACL lists", "00000000474554202f", "1195725856 as the number of entries of the ACL map"],
  ])("rejects an invalid snapshot: %s", (_what, bytes, reported) => {
    const stream = new QuorumStream();
    stream.expectSnapshot(new SnapshotDecoder(newDatabase(), { isBare: true }));
    stream.push(Buffer.from(bytes, "hex"));
    expect(() => stream.next()).toThrow(reported);
  });
});

it("a large packet in small chunks is reassembled without rescanning (C15)", () => {
  const data = Buffer.alloc(1_500_000, 7);
  const authinfo = Array.from({ length: 500 }, (_, i) => ({
    scheme: "digest",
    id: `user${i}:${"x".repeat(300)}`,
  }));
  const bytes = Buffer.from(QuorumPacket.encode({ type: 1, zxid: zx(-1), data, authinfo }));
  const stream = new QuorumStream();
  let received: QuorumPacket | undefined;
  for (let at = 0; at < bytes.length; at += 7) {
    stream.push(bytes.subarray(at, at + 7));
    const next = stream.next();
    if (next !== undefined && next !== SNAPSHOT_END) received = next;
  }
  expect(received!.authinfo).toEqual(authinfo);
  expect(Buffer.from(received!.data!).equals(data)).toBe(true);
});
