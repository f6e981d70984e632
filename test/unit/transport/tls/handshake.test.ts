import { expect, test, vi } from "vitest";
import { TlsHandshake } from "../../../../src/transport/tls/handshake.ts";
import {
  CLOSED,
  handshakeRejection,
  oneLine,
  suggestsPlainPort,
} from "../../../../src/transport/tls/rejection.ts";
import { rejectionNote } from "../../../../src/transport/tls/rejection-note.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";

test.each([
  ["finish", []],
  ["cancel", ["destroy"]],
  ["fail", ["end"]],
] as const)("after %s, nothing else has an effect", (first, closes) => {
  const [socket, timer, failed, cleanup] = [new FakeSocket().pause(), new ManualTimer(), vi.fn(), vi.fn()];
  const handshake = new TlsHandshake(socket, { failed, succeeded() {} }, timer);
  handshake.atEnd(cleanup);
  handshake.setDeadline();
  handshake.setDeadline();
  for (const call of [first, "cancel", "fail"] as const) handshake[call](CLOSED, Buffer.of(1));
  socket.emit("close");
  expect([socket.closes, socket.isReading, timer.count, handshake.finish()]).toEqual([
    closes,
    first === "fail",
    0,
    false,
  ]);
  expect(failed).toHaveBeenCalledTimes(first === "fail" ? 1 : 0);
  expect(cleanup).toHaveBeenCalledOnce();
});

test.each([
  ["EPIPE", "", true],
  ["ECONNRESET", "", true],
  ["EPROTO", "wrong version number", true],
  ["ECONNRESET", "alert unknown ca", false],
  ["EPROTO", "other", false],
])("%s %s suggests a plain port: %s", (code, message, expected) => {
  expect(suggestsPlainPort(handshakeRejection({ name: "", code, message }))).toBe(expected);
});

test("quoted text is one short line", () => {
  expect([oneLine(" a\r\nb\u2028c\n"), oneLine("x".repeat(999)).length]).toEqual(["a, b, c", 300]);
});

test("a rejection note is an incomplete frame, which other programs never parse", () => {
  const note = rejectionNote("WRONG_HOST");
  expect(4 + note.readInt32BE()).toBe(note.length + 1);
});
