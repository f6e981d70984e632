import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import type { MoverReady } from "../../../src/client/move/mover-io.ts";
import { MovingLink } from "../../../src/client/move/moving-link.ts";
import { SessionMover } from "../../../src/client/move/session-mover.ts";
import { decodeConnectRequest, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { ConnectResponse, RequestHeader } from "../../../src/protocol/records/proto.ts";
import { FrameBatch } from "../../../src/proxy/frame-batch.ts";
import { ownLoginOf } from "../../../src/proxy/own-login.ts";
import { ProxiedSession, REQUEST_BYTES_TO_PAUSE } from "../../../src/proxy/proxied-session.ts";
import { type ProxyPorts, SessionProxy } from "../../../src/proxy/proxy.ts";
import { ProxyCounters } from "../../../src/proxy/proxy-status.ts";
import { ServerDialer } from "../../../src/proxy/server-dialer.ts";
import { ServerPool } from "../../../src/proxy/server-pool.ts";
import type { ClientConnection } from "../../../src/transport/client-port/client-connection.ts";
import { listenForClients } from "../../../src/transport/client-port/client-listener.ts";
import { frame } from "../../support/clients/wire-client.ts";
import { SESSION_ID, SESSION_PASSWORD } from "../../support/core/machine-client.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { hasSettled } from "../../support/held-calls.ts";
import { type Overrides, override } from "../../support/override.ts";
import { proxyOptions, proxyPorts, serverLink } from "../../support/proxy/proxy-parts.ts";
import { newConnection, resolveNamesTo } from "../../support/transport/transport-parts.ts";

const HANDSHAKE = {
  protocolVersion: 0,
  lastZxidSeen: 77,
  timeOut: 9000,
  sessionId: SESSION_ID,
  passwd: SESSION_PASSWORD,
  readOnly: false,
};

/** A session that reconnects to the first of three servers. */
function start(login?: object) {
  const ports = new ManualPorts();
  const pool = new ServerPool<ProxiedSession>(
    [..."abc"].map((host) => ({ host, port: 1 })),
    ports.rng,
    () => {},
  );
  for (const [turn, server] of pool.servers.entries()) server.turn = turn - 3;
  const client = {
    send: vi.fn(),
    pauseReading() {},
    resumeReading() {},
    release() {},
  } satisfies Overrides<ClientConnection>;
  const whenDrained = vi.fn();
  const dial: ProxyPorts["dial"] = (target, handler) =>
    serverLink({ ...ports.dial(target, handler), outputBytes: REQUEST_BYTES_TO_PAUSE, whenDrained });
  const dialer = new ServerDialer(proxyPorts(ports, { dial }), () => {});
  const session = new ProxiedSession(newConnection(client), 1n, pool.servers[0]!.target, {
    ...ports,
    pool,
    dialer,
    counters: new ProxyCounters(),
    requests: new FrameBatch(),
    replies: new FrameBatch(),
    frameBytesMax: 1000,
    lendsSasl: true,
    nextTick: ports.timer.soon,
    isMemoryShort: () => false,
    login: override(ownLoginOf({}, ports.rng), { newSasl: () => login }),
    hidesClientAddresses: false,
    kernelQueues: vi.fn(),
    requestBytesLeft: Infinity,
    shutdowns: Promise.resolve(),
    hasAdvised: false,
  });
  const send = (payload: Uint8Array) => {
    session.fromClient(Buffer.from(payload));
    ports.turn();
  };
  send(encodeConnectRequest(HANDSHAKE));
  return { ports, pool, client, session, send, whenDrained };
}

test("the next attempt avoids a server that has failed this session long ago, and has its own back pressure", () => {
  const { ports, pool, send, whenDrained } = start();
  pool.failed(pool.servers[1], "broke", -60_000, 1n);
  ports.dialed[0]!.handler.closed({ kind: "refused", message: "refuses" });
  while (ports.dialed.length < 2) ports.tick();
  send(RequestHeader.encode({ xid: 1, type: OpCode.whoAmI }));
  expect([ports.dialed[1]!.host, whenDrained.mock.calls.length]).toEqual(["c", 2]);
});

test("a client that pings and then logs in itself resumes its session on a new connection", () => {
  const write = vi.spyOn(MovingLink.prototype, "write").mockImplementation(() => {});
  onTestFinished(() => write.mockRestore());
  const login = { close: vi.fn() };
  const { ports, client, session, send } = start(login);
  const granted = frame(ConnectResponse.encode(HANDSHAKE));
  const input = Buffer.concat([granted, granted.subarray(0, 3)]);
  session.fromServer(input);
  input.fill(0);
  send(RequestHeader.encode({ xid: Xid.ping, type: OpCode.ping }));
  write.mockClear();
  send(RequestHeader.encode({ xid: 1, type: OpCode.sasl }));
  expect(ports.dialed).toMatchObject([
    { host: "a", isClosed: true },
    { host: "a", isClosed: false },
  ]);
  expect(decodeConnectRequest(write.mock.calls[0]![0].subarray(4)).record).toMatchObject({
    lastZxidSeen: 77,
    timeOut: 9000,
    sessionId: SESSION_ID,
  });
  const reply = frame(Buffer.alloc(16, 1));
  session.fromServer(Buffer.concat([granted, reply]));
  expect(client.send.mock.calls.flat()).toEqual([granted, reply]);
  session.clientClosed();
  expect(login.close).toHaveBeenCalledOnce();
});

test("each address of a name becomes a server with its own check", async () => {
  const addresses = ["127.0.0.1", "127.0.0.2"];
  resolveNamesTo(addresses);
  const [ports, dialled] = [new ManualPorts(), [] as unknown[]];
  const dial = ({ host, lookup }: Parameters<ProxyPorts["dial"]>[0]) =>
    lookup!(host, {}, (_, address) => dialled.push(address));
  const proxy = new SessionProxy(
    proxyOptions({ servers: [{ host: "zk", port: 1 }], credentials: {} }),
    proxyPorts(ports, { dial }),
  );
  await hasSettled(proxy.start());
  expect([proxy.status().servers.map(({ name }) => name), dialled.sort()]).toEqual([
    ["zk:1", "zk:1#2"],
    addresses,
  ]);
});

test.each([
  [true, "broke"],
  [false, ""],
])(
  "a move has the servers checked, and its target is blamed for a loss only once it was reached (%s)",
  (hasMoved, failure) => {
    const { ports, pool } = start();
    const decisions = vi.spyOn(SessionMover.prototype, "takeReady");
    onTestFinished(() => decisions.mockRestore());
    const decide = (ready: Partial<MoverReady>) => {
      decisions.mockReturnValueOnce({
        failed: undefined,
        hangsUp: false,
        dial: undefined,
        probes: undefined,
        login: undefined,
        moved: undefined,
        ended: undefined,
        toServer: [],
        toApplication: [],
        ...ready,
      });
      ports.dialed.at(-1)!.handler.closed({ kind: "lost", message: "" });
    };
    ports.accept();
    const next = pool.servers[1]!;
    pool.checked(next, "serving", "", 0);
    decide({ dial: next.target, moved: hasMoved ? { server: next.target, pauseMs: 1 } : undefined });
    expect(pool.takeDueChecks(1000)).toContain(next);
    decide({ ended: { kind: "lost", message: "broke" } });
    expect(next.failure).toBe(failure);
  },
);

test("checks and ticks do not wait for an unlisted preferred server that hangs", async () => {
  const hung = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void hung.close());
  await once(hung, "listening");
  const ports = new ManualPorts();
  const dial = vi.fn<ProxyPorts["dial"]>();
  const proxy = new SessionProxy(
    {
      servers: [{ host: "127.0.0.1", port: 1 }],
      preferred: [{ host: "127.0.0.1", port: (hung.address() as AddressInfo).port }],
      listen: { host: "127.0.0.1", port: 0 },
      credentials: {},
      followsMembership: false,
      lendsSasl: false,
      hidesClientAddresses: false,
      connectionsMax: 1,
      frameBytesMax: 1024,
    },
    { ...ports, listen: listenForClients, dial, nextTick: process.nextTick },
  );
  void proxy.start();
  const [socket] = await once(hung, "connection");
  onTestFinished(() => proxy.stop(0).then(() => void socket.destroy()));
  expect(dial).toHaveBeenCalledOnce();
});
