import { describe, expect, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import type { MoverOptions } from "../../../../src/client/move/mover-io.ts";
import { ServerProbes } from "../../../../src/client/move/server-probes.ts";
import { SessionMover } from "../../../../src/client/move/session-mover.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { encodeConnectRequest, writeConnectResponse } from "../../../../src/protocol/handshake.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import {
  MOVE_XID,
  MoveNotice,
  writeLoginNotice,
  writeMoveTrailer,
} from "../../../../src/protocol/move-wire.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { NO_SESSION } from "../../../../src/protocol/session-id.ts";
import { ZXID_ZERO, type Zxid } from "../../../../src/protocol/zxid.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { override } from "../../../support/override.ts";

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
    mover,
    nowMs: 0,
    tick: () => step(() => mover.tick((link.nowMs = mover.nextDeadline))),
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
    for (const byte of notice("ready")) handler.received(Uint8Array.of(byte));
  ports.dialed[1]!.handler.closed({ kind: "lost", message: "" });
  const handler = { opened() {}, received: vi.fn(), closed() {} };
  expect([A, B, C].filter((server) => probes.take(server, handler))).toEqual([C]);
  probes.close();
  ports.dialed[2]!.handler.received(grant());
  expect(handler.received).toHaveBeenCalledWith(grant());
  expect([0, 2].map((at) => ports.dialed[at]!.isClosed)).toEqual([true, false]);
});

describe("a return to a preferred server", () => {
  function away(leaseMs: number) {
    const link = connected({
      preference: { includes: (server) => server === C, rng: override(createPrng(1), { below: () => 0 }) },
      watchBytesMax: 2 ** 24,
    });
    link.receive(notice("position", leaseMs));
    return {
      link,
      accept: (journalStart = 0) => link.mover.probeAccepted(C, journalStart as Zxid, link.nowMs),
    };
  }

  test("follows a probe of a server that can replay, and the last reply", () => {
    const { link, accept } = away(60_000);
    expect(accept()).toBe(false);
    expect(link.tick().probes).toEqual({ servers: [C], endsMs: 14_000 });
    link.send(write(1));
    expect([accept(1), accept(0)]).toEqual([false, true]);
    link.nowMs += 30;
    expect(link.receive(reply(1)).dial).toBe(C);
    expect(link.accept(notice("resumed")).moved).toEqual({ server: C, pauseMs: 30 });
    expect(link.mover.nextDeadline).toBe(Infinity);
  });

  test.each([11_000, 11_500])("is tried again soon if the lease ends at %i ms", (leaseMs) => {
    const { link, accept } = away(leaseMs);
    if (link.tick().probes !== undefined) link.nowMs++;
    accept();
    expect(link.mover).toMatchObject({ isMoving: false, nextDeadline: link.nowMs + 500 });
  });

  test("is not tried with very many watches, and a silent server is not left either", () => {
    const { link } = away(60_000);
    for (let xid = 1; xid < 1300; xid++) {
      link.send(
        framed((writer) => {
          writer.writeInt(xid);
          writer.writeInt(OpCode.exists);
          writer.writeString(`/${xid}`.padEnd(900, "a"));
          writer.writeBoolean(true);
        }),
      );
      link.receive(reply(xid));
    }
    expect(link.tick().probes).toBeUndefined();
    link.send(write(1), write(2));
    link.receive(reply(1));
    expect([link.tick().probes, link.mover.isMovable]).toEqual([undefined, true]);
  });
});

test("during a move all requests count as buffered, and pings go first afterwards", () => {
  const [link, ping] = [connected(), ints(Xid.ping, OpCode.ping)];
  link.send(write(1));
  link.lose();
  link.send(write(2), ping, write(3).subarray(0, 3));
  expect(link.mover.bufferedBytes).toBe(27);
  link.accept(notice("leave"));
  expect(link.receive(notice("resumed")).toServer).toEqual(Buffer.concat([ping, write(1), write(2)]));
});

test("a session with one address stays until its server closes", () => {
  expect(connected({ servers: () => [A] }).receive(notice("leave")).dial).toBeUndefined();
});

