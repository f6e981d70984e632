import { expect, test, vi } from "vitest";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { PROXY_PING_XID } from "../../../src/protocol/flow-control.ts";
import { encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { REQUEST_BYTES_TO_PAUSE } from "../../../src/proxy/proxied-session.ts";
import { type ProxyOptions, SessionProxy } from "../../../src/proxy/proxy.ts";
import type { LinkHandler, SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { frame } from "../../support/clients/wire-client.ts";
import { SESSION_ID, SESSION_PASSWORD } from "../../support/core/machine-client.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";
import type { Overrides } from "../../support/override.ts";
import { proxyOptions, proxyPorts, serverLink } from "../../support/proxy/proxy-parts.ts";

const LOST = { kind: "lost", message: "" } as const;
const loginsOf = (...users: string[]) => ({
  auth: users.map((user) => ({ scheme: "digest", auth: `${user}:x` })),
});

/** The xids of the frames after the handshake. */
function xidsIn(writes: Buffer[]): number[] {
  const bytes = Buffer.concat(writes);
  const xids: number[] = [];
  for (let at = 0; at < bytes.length; at += 4 + bytes.readInt32BE(at)) xids.push(bytes.readInt32BE(at + 4));
  return xids.slice(1);
}

/** A proxy without sockets. Its first server is down, and the second offers no moves, like Apache's. */
async function start(options: Partial<ProxyOptions> = {}) {
  const ports = new ManualPorts();
  const shutdowns = new HeldCalls();
  const listen = vi.fn().mockResolvedValue({ async stop() {} });
  const dial = vi.fn((target: { host: string }, handler: LinkHandler) => {
    const writes: Buffer[] = [];
    const write = (bytes: Uint8Array) => writes.push(Buffer.from(bytes));
    const link = {
      ...ports.dial(target, handler),
      write,
      outputBytes: 0,
      whenDrained: vi.fn(),
      shutDown: shutdowns.call,
    } satisfies Overrides<SocketLink>;
    return Object.assign(serverLink(link), link, { handler, writes });
  });
  const servers = ["a", "b"].map((host) => ({ host, port: 1 }));
  const proxy = new SessionProxy(
    proxyOptions({ servers, listen: servers[0]!, connectionsMax: 2, frameBytesMax: 2 ** 23, ...options }),
    proxyPorts(ports, { listen, dial }),
  );
  const started = proxy.start();
  await nextTurn();
  for (const { host, handler } of ports.dialed) {
    expect(await hasSettled(started), "the start waits for a server that serves").toBe(false);
    if (host === "b") handler.received(Buffer.from("Mode: leader\n"));
    handler.closed(LOST);
  }
  await started;
  const { handler, sockets } = listen.mock.calls[0]![0];

  function connect(isAccepted = true) {
    const received: Buffer[] = [];
    const client = {
      isOpen: true,
      isReading: true,
      send: (bytes: Buffer) => received.push(Buffer.from(bytes)) > 0,
      pauseReading: (): boolean => (client.isReading = false),
      resumeReading: (): boolean => (client.isReading = true),
      release: vi.fn(),
      destroy: vi.fn((): void => handler.closed(client)),
    };
    handler.opened(client);
    handler.frame(
      client,
      encodeConnectRequest({
        protocolVersion: 0,
        lastZxidSeen: 0,
        timeOut: 9000,
        sessionId: SESSION_ID,
        passwd: SESSION_PASSWORD,
        readOnly: false,
      }),
    );
    ports.turn();
    const server: ReturnType<typeof dial> = dial.mock.results.at(-1)!.value;
    if (isAccepted) ports.accept();
    return {
      client,
      server,
      request(xid: number, bytes = 8) {
        const request = Buffer.alloc(bytes);
        request.writeInt32BE(xid);
        request.writeInt32BE(
          xid === Xid.ping ? OpCode.ping : xid === Xid.auth ? OpCode.auth : OpCode.setData,
          4,
        );
        handler.frame(client, request);
        // A connection reuses the memory of its input.
        request.fill(0);
      },
      reply(xid: number, error = 0) {
        ports.turn();
        const reply = Buffer.alloc(16);
        reply.writeInt32BE(xid);
        reply.writeInt32BE(error, 12);
        for (const byte of frame(reply)) server.handler.received(Buffer.of(byte));
      },
      forwarded() {
        ports.turn();
        return xidsIn(server.writes);
      },
      replies: () => xidsIn(received),
    };
  }
  return { proxy, ports, connect, shutdowns, sockets };
}

test("early requests follow all of the proxy's logins, whose replies the client does not see", async () => {
  const { ports, connect } = await start({ credentials: loginsOf("a", "b") });
  const { request, reply, forwarded, replies } = connect(false);
  for (const xid of [1, Xid.auth, 2]) request(xid);
  ports.accept();
  expect(forwarded()).toEqual([Xid.auth, Xid.auth, 1, Xid.auth, 2]);
  for (const xid of forwarded()) reply(xid);
  expect(replies()).toEqual([1, Xid.auth, 2]);
});

test("the client learns that the proxy's second login was rejected", async () => {
  const { reply, replies } = (await start({ credentials: loginsOf("a", "b") })).connect();
  reply(Xid.auth);
  reply(Xid.auth, ErrorCode.AUTHFAILED);
  expect(replies()).toEqual([Xid.auth]);
});

test("new credentials do not affect a pending handshake", async () => {
  const { proxy, ports, connect } = await start({ credentials: loginsOf("a") });
  const first = connect(false);
  proxy.useCredentials(loginsOf("b", "c"));
  ports.accept();
  expect([first.forwarded().length, connect().forwarded().length]).toEqual([1, 2]);
});

test("early requests together pause their client, until they have their replies", async () => {
  const { ports, connect } = await start({ credentials: loginsOf("a") });
  const { client, request, reply } = connect(false);
  for (const xid of [1, 2]) request(xid, REQUEST_BYTES_TO_PAUSE / 2);
  expect(client.isReading).toBe(false);
  ports.accept();
  for (const xid of [Xid.auth, 1, 2]) reply(xid);
  expect(client.isReading).toBe(true);
});

test("a client is resumed each time that its server's connection has drained", async () => {
  const { client, server, request, forwarded } = (await start()).connect();
  for (const round of [1, 2]) {
    server.outputBytes = 2 * REQUEST_BYTES_TO_PAUSE;
    request(round);
    forwarded();
    expect([client.isReading, server.whenDrained.mock.calls.length]).toEqual([false, round]);
    server.outputBytes = 0;
    server.whenDrained.mock.lastCall![0]();
    expect(client.isReading).toBe(true);
  }
});

test("a client gets one reply for each of its pings, however many the proxy adds", async () => {
  const { request, reply, forwarded, replies } = (await start()).connect();
  const xids = [1, Xid.ping, Xid.ping, Xid.ping];
  for (const _ of [1, 2]) {
    const before = forwarded().length;
    for (const xid of xids) request(xid);
    for (const xid of forwarded().slice(before)) reply(xid === PROXY_PING_XID ? Xid.ping : xid);
  }
  expect(replies()).toEqual([...xids, ...xids]);
});

test.each([1, Xid.ping])(
  "a client that leaves after the reply to xid %i casts no doubt on its server",
  async (xid) => {
    const { proxy, connect } = await start();
    const { client, request, reply } = connect();
    request(xid);
    reply(xid);
    client.destroy();
    expect(proxy.status().servers[1]).toMatchObject({ failure: "", sessions: new Set() });
  },
);

test("a stop waits for every accepted request of every session, and passes on only pings", async () => {
  const { proxy, connect } = await start();
  const sessions = [connect(), connect()];
  for (const { request } of sessions) for (const xid of [1, Xid.auth, 2]) request(xid);
  const stopped = proxy.stop(1000);
  for (const { client, request, reply, forwarded, replies } of sessions) {
    expect(await hasSettled(stopped)).toBe(false);
    for (const xid of [3, Xid.ping]) request(xid);
    expect(forwarded().slice(0, 4)).toEqual([1, Xid.auth, 2, Xid.ping]);
    const xids = [1, Xid.auth, Xid.notification, 2];
    for (const xid of xids) {
      expect(client.release).not.toHaveBeenCalled();
      reply(xid);
    }
    expect([replies(), client.release.mock.calls.length]).toEqual([xids, 1]);
    client.destroy();
  }
  expect(await hasSettled(stopped)).toBe(true);
});

test.each([0, 1])(
  "a stop waits for the last requests of all closed clients (first read: %i)",
  async (first) => {
    const { proxy, connect, shutdowns } = await start();
    for (const { client, request, forwarded } of [connect(), connect()]) {
      request(1);
      client.destroy();
      expect(forwarded()).toEqual([1]);
    }
    const stopped = proxy.stop(1000);
    await shutdowns.resolve(first);
    expect(await hasSettled(stopped)).toBe(false);
    await shutdowns.resolve(1 - first);
    expect(await hasSettled(stopped)).toBe(true);
  },
);

test("a session outlives the deadline for its greeting", async () => {
  const { ports, connect } = await start();
  const { client } = connect();
  while (ports.nowMs < 11_000) ports.tick();
  expect(client.destroy).not.toHaveBeenCalled();
});

test("rejected connections use up no slot", async () => {
  const { sockets } = await start();
  const admitted = () => [1, 2, 3, 4].filter(() => sockets.take() === undefined).length;
  expect(admitted()).toBe(2);
  sockets.release();
  expect(admitted()).toBe(1);
});

test("a stop waits for a request with the xid 0", async () => {
  const { proxy, connect } = await start();
  const { client, request, reply } = connect();
  request(0);
  await hasSettled(proxy.stop(1000));
  expect(client.release).not.toHaveBeenCalled();
  reply(0);
  expect(client.release).toHaveBeenCalledOnce();
});

test("the client's ping gets the first reply, not that of the proxy's own", async () => {
  const { request, reply, replies } = (await start()).connect();
  for (const xid of [1, Xid.ping]) request(xid);
  for (const xid of [1, Xid.ping]) reply(xid);
  expect(replies()).toEqual([1, Xid.ping]);
});

test("requests that wait for a connection are not overwritten by later ones", async () => {
  const { ports, connect } = await start();
  const { request, forwarded } = connect(false);
  for (const xid of [1, 2, 3]) {
    request(xid);
    ports.turn();
  }
  ports.accept();
  expect(forwarded()).toEqual([1, 2, 3]);
});

test("the early requests of a client that has gone are dropped", async () => {
  const { ports, connect } = await start({ credentials: loginsOf("a") });
  const { client, request, forwarded } = connect(false);
  request(1);
  client.isOpen = false;
  ports.accept();
  expect(forwarded()).toEqual([Xid.auth]);
});

test("a handshake may keep the buffer full for half a second, from when it first was", async () => {
  const { ports, connect } = await start({ credentials: loginsOf("a") });
  const { client, request } = connect(false);
  request(1, REQUEST_BYTES_TO_PAUSE);
  while (client.release.mock.calls.length === 0) {
    request(2);
    ports.tick();
  }
  expect(ports.nowMs).toBe(750);
});

test.each([false, true])(
  "a waiting client blames its server unless the proxy has closed it (%s)",
  async (wasClosedHere) => {
    const { proxy, connect } = await start();
    const { client, request } = connect();
    request(1);
    Object.assign(client, { wasClosedHere }).destroy();
    expect(proxy.status().servers[1]!.failure === "").toBe(wasClosedHere);
  },
);

test("the advice on Kerberos is logged once", async () => {
  const { ports, connect } = await start();
  const warn = vi.spyOn(ports.log, "warn");
  for (const _ of [1, 2]) connect().client.destroy();
  expect(warn).toHaveBeenCalledOnce();
});

test.each([
  ["refused", false],
  ["timeout", true],
  ["unreachable", true],
] as const)("after the failure %s, a preferred server is avoided: %s", async (kind, isAvoided) => {
  const { proxy, connect } = await start({ preferred: [{ host: "b", port: 1 }] });
  connect(false).server.handler.closed({ kind, message: "failed" });
  expect(proxy.status().servers[1]!.rankAt(0) > 0).toBe(isAvoided);
});

test("a request for the status has a serving server checked again", async () => {
  const { proxy, ports } = await start();
  proxy.status();
  while (ports.nowMs <= 1000) ports.tick();
  expect(ports.dialed.filter(({ host }) => host === "b")).toHaveLength(2);
});
