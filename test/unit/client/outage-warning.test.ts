import { expect, it } from "vitest";
import { Client } from "../../../src/client/client.ts";
import { unreachableReason } from "../../../src/client/open-client.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { warnOfOutages } from "../../../src/client/outage-warning.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

function watchedClient(skipsFirst: boolean) {
  const ports = new ManualPorts();
  const zk = new Client({ servers: [{ host: "a", port: 1 }], chroot: "" }, resolveOptions({}), ports);
  const warnings: string[] = [];
  warnOfOutages(zk, {
    clock: ports.clock,
    timer: ports.timer,
    afterMs: 15_000,
    skipsFirst,
    hasEnded: () => zk.state === "closed",
    reason: () => unreachableReason(zk, undefined),
    warn: (message) => warnings.push(message),
  });
  ports.turn();
  /** Refuses every connection, and ends with an attempt that is still open. */
  const refuseFor = async (ms: number) => {
    for (const endMs = ports.nowMs + ms; ports.nowMs < endMs;) {
      const attempts = ports.dialed.length;
      ports.dialed.at(-1)!.handler.closed({ kind: "refused", message: "refuses connections" });
      await Promise.resolve();
      while (ports.dialed.length === attempts) ports.tick();
    }
  };
  return { ports, zk, warnings, refuseFor };
}

it("names the cause of a long outage, repeats that rarely, and ignores a short one", async () => {
  const { ports, zk, warnings, refuseFor } = watchedClient(false);
  await refuseFor(330_000);
  expect(warnings).toEqual(
    [15, 315].map((s) => `not connected to ZooKeeper for ${s} s, and still trying: a:1 refuses connections`),
  );
  ports.accept();
  await Promise.resolve();
  await refuseFor(2000);
  ports.accept();
  await Promise.resolve();
  expect(warnings).toHaveLength(2);
  await refuseFor(16_000);
  expect(warnings).toHaveLength(3);
  const closing = zk.close();
  ports.turn();
  await closing;
  expect(ports.timers.size).toBe(0);
});

it("names the step after a wipe if the server of a session rejects its handshakes", async () => {
  const { ports, warnings } = watchedClient(true);
  ports.accept();
  while (warnings.length === 0) {
    const attempts = ports.dialed.length;
    const { handler } = ports.dialed.at(-1)!;
    if (attempts > 1) handler.opened();
    ports.turn();
    handler.closed({ kind: "lost", message: "closed the connection" });
    await Promise.resolve();
    while (ports.dialed.length === attempts) ports.tick();
  }
  expect(warnings[0]).toMatch(/for 15 s.*handshake.*deleted or restored on purpose, restart this program$/);
});

it("leaves the first connection to connect", async () => {
  const { warnings, refuseFor } = watchedClient(true);
  await refuseFor(20_000);
  expect(warnings).toEqual([]);
});

it("a deadline begins at its call, even if the program has blocked since an earlier call", async () => {
  const { ports, zk } = watchedClient(true);
  ports.accept();
  void zk.exists("/");
  ports.nowMs += 1100;
  void zk.exists("/", { deadlineMs: 1000 }).catch(() => {});
  ports.turn();
  expect(Math.min(...ports.timers.values())).toBe(2100);
});