test("a move passes over another service, and ends at a server that closes on purpose", () => {
  const link = connected();
  link.lose();
  link.open();
  expect(link.receive(Buffer.from("HTTP")).dial).toBe(C);
  expect(link.accept(notice("stay")).ended?.message).toContain("on purpose");
});

test.each(["timeout", "retry", "failed", "declined"] as const)(
  "a server is asked again after a transient failure only: %s",
  (kind) => {
    const link = connected({ login: { kind: "repeated" } });
    link.lose();
    if (kind === "timeout") link.tick();
    else if (kind === "declined") expect(link.accept(notice("declined")).login).toBeUndefined();
    else {
      link.accept();
      link.mover.loginStepped({ kind, message: "" }, link.nowMs);
    }
    for (const _ of [C, A]) link.lose();
    expect(link.tick().dial).toBe(kind === "timeout" || kind === "retry" ? B : C);
  },
);

test("a move that times out names the last rejection and the last silent server", () => {
  const link = connected();
  link.lose();
  link.accept(notice("declined", 2));
  link.tick();
  expect(link.tick().ended).toMatchObject({
    silentServer: A,
    message: expect.stringContaining("b:1 no longer has"),
  });
});

test("a request that closes one connection after another ends the moves", () => {
  const link = connected();
  link.send(write(1));
  for (const _ of [1, 2, 3]) {
    expect(link.lose().ended).toBeUndefined();
    link.accept(notice("resumed"));
  }
  expect(link.lose().ended).toBeDefined();
});

test("a lease counts from the pending request, however late its notice is read", () => {
  const link = connected();
  link.send(write(1));
  link.nowMs = 20_000;
  link.receive(notice("position", 11_000));
  expect(link.lose().ended).toBeDefined();
});

test("the read timeout of a proxied application counts from its last reply, and ends a move", () => {
  const link = connected({ isProxied: true });
  link.send(write(1));
  link.nowMs = 1000;
  link.receive(reply(1));
  link.nowMs = 8999;
  expect(link.lose().dial).toBe(B);
  link.nowMs++;
  expect(link.open().ended).toBeDefined();
});

test("a move beyond the lease ends as soon as the previous connection closes", () => {
  const link = connected();
  link.send(write(1));
  link.nowMs = 9000;
  link.receive(reply(1), notice("leave"));
  link.mover.previousLost(11_000);
  expect(link.mover.takeReady().ended).toBeDefined();
});

test("the heartbeats of one server are not expected from the next", () => {
  const link = connected();
  link.receive(notice("heartbeat", 200), notice("leave"));
  link.accept(notice("resumed"));
  expect(link.mover.nextDeadline).toBe(Infinity);
});

test("a new session inherits nothing from one that was lost during its login", () => {
  const link = connected({ isProxied: true, login: { kind: "lent" } });
  link.lose();
  expect(link.mover).toMatchObject({ sessionId: undefined, nextDeadline: 12_000 });
  link.accept();
  link.finishLogin();
  expect(link.mover.isMovable).toBe(false);
});

test("a probe ends at its deadline, or if it is not taken, and a taken one reports its close", () => {
  const ports = new ManualPorts();
  const probes = new ServerProbes(ports.dial.bind(ports), { isUseful: () => true, settled() {} });
  probes.send({ servers: [A, B, C, { host: "d", port: 1 }], endsMs: 1000 }, 0);
  for (const { handler } of ports.dialed) handler.opened();
  for (const at of [0, 1, 2]) ports.dialed[at]!.handler.received(notice(at === 0 ? "leave" : "ready"));
  const handler = { opened() {}, received() {}, closed: vi.fn() };
  expect([A, B].filter((server) => probes.take(server, handler))).toEqual([B]);
  for (const nowMs of [999, 1000]) {
    probes.send({ servers: [], endsMs: 2000 }, nowMs);
    expect(ports.dialed.map(({ isClosed }) => isClosed)).toEqual([true, false, true, nowMs === 1000]);
  }
  ports.dialed[1]!.handler.closed({ kind: "lost", message: "" });
  expect(handler.closed).toHaveBeenCalledOnce();
});
