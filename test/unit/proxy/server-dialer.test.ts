import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { ServerDialer } from "../../../src/proxy/server-dialer.ts";
import { dial } from "../../../src/transport/dialling/dialer.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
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
  expect(ports.nowMs).toBe(2000);
  expect(link.isClosed).toBe(true);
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
  expect((await result).health).toEqual(health);
  expect(ports.timers.size).toBe(0);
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

test("the proxy dials four TLS connections a turn, none that was given up, and a health check at once", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const target = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  using adopt = vi.spyOn(SocketLink.prototype, "adopt");
  const due: (() => void)[] = [];
  const timer = { after: () => () => {}, soon: (callback: () => void) => due.push(callback) };
  const dialer = new ServerDialer({ timer, dial, rng: createPrng(1) }, () => {});
  dialer.tls = {};
  const handler = { opened() {}, received() {}, closed() {} };
  const links = Array.from({ length: 7 }, () => dialer.dial(target, handler));
  await dialer.check(target);
  const dialed = () => links.filter((link) => adopt.mock.contexts.includes(link));
  expect(dialed()).toHaveLength(0);
  links[1]!.close();
  const totals = new Set<number>();
  while (due.length > 0) {
    due.shift()!();
    await new Promise(setImmediate);
    totals.add(dialed().length);
  }
  expect([...totals]).toEqual([0, 4, 6]);
  expect(dialed()).not.toContain(links[1]);
});
