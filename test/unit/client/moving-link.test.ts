import { expect, it } from "vitest";
import type { ClientLinkHandler } from "../../../src/client/client-ports.ts";
import { MovingLink } from "../../../src/client/move/moving-link.ts";
import { encodeConnectRequest, writeConnectResponse } from "../../../src/protocol/handshake.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import {
  MoveNotice,
  PROBE_STAYS_OPEN,
  writeMoveNotice,
  writeMoveTrailer,
} from "../../../src/protocol/move-wire.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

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
  notify(1, MoveNotice.ready, PROBE_STAYS_OPEN);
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
