import { describe, expect, test, vi } from "vitest";
import { ReadRound, SETUP_READS } from "../../../../src/transport/admission/read-round.ts";
import { Channel, Command, Report, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import { SocketRelay } from "../../../../src/transport/io-threads/socket-relay.ts";
import { splitAtLargeFrames } from "../../../../src/transport/io-threads/stored-bodies.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { FakeSocket, filledFrame } from "../../../support/transport/fake-socket.ts";
import { newChannel } from "../../../support/transport/transport-parts.ts";

const LARGE = filledFrame(100_016);
const NONE = Buffer.alloc(0);

describe("on the thread", () => {
  function relayed() {
    const socket = Object.assign(new FakeSocket(), { copiesWrites: true, writeUnframed: vi.fn() });
    const send = vi.fn();
    const round = new ReadRound(0);
    const relay = new SocketRelay(newChannel({ send, sendValue: send }), { soon() {} }, { round });
    relay.add(1, (onBytes) => socket.deliverTo(onBytes));
    return {
      socket,
      send,
      round,
      command: (kind: number, payload: Buffer = NONE) => relay.handle(kind, 1, payload),
    };
  }

  test("a client gets one whole request in each round, once it has set its session up", () => {
    const { socket, round, command } = relayed();
    const readsOn = (length: number) => {
      socket.arrive(Buffer.alloc(length));
      return socket.isReading;
    };
    expect(Array(20).fill(50).every(readsOn)).toBe(true);
    command(Command.write, filledFrame(8));
    expect(Array(SETUP_READS).fill(50).every(readsOn)).toBe(true);
    for (const length of [12, 1024]) {
      expect([11, 1025, 50, length].map(readsOn)).toEqual([true, true, true, false]);
      round.resumeAll();
      expect(socket.isReading).toBe(true);
    }
  });

  test("unframed bytes are copied, and a small rest counts as written", () => {
    const { socket, send, command } = relayed();
    const bytes = Buffer.from("imok");
    command(Command.writeUnframed, bytes);
    bytes.fill(0);
    socket.writableLength = 4;
    command(Command.mark);
    expect([socket.writeUnframed.mock.calls.join(), send.mock.calls]).toEqual([
      "imok",
      [[Report.written, 1, 4]],
    ]);
  });

  test("a probe reports how far a blocked output has got, so that the next mark reports no old progress", () => {
    const { socket, send, command } = relayed();
    const reportsOf = (kind: number) => {
      send.mockClear();
      command(kind);
      return send.mock.calls;
    };
    for (const _ of [0, 1]) command(Command.write, LARGE);
    socket.writableLength = 2 * LARGE.length;
    expect(reportsOf(Command.mark)).toEqual([]);
    socket.writableLength = LARGE.length;
    expect([Command.probe, Command.probe, Command.mark].map(reportsOf)).toEqual([
      [[Report.written, 1, LARGE.length]],
      [],
      [],
    ]);
  });

  test("an ending socket is not reset, and its close is its last report", () => {
    const { socket, send, command } = relayed();
    for (const kind of [Command.end, Command.resetAndDestroy, Command.destroySoon]) command(kind);
    for (const event of ["error", "close", "end"]) socket.emit(event, new Error("broken"));
    expect([socket.closes, send.mock.calls]).toEqual([
      ["end", "destroy"],
      [[Report.closed, 1, Buffer.from("broken")]],
    ]);
  });
});

describe("on the main thread", () => {
  function remote(isEncrypted = true) {
    const stored: number[] = [];
    const post = (batch: ArrayBuffer) =>
      readBatch(batch, (kind, _, { length }) => kind === Command.store && stored.push(length));
    const link = new ThreadLink({ post, soon: (callback) => callback() }, { sharedBytes: 0 });
    const events: unknown[] = [];
    const socket = link.open(1, 0, isEncrypted);
    socket.deliverTo(
      ({ length }) => {
        events.push(length);
        socket.pause();
      },
      () => events.push(`held ${socket.heldBytes}`),
    );
    for (const name of ["end", "drain", "error", "close"]) socket.on(name, () => events.push(name));
    return { link, socket, events, stored };
  }

  test("each body is held until its own end is written", () => {
    const { socket, events } = remote();
    socket.write(LARGE);
    socket.write(LARGE);
    for (const bytes of [LARGE.length - 1, LARGE.length, 2 * LARGE.length]) socket.written(bytes);
    expect(events).toEqual(["held 200000", "held 100000", "held 0", "drain"]);
  });

  test("the end waits for a pause that the kept input has caused", () => {
    const { socket, events } = remote();
    socket.pause();
    socket.received(Buffer.alloc(70_000));
    socket.received(null);
    socket.resume();
    expect(events.splice(0).slice(-2)).toEqual(["held 0", 70_000]);
    socket.resume();
    expect(events).toEqual(["end"]);
  });

  test("a destroyed socket reports only its close, and is then forgotten", () => {
    const { link, socket, events } = remote();
    socket.pause();
    socket.received(Buffer.of(1));
    socket.destroy();
    socket.resume();
    socket.received(Buffer.of(2));
    socket.written(0);
    link.handle(Report.closed, 1, Buffer.from("broken"));
    expect([events, link.sockets.size]).toEqual([["error", "close"], 0]);
  });

  test.each([
    [true, [1, 1], 100_000],
    [false, [1, 1], 0],
    [true, [1, 2, 1], 0],
  ])("encrypted: %s, the bodies %j share %i bytes", (isEncrypted, fills, shared) => {
    const { link, socket } = remote(isEncrypted);
    for (const fill of fills) socket.write(filledFrame(100_016, fill));
    expect(link.budget.sharedBytes).toBe(shared);
  });

  test("a prefix of a body is another body, and idle ones are freed", () => {
    const { link, socket, stored } = remote();
    for (const length of [5016, 4016, 5016]) socket.write(filledFrame(length));
    for (const nowMs of [0, 10]) link.check(nowMs, 10);
    expect(stored).toEqual([5000, 4000, 0, 0]);
  });

  test("frames in the middle of a buffer are split at their own lengths", () => {
    const frames = Buffer.concat([filledFrame(1), filledFrame(8), LARGE, filledFrame(4)]).subarray(5);
    expect(splitAtLargeFrames(frames).map(({ length }) => length)).toEqual([12, LARGE.length, 8]);
  });
});

test("records of every size around that of a batch arrive in order", () => {
  const received: number[] = [];
  const channel = new Channel({
    soon() {},
    post: (batch) => readBatch(batch, (_kind, _id, { length }) => received.push(length)),
  });
  const lengths = Array.from({ length: 40 }, (_, at) => [1, 128 * 1024 - 30 + at]).flat();
  // Full batches leave without a flush.
  lengths.push(...Array(128).fill(0));
  for (const length of lengths) channel.send(0, 0, Buffer.alloc(length));
  expect(received).toEqual(lengths);
});
