import { expect, test, vi } from "vitest";
import type { OutputStatus } from "../../../src/protocol/flow-control.ts";
import { SlowClient } from "../../../src/proxy/slow-client.ts";
import type { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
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

/** A client that is behind, on a server that acknowledges nothing. */
async function unacknowledged() {
  const checks = new HeldCalls();
  const newServer = () => serverLink({ endpoints: [], pause() {} });
  let server = newServer();
  const expire = vi.fn();
  const slow = new SlowClient(
    slowClientHost({
      client: { outputBytes: 2 ** 30, isBehind: true, whenTaken() {}, checkOutput() {} },
      kernelQueues: () => checks.call().then(() => ({ unacknowledgedBytes: 1000, unreadBytes: 0 })),
      server: () => server,
      expire,
    }),
  );
  slow.timeoutMs = 1000;
  slow.sent(1);
  slow.tick(0);
  await checks.resolve(0);
  return { slow, checks, expire, move: () => (server = newServer()) };
}

test.each([
  ["never", 1],
  ["before the check", 0],
  ["during the check", 0],
])("an unreachable server ends only a session that is still on it (moved: %s)", async (moved, ends) => {
  const { slow, checks, expire, move } = await unacknowledged();
  if (moved === "before the check") move();
  slow.tick(1000);
  if (moved === "during the check") move();
  await checks.resolve(1);
  expect(expire).toHaveBeenCalledTimes(ends);
});

async function probing() {
  const [whenTaken, expire] = [vi.fn(), vi.fn()];
  const server = serverLink({ endpoints: [], receivedBytes: 0, pause: vi.fn(), resume: vi.fn() });
  const output = { isMoving: true, pendingBytes: 2 ** 30 + 1000 };
  const slow = new SlowClient(
    slowClientHost({
      client: {
        outputBytes: 2 ** 30,
        isBehind: true,
        whenTaken,
        checkOutput: (report: (status: OutputStatus) => void) => report(output),
      },
      kernelQueues: async () => ({ unacknowledgedBytes: 1000, unreadBytes: 0 }),
      server: () => server,
      expire,
    }),
  );
  slow.timeoutMs = 1000;
  slow.sent(1);
  const tick = (nowMs: number) => {
    slow.tick(nowMs);
    return nextTurn();
  };
  for (const nowMs of [0, 200]) await tick(nowMs);
  return { slow, server, output, whenTaken, expire, tick };
}

test("a server in doubt is still checked after the client has caught up", async () => {
  const { whenTaken, expire, tick } = await probing();
  whenTaken.mock.lastCall![0]();
  await tick(400);
  expect(expire).toHaveBeenCalledWith("its server has become unreachable");
});

test("what a probe reads does not use up the client's credit", async () => {
  const { slow, server, output, tick } = await probing();
  slow.sent(5000);
  server.receivedBytes = 5000;
  output.pendingBytes--;
  await tick(210);
  expect(server.pause).toHaveBeenCalledOnce();
  expect(server.resume).toHaveBeenCalledOnce();
});
