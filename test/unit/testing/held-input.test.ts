import { connect } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import type { NetLink } from "../../../src/base/ports.ts";
import { ClientSide } from "../../../src/testing/client-side.ts";
import { faultless, Leg } from "../../../src/testing/fault-leg.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";
import { startTestServer } from "../../../src/testing/test-server.ts";
import { TestTime } from "../../../src/testing/test-time.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

test("held frames and commands are delivered once, however often they are held", () => {
  const side = new ClientSide();
  const server = { opened() {}, closed() {}, frame: vi.fn(), command: vi.fn() };
  const handler = side.observe(server);
  const connection = newConnection({ isOpen: true });
  const counts = () => [server.frame.mock.calls.length, server.command.mock.calls.length];
  for (const round of [0, 1]) {
    side.stop();
    side.holdFrames();
    handler.frame(connection, Buffer.of(1));
    handler.command(connection, "ruok", Buffer.alloc(0));
    side.stop();
    side.holdFrames();
    expect(counts()).toEqual([round, round]);
    side.go();
    side.releaseFrames();
    expect(counts()).toEqual([round + 1, round + 1]);
  }
});

test("a clock that a timer stops holds the rest back, and runs it once", async () => {
  const time = new TestTime(new VirtualClock());
  const called = vi.fn();
  time.after(10, () => time.stop());
  time.after(20, called);
  time.soon(called);
  time.advance(20);
  await time.turn();
  expect(called).not.toHaveBeenCalled();
  time.go();
  time.stop();
  time.go();
  expect(called).toHaveBeenCalledTimes(2);
});

test("a timer that a jump has brought closer fires by itself, and a stall counts for at most 50 ms", async () => {
  let elapsedMs = 0;
  const time = new TestTime({ now: () => ({ elapsedMs, wallMs: 0 }) }, 1000);
  const fired = new Promise<void>((resolve) => time.after(1e9, resolve));
  time.advance(1e9 - 1);
  elapsedMs = 5000;
  expect(time.now().elapsedMs).toBe(1e9 + 50);
  await fired;
});

test("a leg that has ended discards what it held", () => {
  const target = { write: vi.fn(), end() {}, resetAndDestroy() {} };
  const fault = { ...faultless(), isHolding: true };
  const leg = new Leg(target, fault);
  leg.take(Buffer.of(1));
  leg.end();
  fault.isHolding = false;
  leg.flow();
  expect(target.write).not.toHaveBeenCalled();
});

test("a crash loses unsent data, and affects neither a similar name nor the next listener", async () => {
  const clock = new VirtualClock();
  const network = new MemoryNetwork(clock);
  const handler = { received: vi.fn(), closed() {} };
  const listen = () => network.at("zk10").listen({ host: null, port: 1 }, () => handler);
  const old = await listen();
  network.crash("zk10");
  await listen();
  await old.close();
  network.crash("zk1");
  const opened = vi.fn((_: NetLink) => handler);
  network.at("zk2").dial({ to: { host: "zk10", port: 1 }, timeoutMs: 100 }, opened, () => {});
  await clock.advance(1);
  const [link] = opened.mock.calls[0]!;
  const drained = vi.fn();
  link.whenDrained(drained);
  for (const byte of [1, 2]) {
    link.write(Buffer.of(byte));
    await clock.advance(1);
  }
  link.write(Buffer.of(3));
  network.crash("zk2");
  await clock.advance(1);
  expect([handler.received.mock.calls.length, drained.mock.calls.length, link.bufferedBytes]).toEqual([
    2, 1, 0,
  ]);
});

test("a paused server holds four-letter words until it resumes", async () => {
  await using server = await startTestServer();
  const stop = vi.spyOn(ClientSide.prototype, "stop");
  onTestFinished(() => stop.mockRestore());
  server.pause();
  expect(stop).toHaveBeenCalledOnce();
  const socket = connect(server.port, "127.0.0.1");
  socket.write("ruok");
  server.resume();
  expect((await socket.toArray()).join("")).toBe("imok");
});
