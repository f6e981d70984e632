// How links begin and end, with node:net replaced by objects in memory.

import { EventEmitter } from "node:events";
import net from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { HandshakeCounts } from "../../../../src/transport/client-port/client-handshakes.ts";
import { listenForClients } from "../../../../src/transport/client-port/client-listener.ts";
import { queryOverTls, sendFourLetterWord } from "../../../../src/transport/dialling/four-letter-client.ts";
import { SocketLink } from "../../../../src/transport/dialling/socket-link.ts";
import { LinkEncryption } from "../../../../src/transport/server-links/link-encryption.ts";
import { NodeLink } from "../../../../src/transport/server-links/node-link.ts";
import { createNodeNetwork } from "../../../../src/transport/server-links/node-network.ts";
import { listenAt } from "../../../../src/transport/sockets/listen.ts";
import { ABANDONED } from "../../../../src/transport/tls/rejection.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { replace } from "../../../support/replace.ts";
import { FakeSocket, filledFrame } from "../../../support/transport/fake-socket.ts";
import { listenerContext, newEndpoint } from "../../../support/transport/transport-parts.ts";

const host = "127.0.0.1";
const to = { host, port: 9 };
const newSocket = () =>
  override(new FakeSocket(), { remoteAddress: "::ffff:127.0.0.1", remotePort: 5, setTimeout: vi.fn() });

class FakeServer extends net.Server {
  code: string | undefined;
  override readonly close = vi.fn();
  override readonly address = () => ({ address: host, family: "IPv4", port: 7 });
  override readonly listen = vi.fn((..._options: unknown[]) => {
    queueMicrotask(() => this.emit(this.code ? "error" : "listening", { code: this.code }));
    return this;
  });
}

function scene(dialsTls = true) {
  const [dialed, server] = [newSocket(), new FakeServer()];
  replace(net, "connect", () => dialed);
  replace(net, "createServer", (_: object, arrived: () => void) => server.on("connection", arrived));
  const cancel = vi.fn();
  const begin = vi.fn().mockImplementation((socket) => () => cancel(socket));
  const rejections = { rejected: vi.fn(), interrupted: vi.fn(), wasRejected: vi.fn() };
  const endpoint = { accept: begin, connect: begin };
  const network = createNodeNetwork(
    new LinkEncryption({
      endpoint: newEndpoint(endpoint),
      dialsTls,
      acceptsPlain: true,
      knownHosts: () => [],
      rejections,
    }),
  );
  const observer = () => begin.mock.lastCall!.findLast((each) => typeof each === "object");
  const arrive = () => {
    const socket = newSocket();
    server.emit("connection", socket);
    return { socket, ...observer() };
  };
  return {
    ...rejections,
    dialed,
    endpoint,
    network,
    cancel,
    arrive,
    observer,
    serve: vi.fn().mockReturnValue({ received() {}, closed() {} }),
    failed: vi.fn(),
  };
}

describe("between servers", () => {
  test("only unfinished handshakes are cancelled, the oldest at the limit and the rest at the close", async () => {
    const { network, arrive, cancel, serve, rejected, interrupted } = scene();
    const listener = await network.listen({ host, port: 0 }, serve);
    arrive().succeeded(newSocket(), { certificate: "names" });
    for (const code of ["NO_BYTES", "CLOSED", "TIMEOUT"]) arrive().failed(code, { code });
    const waiting = Array.from({ length: 258 }, () => arrive().socket);
    expect(cancel).toHaveBeenCalledTimes(2);
    await listener.close();
    expect(cancel.mock.calls.map(([socket]) => waiting.indexOf(socket))).toEqual([...waiting.keys()]);
    expect(serve.mock.lastCall![0].certificate).toBe("names");
    expect([rejected.mock.calls, interrupted.mock.calls]).toEqual([
      [["127.0.0.1:5", "TIMEOUT"]],
      [["127.0.0.1:5", "CLOSED"]],
    ]);
  });

  test.each([
    ["connecting", [true, 0, 0]],
    ["handshaking", [false, 1, 0]],
    ["plain", [false, 0, 1]],
  ])("giving up a %s dial ends only what is pending, silently", (stage, expected) => {
    const { network, dialed, serve, failed, cancel } = scene(stage !== "plain");
    const giveUp = network.dial({ to, timeoutMs: 1000 }, serve, failed);
    if (stage !== "connecting") dialed.emit("connect");
    giveUp();
    expect([dialed.destroyed, cancel.mock.calls.length, serve.mock.calls.length]).toEqual(expected);
    expect(failed).not.toHaveBeenCalled();
  });

  test("a dial that is never answered fails", async () => {
    const { network, serve } = scene();
    expect(await new Promise((failed) => network.dial({ to, timeoutMs: 1 }, serve, failed))).toContain(
      "within 1 ms",
    );
  });

  test.each([false, true])("an alert is a rejection only before the first bytes (after: %s)", (hasBytes) => {
    const { network, dialed, serve, failed, observer, wasRejected } = scene();
    network.dial({ to, timeoutMs: 1000 }, serve, failed);
    dialed.emit("connect");
    observer().succeeded(dialed, {});
    if (hasBytes) dialed.emit("data", filledFrame(4));
    dialed.emit("error", new Error("alert unknown ca"));
    expect(wasRejected).toHaveBeenCalledTimes(hasBytes ? 0 : 1);
  });

  test("joined output that waits is not overwritten by another link", () => {
    const sockets = [newSocket(), newSocket()];
    for (const [at, socket] of sockets.entries()) {
      socket.write.mockImplementation(() => ++socket.writableLength === 0);
      const link = new NodeLink(socket, "");
      for (const byte of [at, 9]) link.write(Buffer.of(byte));
      link.flush();
    }
    expect(sockets.map(({ write }) => write.mock.lastCall![0].join())).toEqual(["0,9", "1,9"]);
  });

  test("a link counts as drained at 64 KiB, and discards input while it closes", async () => {
    const [socket, received, drained] = [newSocket().pause(), vi.fn(), vi.fn()];
    const link = new NodeLink(socket, "");
    link.serve({ received, closed() {} });
    socket.writableLength = 65_536;
    link.whenDrained(drained);
    await nextTurn();
    link.close();
    link.received(Buffer.of(1));
    socket.emit("close");
    expect([drained.mock.calls.length, socket.isReading, received.mock.calls]).toEqual([1, true, []]);
  });
});

