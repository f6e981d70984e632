import { expect, test, vi } from "vitest";
import type { MoverOptions } from "../../../src/client/move/mover-io.ts";
import { ServerProbes } from "../../../src/client/move/server-probes.ts";
import { SessionMover } from "../../../src/client/move/session-mover.ts";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { encodeConnectRequest, writeConnectResponse } from "../../../src/protocol/handshake.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import {
  MOVE_XID,
  MoveNotice,
  PROBE_STAYS_OPEN,
  writeLoginNotice,
  writeMoveTrailer,
} from "../../../src/protocol/move-wire.ts";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

const [A, B, C] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
  { host: "c", port: 1 },
];
const HANDSHAKE = { protocolVersion: 0, timeOut: 12_000, passwd: new Uint8Array(16), readOnly: false };
const NOTHING = Buffer.alloc(0);

function framed(write: (writer: JuteWriter) => void): Buffer {
  const [payload, whole] = [new JuteWriter(), new JuteWriter()];
  write(payload);
  whole.writeBuffer(payload.bytes());
  return Buffer.from(whole.bytes());
}

const ints = (...values: number[]) =>
  framed((writer) => {
    for (const value of values) writer.writeInt(value);
  });
const reply = (xid: number, err = 0) => ints(xid, 0, 0, err);
const write = (xid: number) => ints(xid, OpCode.delete);
const notice = (name: keyof typeof MoveNotice, value = 0) => ints(MOVE_XID, 0, 0, MoveNotice[name], value);
const grant = (timeOut = HANDSHAKE.timeOut, offersMoves = true) =>
  framed((writer) => {
    writeConnectResponse(writer, { ...HANDSHAKE, timeOut, sessionId: new Int64(0, 1) }, true);
    if (offersMoves) writeMoveTrailer(writer, 1000);
  });

/** A mover that has dialled A. Each input returns the work that it causes. */
function dialled(options: Partial<MoverOptions> = {}) {
  const limits = { requestBytesMax: 1000, replyBytesMax: 1000, watchBytesMax: 1000 };
  const mover = new SessionMover({ server: A, servers: () => [A, B, C], ...limits, ...options });
  const step = (input: () => void) => {
    input();
    mover.checkInvariants();
    const ready = mover.takeReady();
    return {
      ...ready,
      toServer: Buffer.concat(ready.toServer),
      toApplication: Buffer.concat(ready.toApplication),
    };
  };
  const link = {
    nowMs: 0,
    send: (...frames: Uint8Array[]) => step(() => mover.fromApplication(Buffer.concat(frames), link.nowMs)),
    receive: (...frames: Uint8Array[]) => step(() => mover.fromServer(Buffer.concat(frames), link.nowMs)),
    open: () => step(() => mover.opened(link.nowMs)),
    lose: () => step(() => mover.lost({ kind: "lost", message: "closed" }, link.nowMs)),
    finishLogin: () => step(() => mover.loginStepped({ kind: "done" }, link.nowMs)),
    accept(...frames: Uint8Array[]) {
      link.open();
      return link.receive(grant(), ...frames);
    },
  };
  link.send(
    framed((writer) =>
      writer.writeRaw(encodeConnectRequest({ ...HANDSHAKE, lastZxidSeen: ZXID_ZERO, sessionId: NO_SESSION })),
    ),
  );
  return link;
}

function connected(options?: Partial<MoverOptions>) {
  const link = dialled(options);
  link.accept(notice("position"));
  return link;
}

test("a server without moves gets the early requests, and incomplete frames pass in both directions", () => {
  const link = dialled();
  const [early, part] = [[write(1), write(2), write(3).subarray(0, 6)], reply(1).subarray(0, 9)];
  link.send(...early);
  link.open();
  const plain = grant(HANDSHAKE.timeOut, false);
  expect(link.receive(plain, part)).toMatchObject({
    toServer: Buffer.concat(early),
    toApplication: Buffer.concat([plain, part]),
  });
});

test("a planned move waits for every reply, and the held requests follow on the next server", () => {
  const link = connected();
  for (const next of [B, A]) {
    link.send(write(1), write(2));
    expect(link.receive(notice("leave"), reply(1)).dial).toBeUndefined();
    expect(link.send(write(3)).toServer).toEqual(NOTHING);
    expect(link.receive(reply(2)).dial).toBe(next);
    link.accept();
    expect(link.receive(notice("resumed")).toServer).toEqual(write(3));
    link.receive(reply(3));
  }
});

