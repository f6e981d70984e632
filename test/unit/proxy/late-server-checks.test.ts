import { expect, test, vi } from "vitest";
import type { OutputStatus } from "../../../src/protocol/flow-control.ts";
import { SlowClient } from "../../../src/proxy/slow-client.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
import { serverLink, slowClientHost } from "../../support/proxy/proxy-parts.ts";

/** A client that is behind, on a server that acknowledges nothing. */
async function start() {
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
  const { slow, checks, expire, move } = await start();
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