test("a chosen port that is taken at a second address is given back", async () => {
  const servers = [undefined, "EADDRINUSE", undefined, undefined].map((code) =>
    Object.assign(new FakeServer(), { code }),
  );
  const [unused, failed] = [[...servers], vi.fn()];
  const bound = await listenAt({
    host: "both",
    port: 0,
    backlog: 3,
    failed,
    create: () => unused.shift()!,
    resolve: async () => ["::1", "::2"],
  });
  expect(servers[3]!.listen).toHaveBeenCalledWith({ host: "::2", port: 7, backlog: 3, exclusive: true });
  servers[3]!.emit("error", new Error("broken"));
  await bound.close();
  expect([failed, ...servers.map(({ close }) => close)].map(({ mock }) => mock.calls.length)).toEqual([
    1, 1, 0, 1, 1,
  ]);
});

describe("of clients", () => {
  test("a TLS port frees abandoned places quietly, and connects threads and resets to its connections", async () => {
    const { endpoint, arrive } = scene();
    const [opened, debug] = [vi.fn(), vi.fn()];
    const listener = await listenForClients({
      host,
      port: 0,
      failed() {},
      ...listenerContext({ log: { debug }, handler: { opened, unread: () => true } }),
      backlog: 1,
      hasTcpKeepAlive: false,
      perAddressMax: 0,
      totalMax: 0,
      rejected() {},
      nextConnectionId: () => 1,
      tls: {
        acceptor: newEndpoint(endpoint),
        counts: new HandshakeCounts(),
        isUnified: false,
        outstandingMax: 0,
        dropsEarly: () => false,
      },
    });
    arrive().failed(ABANDONED.reason, ABANDONED);
    expect([listener.connectionCount, debug.mock.calls.length]).toEqual([0, 1]);
    const onThread = Object.assign(newSocket(), { afterReads() {}, onUnread: () => false });
    arrive().succeeded(onThread, {});
    expect(onThread.onUnread()).toBe(true);
    const { socket, succeeded } = arrive();
    succeeded(Object.assign(new EventEmitter(), { resume() {}, write() {}, destroy() {} }), {});
    const [connection] = opened.mock.lastCall!;
    connection.send(filledFrame(100_000));
    connection.destroy();
    expect([connection.peerAddress, socket.closes]).toEqual([host, ["reset"]]);
  });

  test.each([
    [false, undefined, "tls"],
    [true, undefined, "lost"],
    [false, { code: "ETIMEDOUT" }, "timeout"],
    [true, { code: "ETIMEDOUT" }, "lost"],
    [false, { errors: [{ code: "ECONNREFUSED" }] }, "refused"],
    [false, { code: "EAI_AGAIN" }, "unresolved"],
    [false, {}, "unreachable"],
  ])("a link (open: %s) that ends with %j reports %s once", (isOpen, error, kind) => {
    const [socket, closed, done, drained] = [
      Object.assign(newSocket(), { encrypted: true }),
      vi.fn(),
      vi.fn(),
      vi.fn(),
    ];
    const link = new SocketLink({ opened() {}, received() {}, closed });
    link.adopt(socket);
    link.whenDone(done);
    link.whenDrained(drained);
    if (isOpen) link.opened();
    for (const event of ["drain", "drain", "error", "close"]) socket.emit(event, error);
    link.abort({ kind: "lost", message: "" });
    for (const call of [closed, done, drained]) expect(call).toHaveBeenCalledOnce();
    expect([closed.mock.lastCall![0].kind, socket.destroyed]).toEqual([kind, true]);
  });

  test("a four-letter word over TLS that times out closes its link", async () => {
    const close = vi.spyOn(SocketLink.prototype, "close");
    onTestFinished(() => close.mockRestore());
    const tls = { load: () => new Promise<never>(() => {}) };
    await expect(queryOverTls({ ...to, tls }, "ruok", 1)).rejects.toMatchObject({ code: "ETIMEDOUT" });
    expect(close).toHaveBeenCalled();
  });

  test("half a response to a four-letter word is a timeout", async () => {
    const socket = new net.Socket();
    replace(net, "connect", () => socket);
    const response = sendFourLetterWord(host, 9, "ruok", 300_000);
    socket.emit("data", Buffer.from("im"));
    socket.emit("timeout");
    await expect(response).rejects.toMatchObject({ code: "ETIMEDOUT" });
  });
});
