import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { breakOff, Leg } from "../../../src/testing/fault-leg.ts";
import { startFaultProxy, startTestServer } from "../../../src/testing/index.ts";

test("a proxy does not count a refused connection, and healing delivers a held reply", async () => {
  const server = createServer((socket) => socket.on("error", () => {}).write("x")).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  await using proxy = await startFaultProxy({
    target: `127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  const dial = () => connect(proxy.port, "127.0.0.1").on("error", () => {});
  proxy.refuse();
  await new Promise((resolve) => dial().on("close", resolve).resume());
  proxy.heal();
  proxy.hold("toClient");
  const isHeld = new Promise<void>((resolve) => {
    const { take } = Leg.prototype;
    const spy = vi.spyOn(Leg.prototype, "take").mockImplementation(function (this: Leg, what) {
      take.call(this, what);
      resolve();
    });
    onTestFinished(() => spy.mockRestore());
  });
  const reply = once(dial(), "data");
  await isHeld;
  proxy.heal();
  expect([String(await reply), proxy.acceptedCount]).toEqual(["x", 1]);
});

test("healing removes every fault in both directions", async () => {
  await using zk = await startTestServer();
  await using proxy = await startFaultProxy({ target: zk.connectString });
  proxy.refuse();
  proxy.drop("both");
  proxy.hold("both");
  proxy.delay("1h");
  proxy.heal();
  const socket = connect(proxy.port, "127.0.0.1").on("error", () => {});
  socket.write("ruok");
  expect(String(await once(socket, "data"))).toBe("imok");
});

test("a connection whose end has been sent is reset", () => {
  const resetAndDestroy = vi.fn();
  breakOff({ write() {}, end() {}, resetAndDestroy, writableEnded: true, writableFinished: true });
  expect(resetAndDestroy).toHaveBeenCalledOnce();
});
