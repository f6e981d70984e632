import { describe, expect, it, vi } from "vitest";
import type { ClientLinkHandler, ExternalLogin } from "../../../../src/client/client-ports.ts";
import { MovingLink, type MovingLinkOptions } from "../../../../src/client/move/moving-link.ts";
import { Negotiation } from "../../../../src/client/move/negotiation.ts";
import { SessionLinks } from "../../../../src/client/move/session-links.ts";
import { encodeConnectRequest, writeConnectResponse } from "../../../../src/protocol/handshake.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import {
  MoveIntent,
  MoveNotice,
  moveIntentOf,
  writeMoveNotice,
  writeMoveTrailer,
} from "../../../../src/protocol/move-wire.ts";
import { NO_SESSION } from "../../../../src/protocol/session-id.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { idleConnection } from "../../../support/clients/idle-client.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { override } from "../../../support/override.ts";

const HANDSHAKE = { protocolVersion: 0, timeOut: 4000, passwd: new Uint8Array(16), readOnly: false };
const BYTES_MAX = 2 ** 20;

function framed(payload: Uint8Array): Uint8Array {
  const writer = new JuteWriter();
  writer.writeBuffer(payload);
  return writer.bytes();
}

/** Opens a connection, grants the session with an offer of moves, and sends these notices in one piece. */
function accept(handler: ClientLinkHandler, ...notices: MoveNotice[]): void {
  handler.opened();
  const writer = new JuteWriter();
  writeConnectResponse(writer, { ...HANDSHAKE, sessionId: new Int64(0, 1) }, true);
  writeMoveTrailer(writer, BYTES_MAX);
  handler.received(framed(writer.take()));
  for (const notice of notices) writeMoveNotice(writer, notice, ZXID_ZERO, 0);
  handler.received(writer.take());
}

function opened(): ManualPorts {
  const servers = ["a", "b", "c"].map((host) => ({ host, port: 2181 }));
  const ports = new ManualPorts();
  const limits = { requestBytesMax: BYTES_MAX, replyBytesMax: BYTES_MAX, watchBytesMax: BYTES_MAX };
  const link = new MovingLink({ server: servers[0]!, servers: () => servers, ...limits }, ports, {
    opened() {},
    received() {},
    closed: ({ message }) => expect.unreachable(message),
  });
  link.write(framed(encodeConnectRequest({ ...HANDSHAKE, lastZxidSeen: ZXID_ZERO, sessionId: NO_SESSION })));
  return ports;
}

it("probes the other servers before two announced heartbeats have been missed", () => {
  const ports = opened();
  const { handler } = ports.dialed[0]!;
  accept(handler, MoveNotice.position);
  const writer = new JuteWriter();
  writeMoveNotice(writer, MoveNotice.heartbeat, ZXID_ZERO, 200);
  handler.received(writer.take());
  while (ports.dialed.length === 1 && ports.nowMs < 400) ports.tick();
  expect(ports.nowMs).toBeGreaterThan(200);
  expect(ports.nowMs).toBeLessThan(400);
});

it("probes one server first, and ends the other probes that are still connecting once it is ready", () => {
  const ports = opened();
  const links = ports.dialed;
  const notify = (at: number, notice: MoveNotice, value: number) => {
    const writer = new JuteWriter();
    writeMoveNotice(writer, notice, ZXID_ZERO, value);
    links[at]!.handler.received(writer.take());
  };
  accept(links[0]!.handler, MoveNotice.position);
  notify(0, MoveNotice.heartbeat, 200);
  for (const [before, after] of [
    [1, 2],
    [2, 4],
  ]) {
    while (links.length === before) ports.tick();
    expect(links).toHaveLength(after!);
  }
  links[1]!.handler.opened();
  notify(1, MoveNotice.ready, 0);
  expect(links.map(({ isClosed }) => isClosed)).toEqual([false, false, true, true]);
});

it("keeps the latest connection open if the server that a session arrives at asks it to leave at once", () => {
  const links = opened().dialed;
  const open = () => links.map(({ isClosed }) => !isClosed);

  accept(links[0]!.handler, MoveNotice.position, MoveNotice.leave);
  expect(open()).toEqual([true, true]);
  accept(links[1]!.handler, MoveNotice.resumed, MoveNotice.leave);
  expect(open()).toEqual([false, true, true]);
  accept(links[2]!.handler, MoveNotice.resumed);
  expect(open()).toEqual([false, false, true]);
});

const REQUEST = { ...HANDSHAKE, lastZxidSeen: ZXID_ZERO, sessionId: NO_SESSION };
const LOST = { kind: "lost", message: "" } as const;
const [A, B] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
];

