import { expect, it } from "vitest";
import { ServerReachability } from "../../../src/proxy/server-reachability.ts";
import { override } from "../../support/override.ts";
import { serverLink } from "../../support/proxy/proxy-parts.ts";

const TIMEOUT_MS = 10_000;

it.each([
  ["sends small replies", true, { isPaused: false, unreadBytes: 0, replyBytes: 20 }],
  ["sends nothing", false, { isPaused: false, unreadBytes: 0, replyBytes: 0 }],
  ["has old replies in the kernel", false, { isPaused: false, unreadBytes: 5000, replyBytes: 20 }],
  ["may have old replies in the stream", false, { isPaused: true, unreadBytes: 0, replyBytes: 20 }],
])("a server that acknowledges nothing and %s is reachable: %s", (_, isReachable, link) => {
  const server = serverLink({ isPaused: true, receivedBytes: 0 });
  const reachability = new ServerReachability(server);
  const queues = { unacknowledgedBytes: 100_000, unreadBytes: link.unreadBytes };
  const results = [];
  for (let nowMs = 0; nowMs < TIMEOUT_MS; nowMs += 250) {
    results.push(reachability.check(queues, nowMs, TIMEOUT_MS));
    if (reachability.needsInput) override(server, { isPaused: link.isPaused });
    server.receivedBytes += link.replyBytes;
  }
  expect(results.every(Boolean)).toBe(isReachable);
});

it("each stall of a server is timed from its own start", () => {
  const reachability = new ServerReachability(serverLink({ isPaused: true, receivedBytes: 0 }));
  const check = (unacknowledgedBytes: number, nowMs: number) => ({
    isReachable: reachability.check({ unacknowledgedBytes, unreadBytes: 0 }, nowMs, TIMEOUT_MS),
    needsInput: reachability.needsInput,
  });
  // In each round the server acknowledges one byte, and then nothing for just under 2/5 of the timeout.
  for (const round of [0, 1, 2]) {
    expect(check(1000 - round, 4000 * round)).toEqual({ isReachable: true, needsInput: false });
    expect(check(1000 - round, 4000 * round + 3999)).toEqual({ isReachable: true, needsInput: true });
  }
  expect(check(2000, 12_000)).toEqual({ isReachable: false, needsInput: true });
});

it("input counts as new once it exceeds what was waiting at the start of the probe", () => {
  const server = serverLink({ isPaused: true, receivedBytes: 0 });
  const reachability = new ServerReachability(server);
  for (let nowMs = 0; nowMs < TIMEOUT_MS; nowMs += 250) {
    expect(reachability.check({ unacknowledgedBytes: 1000, unreadBytes: 1000 }, nowMs, TIMEOUT_MS)).toBe(
      true,
    );
    server.receivedBytes += 100_000;
  }
});
