import { expect, test, vi } from "vitest";
import { ServerDialer } from "../../../src/proxy/server-dialer.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { proxyPorts } from "../../support/proxy/proxy-parts.ts";

test.each([
  ["", "silent"],
  ["Mode: follower\n", "serving"],
])("a health check ends after 2 s if the server sends %j and does not close", async (reply, health) => {
  const ports = new ManualPorts();
  const result = new ServerDialer(proxyPorts(ports), () => {}).check({ host: "a", port: 2181 });
  const link = ports.dialed[0]!;
  link.handler.received(Buffer.from(reply));
  while (ports.timers.size > 0) ports.tick();
  expect([ports.nowMs, link.isClosed]).toEqual([2000, true]);
  expect(await result).toMatchObject({ health });
});

test.each([
  ["Mode: read-only\n", "readOnly"],
  ["srvr is not in the whitelist.\n", "serving"],
  ["not currently serving\n", "down"],
])("the reply %j in many pieces means %s, and leaves no timer", async (reply, health) => {
  const ports = new ManualPorts();
  const result = new ServerDialer(proxyPorts(ports), () => {}).check({ host: "a", port: 2181 });
  const { handler } = ports.dialed[0]!;
  ports.tick();
  for (const character of reply) handler.received(Buffer.from(character));
  handler.closed({ kind: "lost", message: "" });
  expect([(await result).health, ports.timers.size]).toEqual([health, 0]);
});

test("a health check waits neither behind other dials nor for an endless reply", async () => {
  const ports = new ManualPorts();
  const dial = vi.spyOn(ports, "dial");
  const result = new ServerDialer(proxyPorts(ports), () => {}).check({ host: "a", port: 2181 });
  expect(dial.mock.lastCall![0]).toMatchObject({ admission: undefined });
  ports.dialed[0]!.handler.received(Buffer.alloc(4097, "x"));
  expect(ports.dialed[0]!.isClosed).toBe(true);
  expect((await result).health).toBe("down");
});
