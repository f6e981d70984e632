// Both ends of a thread's channel, with sockets in memory. interop/operator/io-threads.test.ts has real threads.

import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { recommendedIoThreads } from "../../../../src/monitor/health/thread-checks.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { loadsBetween } from "../../../../src/server/observability/thread-loads.ts";
import { Channel, Report, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import { READ_WINDOW_BYTES, SocketRelay } from "../../../../src/transport/io-threads/socket-relay.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { frame } from "../../../support/clients/wire-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";

function start() {
  const due = { main: [] as (() => void)[], thread: [] as (() => void)[] };
  const budget = { sharedBytes: 0 };
  const crossed = { bytes: 0 };
  const timer = { soon: (callback: () => void) => void due.thread.push(callback) };
  const toMain = (batch: ArrayBuffer) => void due.main.push(() => readBatch(batch, link.handle.bind(link)));
  const relay = new SocketRelay(new Channel({ ...timer, post: toMain }), timer);
  const post = (batch: ArrayBuffer) => {
    crossed.bytes += batch.byteLength;
    due.thread.push(() => {
      readBatch(batch, relay.handle.bind(relay));
      new Uint8Array(batch).fill(0xee);
    });
  };
  const link: ThreadLink = new ThreadLink({ post, soon: (callback) => void due.main.push(callback) }, budget);
  const run = (side: keyof typeof due) => {
    for (const callback of due[side].splice(0)) callback();
  };
  const settle = () => {
    while (due.main.length + due.thread.length > 0) for (const side of ["main", "thread"] as const) run(side);
  };
  const connect = (id: number, isEncrypted = true) => {
    const written = [] as Buffer[];
    const received = [] as Buffer[];
    const socket = Object.assign(new FakeSocket(), {
      copiesWrites: isEncrypted,
      writableLength: 0,
      arrive: (_: Buffer) => {},
      write: (bytes: Buffer) => written.push(isEncrypted ? Buffer.from(bytes) : bytes),
      destroy: (): void => void socket.emit("close"),
    });
    relay.add(id, (arrive) => Object.assign(socket, { arrive }));
    const remote = link.open(id, 0, isEncrypted).deliverTo(
      (bytes) => received.push(Buffer.from(bytes)),
      () => {},
    );
    return { socket, remote, written, received };
  };
  return { link, budget, crossed, run, settle, connect };
}

const reply = (header: number, value: number, bytes: number) =>
  frame(Buffer.concat([Buffer.alloc(16, header), Buffer.alloc(bytes, 7), Buffer.of(value)]));

it("every socket gets exactly its own bytes, in both directions, however the threads interleave", async () => {
  const step = fc.record({
    act: fc.constantFrom("write", "write", "write", "arrive", "pause", "resume", "main", "thread", "trim"),
    id: fc.nat(2),
    value: fc.nat(2),
    sizes: fc.array(fc.constantFrom(0, 0, 470, 490, 3000, 3000, 70_000, 140_000), {
      minLength: 1,
      maxLength: 3,
    }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
      const { link, budget, run, settle, connect } = start();
      const clients = [0, 1, 2].map((id) => ({
        ...connect(id, id > 0),
        write: [] as Buffer[],
        arrive: [] as Buffer[],
      }));
      for (const [at, { act, id, value, sizes }] of steps.entries()) {
        const client = clients[id]!;
        if (act === "main" || act === "thread") run(act);
        else if (act === "trim") link.bodies.trim();
        else if (act === "pause" || act === "resume") client.remote[act]();
        else {
          const bytes = Buffer.concat(sizes.map((size) => reply(at, value, size)));
          client[act].push(Buffer.from(bytes));
          if (act === "write") client.remote.write(bytes);
          else client.socket.arrive(bytes);
          bytes.fill(0xff);
        }
      }
      for (const { remote } of clients) remote.resume();
      settle();
      const isSame = (a: Buffer[], b: Buffer[]) => Buffer.concat(a).equals(Buffer.concat(b));
      for (const { write, written, arrive, received, remote, socket } of clients) {
        expect([isSame(write, written), isSame(arrive, received), !socket.isReading]).toEqual([
          true,
          true,
          false,
        ]);
        expect([remote.writableLength, remote.heldBytes, budget.sharedBytes]).toEqual([0, 0, 0]);
      }
    }),
  );
});

it("a value for many watchers crosses once, and counts once until the last has taken it or left", () => {
  const { budget, crossed, settle, connect } = start();
  const clients = Array.from({ length: 50 }, (_, id) => connect(id));
  const counted = () => clients.reduce((sum, { remote }) => sum + remote.heldBytes, -budget.sharedBytes);
  for (const [at, { remote, socket }] of clients.entries()) {
    remote.write(Buffer.concat([reply(at, 0, at), reply(at, 1, 99_999)]));
    socket.writableLength = 90_000;
  }
  settle();
  expect(crossed.bytes).toBeLessThan(110_000);
  expect([counted(), clients[0]!.remote.writableLength]).toEqual([100_000, 90_000]);
  for (const { remote } of clients.slice(1)) remote.destroy();
  expect(counted()).toBe(100_000);
  Object.assign(clients[0]!.socket, { writableLength: 0 }).emit("drain");
  settle();
  expect(counted()).toBe(0);
});

it.each([
  [1_000_000, true],
  [5_000_000, false],
])("while another value is in use, an unused one of %i bytes stays stored: %s", (bytes, isKept) => {
  const { link, crossed, settle, connect } = start();
  const { remote, written } = connect(1);
  const large = reply(0, 1, bytes);
  const small = reply(0, 2, 3000);
  const replies = [large, small, small, small, large];
  for (const each of replies) {
    remote.write(each);
    link.bodies.trim();
    settle();
  }
  expect(Math.round(crossed.bytes / bytes)).toBe(isKept ? 1 : 2);
  expect(Buffer.concat(written).equals(Buffer.concat(replies))).toBe(true);
});

it("a thread reads one window ahead of a paused connection, and the end follows the bytes", () => {
  const { settle, connect } = start();
  const { remote, socket, received } = connect(1);
  const ended = vi.fn(() => received.map(({ length }) => length));
  remote.on("end", ended).pause();
  for (let bytes = 0; bytes < READ_WINDOW_BYTES; bytes += 4096) {
    expect(socket.isReading).toBe(true);
    socket.arrive(Buffer.alloc(4096));
  }
  socket.emit("end");
  settle();
  expect([!socket.isReading, remote.heldBytes, received]).toEqual([true, READ_WINDOW_BYTES, []]);
  remote.resume();
  settle();
  expect(ended).toHaveReturnedWith([READ_WINDOW_BYTES]);
});

it("the session of a stalled thread's client lasts until its pings can be read, but not that of a silent one", () => {
  const { link, settle, connect } = start();
  const harness = new CoreHarness();
  const clients = [harness.connect(6000), harness.connect(6000)];
  for (const { id } of clients)
    connect(id).remote.onUnread = (unreadMs) => {
      harness.step({ kind: "inputUnread", connection: id, unreadMs });
      return false;
    };
  const aliveAfter = (ms: number, isStalled: boolean) => {
    for (let at = 0; at < ms; at += 250) {
      harness.advance(250);
      link.check(harness.now.elapsedMs, 250);
      if (!isStalled) settle();
    }
    return clients.map(({ isClosed }) => !isClosed);
  };
  aliveAfter(4250, false);
  clients[0]!.call(OpCode.ping, undefined, Xid.ping);
  expect([aliveAfter(15_000, true), link.missedChecks]).toEqual([[true, false], 59]);
  expect([aliveAfter(9500, false), link.missedChecks]).toEqual([[false, false], 0]);
});

it("an overdue close fails a thread only while that reports nothing", () => {
  const { link, connect } = start();
  connect(1).remote.onUnread = () => true;
  const verdicts = [true, true, true, true, false].map((isBusy, at) => {
    if (isBusy) link.handle(Report.received, 1, Buffer.alloc(1));
    return link.check(250 * at, 250);
  });
  expect(verdicts).toEqual([true, true, true, true, false]);
});

it("idle processors count only as far as the process may use them", () => {
  const before = { atMs: 0, mainMs: 0, threadsMs: [100], processMs: 0, idleMs: 0 };
  const after = { atMs: 1000, mainMs: 900, threadsMs: [600], processMs: 1500, idleMs: 6000 };
  expect(loadsBetween(before, after, 2)).toEqual({ main: 0.9, threads: [0.5], idleProcessors: 0.5 });
  expect(loadsBetween(before, after, 16).idleProcessors).toBe(6);
});

it.each([
  [{ io_threads: 0, main_thread_load: 0.9, idle_processors: 2.8 }, 3],
  [{ io_threads: 0, main_thread_load: 0.9, idle_processors: 0.9 }, 2],
  [{ io_threads: 0, recent_connection_wait_ms: 2500, idle_processors: 30 }, 4],
  [{ io_threads: 2, "2_io_thread_load": 0.9, idle_processors: 1 }, 3],
  [{ io_threads: 2, main_thread_load: 1, idle_processors: 4 }, undefined],
  [{ io_threads: 0, main_thread_load: 0.5, idle_processors: 4 }, undefined],
  [{ io_threads: 0, main_thread_load: 1, idle_processors: 0.3 }, undefined],
  [{ recent_connection_wait_ms: 2500 }, undefined],
])("with %j, doctor recommends ioThreads=%s", (numbers, count) => {
  expect(recommendedIoThreads(numbers)).toBe(count);
});
