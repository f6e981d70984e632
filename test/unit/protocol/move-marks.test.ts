import { expect, it } from "vitest";
import { FRAME_HEADER_BYTES } from "../../../src/protocol/frame.ts";
import { decodeConnectRequest, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import {
  encodeMoveHandshake,
  encodeMoveProbe,
  hasMoveMarks,
  isMoveProbe,
  MoveIntent,
  MoveNotice,
  moveIntentOf,
  probeReplyOf,
  removeMoveMarks,
  writeLoginNotice,
  writeMoveNotice,
} from "../../../src/protocol/move-wire.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";

it("a connection that begins with a probe uses the extension, because a move may follow", () => {
  expect(hasMoveMarks(encodeMoveProbe().subarray(FRAME_HEADER_BYTES))).toBe(true);
});

const PROBE = decodeConnectRequest(encodeMoveProbe().subarray(FRAME_HEADER_BYTES)).record;
const RENEWAL = { ...PROBE, sessionId: new Int64(1, 0), passwd: Buffer.alloc(16, 7) };
const withTrailer = (text: string) =>
  Buffer.concat([encodeConnectRequest(RENEWAL), Buffer.from(text, "latin1")]);

it("a request for an existing session is never a probe", () => {
  expect([PROBE, { ...PROBE, sessionId: RENEWAL.sessionId }].map(isMoveProbe)).toEqual([true, false]);
});

it("a move replaces an earlier intent, and keeps all other fields", () => {
  const others = "NAME\0\0\0\x01anone\0\0\0\0";
  expect(
    encodeMoveHandshake(RENEWAL, MoveIntent.move, withTrailer(`move\0\0\0\x04\0\0\0\x01${others}`)),
  ).toEqual(withTrailer(`move\0\0\0\x04\0\0\0\x02${others}`));
});

it.each([
  "move\0\0\0\x05\0\0\0\x02x",
  "move\0\0\0\x05\0\0\0\x02",
  "move\0\0\0\x04\0\0\0\x03",
  "move\xff\xff\xff\xf8",
])("the trailer %j has no intent", (trailer) => {
  expect(moveIntentOf(RENEWAL, withTrailer(trailer))).toBe(MoveIntent.none);
});

it.each([RENEWAL, { ...PROBE, passwd: Buffer.alloc(16) }])(
  "removing the marks leaves the request and the client's name (%#)",
  (record) => {
    const writer = new JuteWriter();
    writer.writeBuffer(encodeMoveHandshake(record, MoveIntent.negotiate, withTrailer("NAME\0\0\0\x01a")));
    removeMoveMarks(writer.bytes());
    const payload = writer.bytes().subarray(FRAME_HEADER_BYTES);
    expect(hasMoveMarks(payload)).toBe(false);
    expect(decodeConnectRequest(payload)).toMatchObject({ record, clientName: "a" });
  },
);

it("only the notice ready accepts a probe", () => {
  const journalStart = makeZxid(3, 2 ** 31);
  for (const notice of Object.values(MoveNotice)) {
    const writer = new JuteWriter();
    writeMoveNotice(writer, notice, journalStart, 1);
    expect(probeReplyOf(writer.bytes())).toEqual(notice === MoveNotice.ready ? { journalStart } : undefined);
  }
});

it("login notices are framed in bytes, also behind other output", () => {
  const users = ["ann", "jürgen", ""];
  const writer = new JuteWriter();
  for (const user of users) writeLoginNotice(writer, user);
  const frames = new JuteReader(writer.bytes());
  expect(users.map(() => new JuteReader(frames.readBuffer()!.subarray(16)).readString())).toEqual(users);
});