test("held requests are sent to the same server if the lease no longer allows a planned move", () => {
  const link = connected();
  link.send(write(1));
  link.receive(notice("leave"));
  link.send(write(2));
  link.nowMs = 10_000;
  expect(link.receive(reply(1))).toMatchObject({ dial: undefined, toServer: write(2) });
});

test("a replay that breaks within a frame continues on another server, and only the remaining requests are repeated", () => {
  const link = connected();
  link.send(write(1), write(2), write(3));
  link.lose();
  link.send(write(4));
  expect(link.accept(reply(1), reply(2).subarray(0, 9)).toApplication).toEqual(reply(1));
  expect(link.lose().dial).toBe(C);
  expect(link.accept(reply(2)).toApplication).toEqual(reply(2));
  expect(link.receive(notice("resumed")).toServer).toEqual(Buffer.concat([write(3), write(4)]));
});

test("each server must accept every credential, and the application sees none of those replies", () => {
  const link = connected();
  link.send(ints(Xid.auth, OpCode.auth, 1), ints(Xid.auth, OpCode.auth, 2), write(1));
  const accepted = reply(Xid.auth);
  link.receive(accepted, accepted);
  link.lose();
  expect(link.accept(accepted, reply(Xid.auth, ErrorCode.AUTHFAILED))).toMatchObject({
    dial: C,
    toServer: NOTHING,
    toApplication: NOTHING,
  });
  expect(link.accept(accepted, accepted, reply(1)).toApplication).toEqual(reply(1));
});

test("a move passes over a server that grants another timeout, and ends at one that reports an expiry", () => {
  const link = connected();
  link.lose();
  link.open();
  expect(link.receive(grant(6000)).dial).toBe(C);
  link.open();
  expect(link.receive(grant(0)).ended?.message).toContain("expired");
});

test.each([true, false])(
  "a displaced session moves again only if a handshake of its own is unanswered: %s",
  (isUnanswered) => {
    const link = connected();
    link.lose();
    if (isUnanswered) link.open();
    link.lose();
    link.accept(notice("resumed"), notice("displaced"));
    expect(link.lose().ended === undefined).toBe(isUnanswered);
  },
);

test.each([
  [false, 10_999, true],
  [false, 11_000, false],
  [true, 7999, true],
  [true, 8000, false],
])(
  "a session (proxied: %s) whose server closes after %i ms of silence moves: %s",
  (isProxied, nowMs, moves) => {
    expect(Object.assign(connected({ isProxied }), { nowMs }).lose().ended === undefined).toBe(moves);
  },
);

test("the confirmation of a login by one server does not count for the next", () => {
  const link = connected({ login: { kind: "matched", matches: () => true } });
  const loggedIn = new JuteWriter();
  writeLoginNotice(loggedIn, "ann");
  link.send(ints(1, OpCode.sasl, 0));
  link.receive(loggedIn.bytes(), reply(1));
  link.lose();
  link.accept(loggedIn.bytes());
  expect(link.finishLogin().failed).toBeUndefined();
  link.lose();
  link.accept();
  expect(link.finishLogin().failed?.message).toContain("has not confirmed the login");
});

test("a probe's connection is handed over if its own server has accepted, even in pieces, and it is still open", () => {
  const ports = new ManualPorts();
  const probes = new ServerProbes(ports.dial.bind(ports), { isUseful: () => true, settled() {} });
  probes.send({ servers: [A, B, C], endsMs: 1000 }, 0);
  for (const { handler } of ports.dialed) handler.opened();
  for (const { handler } of ports.dialed.slice(1))
    for (const byte of notice("ready", PROBE_STAYS_OPEN)) handler.received(Uint8Array.of(byte));
  ports.dialed[1]!.handler.closed({ kind: "lost", message: "" });
  const handler = { opened() {}, received: vi.fn(), closed() {} };
  expect([A, B, C].filter((server) => probes.take(server, handler))).toEqual([C]);
  probes.close();
  ports.dialed[2]!.handler.received(grant());
  expect(handler.received).toHaveBeenCalledWith(grant());
  expect([0, 2].map((at) => ports.dialed[at]!.isClosed)).toEqual([true, false]);
});
