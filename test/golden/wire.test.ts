import { describe, expect, it } from "vitest";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { ustring, vector } from "../../src/protocol/record.ts";
import { zk } from "../support/core/core-client.ts";
import { CoreHarness, connectPayload, type HarnessClient } from "../support/core/core-harness.ts";
import { type CapturedExchange, clientExchanges } from "../support/data/vectors.ts";

/**
 * Replays the conversations of client-protocol 14 against our state machine: the same requests must get the same bytes.
 * Its clocks are set to those of the recorded server, so ids and times need no masking. Where 3.10 differs from the
 * recorded 3.8 server we follow 3.10, and this file adjusts the expected bytes.
 */

const exchanges = new Map(clientExchanges().map((exchange) => [exchange.id, exchange]));

function exchange(id: string): CapturedExchange {
  const found = exchanges.get(id);
  if (found === undefined) throw new Error(`${id} is not in client-frames.txt`);
  return found;
}

const hex = (frames: readonly Buffer[]): string[] => frames.map((frame) => frame.toString("hex"));

interface Difference {
  /** Zxid that 3.10 puts into the notification's header, where 3.8 has -1. */
  readonly notificationZxid?: bigint;
  /** The body begins with names whose order is unspecified. */
  readonly hasChildren?: boolean;
}

function sortChildren(frame: Buffer): Buffer {
  const reader = new JuteReader(frame);
  reader.position = 16;
  const children = vector(ustring).read(reader)!;
  const writer = new JuteWriter();
  writer.writeRaw(frame.subarray(0, 16));
  vector(ustring).write(writer, [...children].sort());
  writer.writeRaw(frame.subarray(reader.position));
  return writer.take(0);
}

function replay(client: HarnessClient, id: string, difference: Difference = {}): void {
  const { frames, isClosedByServer } = exchange(id);
  for (const frame of frames) if (frame.from === "client") client.send(frame.payload);
  let expected: Buffer[] = frames
    .filter((frame) => frame.from === "server")
    .map((frame) => Buffer.from(frame.payload));
  let actual: Buffer[] = client.frames.splice(0);
  if (difference.notificationZxid !== undefined) expected[0]!.writeBigInt64BE(difference.notificationZxid, 4);
  if (difference.hasChildren) {
    expected = expected.map(sortChildren);
    actual = actual.map(sortChildren);
  }
  expect(hex(actual), id).toEqual(hex(expected));
  expect(client.isClosed, `${id}: closed`).toBe(isClosedByServer);
}

/** The elapsed ms at which the recorded server created its first session, so that ids begin with 0x010000309d130000. */
const RECORDED_ELAPSED_MS = 0x309d13;
const T = 0x1a1fd044a00;

/** Wall clock ms of the recorded txns whose time shows in a Stat. */
const TIMES: Record<string, number> = {
  G5: T + 0x27,
  G6: T + 0x36,
  G7: T + 0x38,
  G8: T + 0x3b,
  G10: T + 0x44,
  G14: T + 0x48,
  G16: T + 0x4b,
  G27: T + 0x59,
};

const DIFFERENCES: Record<string, Difference> = {
  G14: { notificationZxid: 0xbn },
  G16: { notificationZxid: 0xcn },
  G18: { hasChildren: true },
  G19: { hasChildren: true },
  G20: { notificationZxid: 0xdn },
  G31: { notificationZxid: 0x13n },
};

describe("conversations recorded on 3.8.0 (client-protocol 14)", () => {
  const harness = new CoreHarness({
    startedAt: { elapsedMs: RECORDED_ELAPSED_MS, wallMs: T },
    server: { tickTimeMs: 1000, hasExtendedTypes: true },
  });
  const main = harness.open();

  it("G1: a new session", () => replay(main, "G1"));

  it("G2, G3: a second session without the readOnly byte, and its close", () => {
    const second = harness.open();
    replay(second, "G2");
    replay(second, "G3");
  });

  for (let n = 4; n <= 42; n++) {
    const id = `G${n}`;
    it(`${id}: ${exchange(id).title}`, () => {
      if (TIMES[id] !== undefined) harness.setWall(TIMES[id]);
      replay(main, id, DIFFERENCES[id]);
    });
  }

  for (const id of ["G43", "G44"]) {
    it(`${id}: ${exchange(id).title}, on a new connection`, () => replay(harness.connect(), id));
  }

  it("G45: reconnect of the same session", () => {
    replay(harness.open(), "G45");
    expect(main.isClosed, "the connection that had it is closed").toBe(true);
  });

  it("G46: reconnect with a wrong password; unlike in Apache, the healthy connection stays open", () => {
    replay(harness.open(), "G46");
  });

  it("G47: reconnect of an expired session", () => {
    const client = harness.connect(2000);
    expect(client.sessionId.key).toBe("10000309d130004");
    harness.drop(client.id);
    harness.advance(4000);
    replay(harness.open(), "G47");
  });

  it("G48: a client that has seen a later zxid than the server", () => replay(harness.open(), "G48"));

  it("every logged digest is correct", () => {
    expect(harness.digestMismatches).toEqual([]);
    expect(harness.log.length).toBeGreaterThan(20);
  });

  // G49 and G50 are exchanges with a server that has a SASL login; this machine has none. G51 is a
  // read-only server that leaves its client hanging, which we do not copy (client-protocol 15 #8).
});

describe("conversations recorded on 3.10.0-SNAPSHOT (client-protocol 14.1)", () => {
  const harness = new CoreHarness({ startedAt: { elapsedMs: 1, wallMs: 0x1a1fd053bf8 } });
  const client = harness.connect();
  expect(zk.create(client, "/h", { data: Buffer.from("v0") })).toBe(0);
  expect(zk.getData(client, "/h", true)).toBe(0);

  it("G52: the header of a notification carries the zxid", () => {
    harness.setWall(0x1a1fd053c00);
    replay(client, "G52");
  });

  it("G53: create2 in a multi returns type 15 and a Stat", () => {
    harness.setWall(0x1a1fd053c07);
    replay(client, "G53");
  });

  it("G54: check outside a multi is rejected", () => replay(harness.connect(), "G54"));

  it("G55: an event of setWatches keeps zxid -1", () => replay(client, "G55"));
});

describe("the comparison itself", () => {
  it("fails for a frame that differs from the recording", () => {
    const harness = new CoreHarness();
    const client = harness.open();
    client.send(connectPayload());
    expect(() => replay(client, "G4")).toThrow();
  });

  it("every conversation is replayed or explicitly excluded", () => {
    const replayed = [...Array.from({ length: 48 }, (_, i) => `G${i + 1}`), ...["G52", "G53", "G54", "G55"]];
    const leftOut = ["G49", "G50", "G51"];
    expect([...replayed, ...leftOut].sort()).toEqual([...exchanges.keys()].sort());
    expect(exchange("G30").frames[0]!.payload.readInt32BE(4)).toBe(OpCode.addWatch);
  });
});