describe("a link for a new session", () => {
  function start(options: Partial<MovingLinkOptions> = {}) {
    const ports = new ManualPorts();
    const handler = { opened() {}, received: vi.fn(), closed() {}, resolved: vi.fn() };
    const limits = { requestBytesMax: BYTES_MAX, replyBytesMax: BYTES_MAX, watchBytesMax: BYTES_MAX };
    const link = new MovingLink(
      { server: A, servers: () => [A, B], isNewSession: true, ...limits, ...options },
      ports,
      handler,
    );
    link.write(framed(encodeConnectRequest(REQUEST)));
    const server = () => ports.dialed.at(-1)!.handler;
    const heartbeat = (intervalMs: number) => {
      const writer = new JuteWriter();
      writeMoveNotice(writer, MoveNotice.heartbeat, ZXID_ZERO, intervalMs);
      ports.dialed[0]!.handler.received(writer.take());
    };
    return { link, ports, handler, server, heartbeat };
  }

  it("hedges and reports lookups only for its first connection, and logs in anew on each", () => {
    const login = vi.fn((): ExternalLogin => ({ step: () => ({ kind: "done" }), close() {} }));
    const { link, ports, handler, server } = start({ login: { kind: "lent", start: login } });
    ports.tick();
    accept(server(), MoveNotice.position);
    expect(link.server).toBe(B);
    server().closed(LOST);
    server().resolved?.(2);
    expect([ports.timers.size, handler.resolved.mock.calls]).toEqual([1, []]);
    accept(server(), MoveNotice.resumed);
    expect([link.server, link.isMovable, login.mock.calls.length]).toEqual([A, true, 2]);
    link.close();
    expect(link.isMovable).toBe(false);
  });

  it.each([true, false])("probes during a silence, unless reading is paused: %s", (isPaused) => {
    const { ports, server, heartbeat } = start({ isReadingPaused: () => isPaused });
    accept(server(), MoveNotice.position);
    for (const intervalMs of [400, 200]) heartbeat(intervalMs);
    expect(ports.timers.size).toBe(1);
    ports.tick();
    expect(ports.dialed).toHaveLength(isPaused ? 1 : 3);
    heartbeat(200);
    expect(ports.dialed.filter(({ isClosed }) => !isClosed)).toHaveLength(1);
  });

  it("tells our client which server has won, and plans a return only once the client is connected", () => {
    const ports = new ManualPorts();
    const machine = override(idleConnection().machine, {
      options: { movesSession: true, preferredServers: [A], replyBytesMax: BYTES_MAX },
      targets: [A, B],
    });
    const handler = { opened() {}, received() {}, closed() {}, moved: vi.fn() };
    const link = new SessionLinks(machine, ports).dial(A, handler);
    link.write(framed(encodeConnectRequest(REQUEST)));
    ports.tick();
    accept(ports.dialed[1]!.handler, MoveNotice.position);
    expect([handler.moved.mock.calls, ports.timers.size]).toEqual([[[B, 0]], 0]);
    override(machine, { server: B });
    link.write(Uint8Array.of(0));
    expect(ports.timers.size).toBe(1);
  });
});

describe("the negotiation", () => {
  it.each([
    [0, MoveIntent.none],
    [1, MoveIntent.negotiate],
  ])("gives a password of zeros that ends in %i the intent %i", (last, intent) => {
    const request = { ...REQUEST, sessionId: new Int64(0, 1), passwd: new Uint8Array(16).fill(last, 15) };
    const negotiation = new Negotiation();
    negotiation.requested(encodeConnectRequest(request));
    expect(moveIntentOf(request, negotiation.nextRequest(false, 0))).toBe(intent);
  });

  it("replies to an old client without the readOnly byte, and takes the limit of each server", () => {
    const negotiation = new Negotiation();
    negotiation.requested(encodeConnectRequest(REQUEST).subarray(0, -1));
    negotiation.nextRequest(false, 0);
    for (const [isMove, frameBytesMax] of [
      [false, 2000],
      [true, 1000],
    ] as const) {
      const writer = new JuteWriter();
      writeConnectResponse(writer, { ...HANDSHAKE, sessionId: new Int64(0, 1) }, true);
      writeMoveTrailer(writer, frameBytesMax);
      negotiation.nextRequest(isMove, 0);
      negotiation.replyReceived(writer.bytes(), isMove);
      expect(negotiation).toMatchObject({ frameBytesMax, pendingHandshakes: 0 });
      expect(negotiation.response).toHaveLength(36);
    }
  });
});
