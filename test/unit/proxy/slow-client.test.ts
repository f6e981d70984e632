import { expect, test, vi } from "vitest";
import type { OutputStatus } from "../../../src/protocol/flow-control.ts";
import { SlowClient } from "../../../src/proxy/slow-client.ts";
import type { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { override } from "../../support/override.ts";
import { serverLink, slowClientHost } from "../../support/proxy/proxy-parts.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

const BACKLOG_BYTES = 2 ** 30;

function start(hasPendingRequests = false) {
  const newServer = () =>
    serverLink({
      isPaused: false,
      pause(this: SocketLink) {
        override(this, { isPaused: true });
      },
      resume(this: SocketLink) {
        override(this, { isPaused: false });
      },
    });
  const state = { server: newServer(), kernelBytes: 10_000, isMoving: true, nowMs: 0 };
  const client = newConnection({
    outputBytes: BACKLOG_BYTES,
    isBehind: true,
    isReading: true,
    whenTaken: vi.fn(),
    checkOutput: (report: (status: OutputStatus) => void) =>
      report({ isMoving: state.isMoving, pendingBytes: BACKLOG_BYTES + state.kernelBytes }),
  });
  const host = {
    client,
    ping: vi.fn(),
    expire: vi.fn(),
    nowMs: () => state.nowMs,
    server: () => state.server,
    hasPendingRequests: () => hasPendingRequests,
    isMemoryShort: () => false,
  };
  const slow = new SlowClient(slowClientHost(host));
  slow.timeoutMs = 6000;
  return { ...host, slow, state, newServer };
}

test("each backlog pauses the current server until the client has taken it", () => {
  const { slow, state, client, newServer } = start();
  for (const round of [0, 1]) {
    slow.sent(1);
    state.server = newServer();
    slow.sent(1);
    expect(state.server.isPaused).toBe(true);
    vi.mocked(client.whenTaken).mock.calls[round]![0]();
    expect(state.server.isPaused).toBe(false);
  }
});

test("the proxy reads as much as the client has acknowledged over all checks", () => {
  const { slow, state } = start();
  slow.sent(1);
  for (const kernelBytes of [10_000, 9000, 20_000, 19_000]) {
    state.kernelBytes = kernelBytes;
    slow.tick(0);
  }
  slow.sent(1999);
  expect(state.server.isPaused).toBe(false);
  slow.sent(1);
  expect(state.server.isPaused).toBe(true);
});

test("each wait for a reply is announced by one ping", () => {
  const { slow, ping } = start(true);
  for (const round of [1, 2]) {
    slow.heard(false);
    for (const ms of [0, 400, 800]) slow.tick(1000 * round + ms);
    expect(ping).toHaveBeenCalledTimes(round);
  }
});

test("a client that has closed its session has a whole timeout after each sign of life", () => {
  const { slow, state, expire } = start();
  slow.sent(1);
  for (const nowMs of [0, 5000]) slow.tickWhileClosing(nowMs);
  state.isMoving = false;
  slow.tickWhileClosing(10_999);
  slow.heard(true);
  for (const nowMs of [11_000, 16_999]) slow.tickWhileClosing(nowMs);
  expect(expire).not.toHaveBeenCalled();
  slow.tickWhileClosing(17_000);
  expect(expire).toHaveBeenCalledOnce();
});

test("output that has not been offered to the kernel yet pauses nothing", () => {
  const { slow, state, client } = start();
  override(client, { isBehind: false });
  slow.sent(1);
  expect(state.server.isPaused).toBe(false);
});

test("a request renews the grace before the next tick", () => {
  const { slow } = start();
  slow.tick(0);
  expect([slow.graceMs(4000), slow.graceMs(6000)]).toEqual([1000, 0]);
  slow.heard(false);
  expect(slow.graceMs(6000)).toBe(5000);
});

test("neither a paused server nor a paused client is blamed for its silence", () => {
  const { slow, client, expire } = start(true);
  slow.sent(1);
  slow.heard(true);
  override(client, { isReading: false });
  for (const nowMs of [0, 5000, 10_000]) slow.tick(nowMs);
  expect(expire).not.toHaveBeenCalled();
});

test.each([
  [false, 1],
  [true, 0],
])("a backlog of events keeps a client alive only with a reply behind it (%s)", (hasReply, ends) => {
  const { slow, expire } = start();
  slow.sent(1);
  slow.notified(2 * BACKLOG_BYTES);
  if (hasReply) slow.replied();
  for (const nowMs of [0, 5000]) slow.tick(nowMs);
  expect(expire).toHaveBeenCalledTimes(ends);
});

test.each([
  [10, false, 1],
  [10_000, true, 0],
])(
  "a waiting client with %i unread bytes (moving: %s) on a server that replies during the check ends %i times",
  (pendingBytes, isMoving, ends) => {
    const { slow, client, expire } = start(true);
    client.checkOutput = (report) => {
      slow.serverSent();
      report({ pendingBytes, isMoving });
    };
    for (const nowMs of [0, 5000]) slow.tick(nowMs);
    expect(expire).toHaveBeenCalledTimes(ends);
  },
);

test.each([
  [10_000, false],
  [66_000, true],
])("a client that polls %i bytes is checked: %s", (bytes, isChecked) => {
  const { slow, state, client } = start();
  override(client, { outputBytes: 0 });
  const checkOutput = vi.spyOn(client, "checkOutput");
  for (; state.nowMs < 40_000; state.nowMs += 2000) {
    slow.heard(false);
    slow.sent(bytes);
    for (const ms of [0, 1900]) slow.tick(state.nowMs + ms);
  }
  expect(checkOutput.mock.calls.length > 0).toBe(isChecked);
});
