import { describe, expect, test, vi } from "vitest";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import {
  ClientConnection,
  type ListenerContext,
} from "../../../../src/transport/client-port/client-connection.ts";
import { EncryptedSocket } from "../../../../src/transport/client-port/encrypted-socket.ts";
import { LocalConnections } from "../../../../src/transport/client-port/local-connections.ts";
import { OutputCopies } from "../../../../src/transport/client-port/output-copies.ts";
import { SKIPPED_EXCESS_BYTES_MAX } from "../../../../src/transport/client-port/oversize-frame.ts";
import { SocketBudget } from "../../../../src/transport/client-port/socket-budget.ts";
import { hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import type { Overrides } from "../../../support/override.ts";
import { override } from "../../../support/override.ts";
import { FakeSocket, filledFrame } from "../../../support/transport/fake-socket.ts";
import { listenerContext } from "../../../support/transport/transport-parts.ts";

const LARGE = filledFrame(100_000);
const SMALL = filledFrame(8);
const TLS = { protocol: "TLSv1.3", cipher: "", certificate: undefined };
const LIMIT = 1_000_000;
const ints = (...values: number[]) => Buffer.from(Int32Array.from(values).buffer).swap32();
const newContext = () =>
  ({
    handler: { opened: vi.fn(), frame: vi.fn(), command: vi.fn(), closed: vi.fn() },
    timer: new ManualTimer(),
    log: { warn: vi.fn(), debug: vi.fn() },
    backlogs: new BacklogBudget(0),
    words: { wordOf: (code: number) => (code === 0x73746d6b ? "stmk" : undefined), argumentBytesOf: () => 8 },
    oversize: { isAnswered: true, count: vi.fn() },
    frameBytesMax: LIMIT,
    outputBytesMax: LIMIT,
  }) satisfies Overrides<ListenerContext>;

function open(changes = {}, encryption?: typeof TLS) {
  const context = { ...newContext(), ...changes };
  const socket = new FakeSocket();
  return {
    ...context,
    socket,
    connection: new ClientConnection(1, socket, "peer", listenerContext(context), encryption),
  };
}

describe("output", () => {
  test("each waiter is called once, at the drain, and waiting ends an extension", () => {
    const { connection, socket } = open();
    const called: string[] = [];
    socket.writableLength = 0.75 * LIMIT;
    connection.whenTaken(() => called.push("first"));
    connection.extendOutput();
    connection.whenTaken(() => called.push("second"));
    connection.whenReleased(() => called.push("released"));
    socket.writableLength = 0;
    expect([called, connection.hasExtendedRoom]).toEqual([[], false]);
    socket.emit("drain");
    socket.emit("drain");
    expect(called).toEqual(["first", "second", "released"]);
  });

  test.each([
    [false, 1.75 * LIMIT],
    [true, LIMIT],
  ])("an extension raises the limit until it drains (drained: %s)", (drains, limit) => {
    const { connection, socket } = open();
    const survives = (pending: number) => {
      socket.writableLength = pending;
      connection.send(SMALL);
      return connection.isOpen;
    };
    connection.extendOutput();
    survives(LIMIT);
    connection.whenTaken(() => {});
    if (drains) socket.emit("drain");
    expect([limit, limit + 1].map(survives)).toEqual([true, false]);
  });

  test.each(["drain", "close"])(
    "a part is written once, waits for %s, and counts as output to discard",
    async (event) => {
      const { connection, socket } = open();
      Object.assign(socket, { writeUnframed: () => false });
      const sent = connection.sendPart(LARGE)!;
      expect(socket.write).not.toHaveBeenCalled();
      expect(await hasSettled(sent)).toBe(false);
      connection.destroy();
      socket.emit(event);
      expect([await hasSettled(sent), socket.closes]).toEqual([true, ["reset"]]);
    },
  );

  test("progress counts only since the last request, and only while the connection is open", () => {
    const unacknowledged = vi.fn();
    const { connection, socket } = open({ unacknowledged });
    const moves: boolean[] = [];
    for (const [at, meanwhile] of [
      () => {},
      () => {},
      () => socket.arrive(SMALL),
      () => connection.close(),
    ].entries()) {
      connection.checkOutput(({ isMoving }) => moves.push(isMoving));
      meanwhile();
      unacknowledged.mock.lastCall![1](100 - at);
    }
    expect(moves).toEqual([false, true, false]);
  });

  test("the backlog follows held output and undelivered input, without shared bytes", () => {
    const { connection, socket, backlogs } = open();
    socket.heldBytes = 70_000;
    socket.heldChanged();
    connection.pauseReading();
    socket.arrive(LARGE);
    expect(backlogs.bytes).toBe(170_004);
    connection.resumeReading();
    backlogs.sharedBytes = 1000;
    expect(backlogs.bytes).toBe(69_000);
  });
});

describe("closing", () => {
  test.each([
    [-5, 20],
    [300, 300],
    [9000, 5000],
  ])("a grace of %i ms lasts %i ms, in which input is discarded", async (graceMs, expected) => {
    const { connection, socket, timer } = open();
    const after = vi.spyOn(timer, "after");
    connection.send(LARGE, true, graceMs);
    connection.pauseReading();
    expect([after.mock.lastCall![0], socket.isReading]).toEqual([expected, true]);
    await timer.fire();
    expect(socket.closes).toEqual(["end", "destroy"]);
  });

  test.each([
    [0, "destroy"],
    [9, "reset"],
  ])("lingering with %i stalled bytes ends in a %s", async (bytes, last) => {
    const { connection, socket, timer } = open({
      unacknowledged: (_: unknown, report: (bytes: number) => void) => report(bytes),
    });
    connection.send(LARGE, true, 1, 1);
    override(socket, { writableFinished: true });
    await timer.fire();
    expect(socket.closes).toEqual(["end", last]);
  });

  test.each([false, true])("a close leaves no timer (during a check: %s)", async (isChecking) => {
    const unacknowledged = vi.fn();
    const { connection, socket, timer } = open({ unacknowledged });
    connection.linger(1000);
    if (isChecking) await timer.fire();
    socket.emit("close");
    unacknowledged.mock.lastCall?.[1](0);
    expect(timer.count).toBe(0);
  });

  test.each(["close", "release", "resumeReading"] as const)(
    "%s ends TLS properly after the client's end in a pause",
    (call) => {
      const { connection, socket } = open({}, TLS);
      connection.pauseReading();
      socket.arrive(SMALL);
      socket.emit("end");
      expect(connection.isOpen).toBe(true);
      connection[call]();
      expect(socket.closes).toEqual(["destroySoon"]);
    },
  );

  test.each(["end", "close"])(
    "a waiting handshake is read despite a round, and leaves the queue at its %s",
    async (event) => {
      const leave = vi.fn();
      const { connection, socket } = open({ admission: { enqueue: () => leave, round: { atEnd() {} } } });
      socket.arrive(SMALL);
      connection.waitForTurn();
      await nextTurn();
      expect(connection.isReading).toBe(true);
      socket.emit(event);
      expect(leave).toHaveBeenCalledOnce();
    },
  );
});

describe("input", () => {
  test.each([
    [LIMIT, false],
    [2 ** 30, true],
  ])("with frames of up to %i bytes, a TLS hello is a length: %s", (frameBytesMax, isOpen) => {
    const { socket, connection } = open({ frameBytesMax });
    socket.arrive(ints(0x16030100));
    expect(connection.isOpen).toBe(isOpen);
  });

  test("a word and its argument may arrive byte by byte", () => {
    const { socket, handler } = open();
    for (const character of "stmk12345678\n") socket.arrive(Buffer.from(character));
    expect(handler.command.mock.calls.map((call) => call.slice(1).join())).toEqual(["stmk,12345678"]);
  });

  test.each([
    [-9, false],
    [LIMIT + SKIPPED_EXCESS_BYTES_MAX, true],
    [LIMIT + SKIPPED_EXCESS_BYTES_MAX + 1, false],
  ])("a request of %i bytes keeps the connection: %s", (length, isOpen) => {
    const { socket, connection } = open();
    socket.arrive(Buffer.concat([SMALL, ints(length, 1, 5, 2), Buffer.from("/a")], 50_000));
    expect(connection.isOpen).toBe(isOpen);
  });

  test("an oversize request that breaks off is counted with what has arrived", () => {
    const { socket, oversize } = open();
    socket.arrive(Buffer.concat([SMALL, ints(LIMIT + 1, 1, 5, 9), Buffer.from("/a")]));
    socket.emit("close");
    expect(oversize.count.mock.calls).toEqual([["peer", "/a…", LIMIT + 1]]);
  });
});

describe("an encrypted socket", () => {
  function encrypted() {
    const [secure, tcp] = [new FakeSocket(), new FakeSocket()];
    return {
      secure,
      tcp,
      socket: new EncryptedSocket(secure, new OutputCopies(1), tcp).deliverTo(
        () => {},
        () => {},
      ),
    };
  }

  test("shares the newest copy of a length, even after an older one is released", () => {
    const copies = new OutputCopies(SMALL.length);
    const [older, newer] = [copies.acquire(filledFrame(8, 2)), copies.acquire(SMALL)];
    copies.release(older);
    expect(copies.acquire(SMALL)).toBe(newer);
  });

  test("frees all copies when its peer closes", () => {
    const { secure, socket } = encrypted();
    const drained = vi.fn();
    socket.once("drain", drained);
    socket.write(Buffer.concat([LARGE, LARGE, LARGE]));
    for (const event of ["drain", "drain", "close"]) secure.emit(event);
    expect([socket.heldBytes, drained.mock.calls.length]).toEqual([0, 1]);
  });

  test.each([false, true])("is reset unless it is sending its FIN (%s)", (isEnding) => {
    const { secure, tcp, socket } = encrypted();
    if (isEnding) socket.end();
    socket.resetAndDestroy();
    expect([tcp.closes, secure.destroyed]).toEqual([isEnding ? [] : ["reset"], true]);
  });

  test.each([
    [[12, 24], 2],
    [[2, 12, 24], 2],
    [[6, 12, 24], 2],
    [[6, 24], 1],
    [[24, 36], 1],
    [[24, 26, 36], 1],
  ])("answers records that end at %j with %i for two frames", (ends, records) => {
    const { secure, socket } = encrypted();
    const input = Buffer.concat([SMALL, SMALL, SMALL]);
    for (const [at, end] of ends.entries()) secure.emit("data", input.subarray(ends[at - 1], end));
    socket.write(input.subarray(12));
    expect(secure.write).toHaveBeenCalledTimes(records);
  });
});

describe("connections inside the process", () => {
  function local(sockets?: SocketBudget) {
    const context = newContext();
    let lastId = 0;
    const connections = new LocalConnections({
      ...listenerContext(context),
      ...(sockets && { sockets }),
      perAddressMax: 0,
      totalMax: 0,
      nextConnectionId: () => ++lastId,
    });
    return { ...context, connections, connect: () => connections.open("::1", 5, undefined) };
  }

  /** Each step through the pipe in memory takes one turn. */
  async function settle(): Promise<void> {
    for (let turn = 0; turn < 12; turn++) await nextTurn();
  }

  test("free their id and their place, which a rejected one never takes", async () => {
    const { connect, connections } = local(new SocketBudget(-1, (count) => (count < 2 ? undefined : "full")));
    const [first] = [connect(), connect()];
    expect(connect).toThrow("full");
    first.destroy();
    await settle();
    connect();
    expect([...connections.ids]).toEqual([2, 3]);
  });

  test.each(["reads", "leaves"])("hold output until the client %s", async (action) => {
    const { connect, handler } = local();
    const client = connect();
    const connection: ClientConnection = handler.opened.mock.lastCall![0];
    const frames = [LARGE, SMALL, filledFrame(9, 2)];
    for (const frame of frames) connection.send(frame);
    await settle();
    expect(connection.isBehind).toBe(true);
    const received: Buffer[] = [];
    if (action === "reads") client.on("data", (bytes) => received.push(bytes));
    else client.destroy();
    await settle();
    expect(Buffer.concat(received).equals(Buffer.concat(frames))).toBe(action === "reads");
    expect([connection.outputBytes, connection.isOpen]).toEqual([0, action === "reads"]);
  });
});
