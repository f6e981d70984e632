import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { ServerDialer } from "../../../src/proxy/server-dialer.ts";
import { dial } from "../../../src/transport/dialling/dialer.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";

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
