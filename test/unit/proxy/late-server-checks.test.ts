import { expect, test, vi } from "vitest";
import { SlowClient } from "../../../src/proxy/slow-client.ts";
import { HeldCalls } from "../../support/held-calls.ts";

/** A client that is behind, on a server that acknowledges nothing. */
async function start() {
  const checks = new HeldCalls();
  const newServer = () => ({ endpoints: [], pause() {} });
  let server = newServer();
  const expire = vi.fn();
  const slow = new SlowClient({
    client: { outputBytes: 2 ** 30, isBehind: true, whenTaken() {}, checkOutput() {} },
    kernelQueues: () => checks.call().then(() => ({ unacknowledgedBytes: 1000, unreadBytes: 0 })),
    server: () => server,
    hasPendingRequests: () => false,
    isMemoryShort: () => false,
    expire,
  } as never);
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
