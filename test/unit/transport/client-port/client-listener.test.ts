import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { USES_NODE_INTERNALS } from "../../../../src/base/node-internals.ts";
import { FrameReader } from "../../../../src/protocol/frame.ts";
import { RecordLog } from "../../../../src/server/logging/line-log.ts";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import type {
  ClientConnection,
  ClientHandler,
} from "../../../../src/transport/client-port/client-connection.ts";
import {
  type ClientListener,
  listenForClients,
} from "../../../../src/transport/client-port/client-listener.ts";
import { UNCOPIED_OUTPUTS_MAX } from "../../../../src/transport/client-port/connection-output.ts";
import { SharedReader } from "../../../../src/transport/sockets/accepted-socket.ts";
import { frame, WireClient } from "../../../support/clients/wire-client.ts";
import { ChangeNotifier } from "../../../support/data/changes.ts";
import { usesPlainStreams } from "../../../support/machine.ts";

interface Line {
  readonly level: string;
  readonly fields: Record<string, unknown>;
  readonly message: string;
}

/** A listener whose handler records its events, and replies as the test specifies. */
class Recorder implements ClientHandler {
  readonly connections: ClientConnection[] = [];
  readonly frames: string[] = [];
  readonly commands: string[] = [];
  readonly lines: Line[] = [];
  closedCount = 0;
  rejectedCount = 0;
  onFrame: (connection: ClientConnection, bytes: Buffer) => unknown = () => {};
  readonly #changes = new ChangeNotifier();

  readonly log = new RecordLog(
    "debug",
    ({ level, fields, message }) => void this.lines.push({ level, fields: { ...fields }, message }),
  );

  opened(connection: ClientConnection): void {
    this.connections.push(connection);
    this.#changes.note();
  }
  frame(connection: ClientConnection, bytes: Buffer): void {
    this.frames.push(bytes.toString("latin1"));
    this.onFrame(connection, bytes);
    this.#changes.note();
  }
  command(connection: ClientConnection, word: string, argument: Buffer): void {
    this.commands.push(word + argument.toString("hex"));
    connection.send(Buffer.from(`answer to ${word}`), true);
    this.#changes.note();
  }
  closed(): void {
    this.closedCount++;
    this.#changes.note();
  }

  /** Resolves after the event that made `isDone` true. */
  until(isDone: () => boolean): Promise<void> {
    return this.#changes.until(isDone);
  }

  warnings(): readonly Line[] {
    return this.lines.filter((line) => line.level === "warn");
  }
}

const WORDS = {
  wordOf: (code: number) => ["ruok", "stmk"].find((word) => Buffer.from(word).readInt32BE() === code),
  argumentBytesOf: (word: string) => (word === "stmk" ? 8 : 0),
};

const listeners: ClientListener[] = [];
const recorders: Recorder[] = [];

async function listen(options: Partial<Parameters<typeof listenForClients>[0]> = {}) {
  const recorder = new Recorder();
  recorders.push(recorder);
  let id = 0;
  const listener = await listenForClients({
    host: "127.0.0.1",
    port: 0,
    backlog: -1,
    perAddressMax: 0,
    totalMax: 0,
    hasTcpKeepAlive: false,
    nextConnectionId: () => ++id,
    handler: recorder,
    timer: {
      soon: setImmediate,
      after: (delayMs, call) => clearTimeout.bind(null, setTimeout(call, delayMs)),
    },
    log: recorder.log,
    frameBytesMax: 1000,
    words: WORDS,
    rejected: () => recorder.rejectedCount++,
    failed: (error) => {
      throw error;
    },
    ...options,
  });
  listeners.push(listener);
  return { recorder, port: listener.port, listener };
}

afterEach(async () => {
  for (const recorder of recorders.splice(0))
    for (const connection of recorder.connections) connection.destroy();
  await Promise.all(listeners.splice(0).map((listener) => listener.stop()));
});

describe("frames", () => {
  it("delivers frames in order, whether they share a segment or arrive byte by byte", async () => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    client.send(
      Buffer.concat([frame(Buffer.from("one")), frame(Buffer.from("")), frame(Buffer.from("three"))]),
    );
    await recorder.until(() => recorder.frames.length === 3);
    for (const byte of frame(Buffer.from("piecemeal"))) {
      client.send(Buffer.of(byte));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await recorder.until(() => recorder.frames.length === 4);
    expect(recorder.frames).toEqual(["one", "", "three", "piecemeal"]);
  });

  it("copies a fragmented frame into its own buffer", async () => {
    const { recorder, port } = await listen({ frameBytesMax: 100_000 });
    const a = await WireClient.open(port);
    const b = await WireClient.open(port);
    const framesOfA = frame(Buffer.alloc(90_000, "a"));
    const framesOfB = frame(Buffer.alloc(90_000, "b"));
    for (let at = 0; at < framesOfA.length; at += 10_000) {
      a.send(framesOfA.subarray(at, at + 10_000));
      b.send(framesOfB.subarray(at, at + 10_000));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await recorder.until(() => recorder.frames.length === 2);
    expect(recorder.frames.sort()).toEqual(["a".repeat(90_000), "b".repeat(90_000)]);
  });

  it.each([
    ["too large", 1001],
    ["negative", -1],
  ])("closes on a length that is %s, with one log line that names the limit", async (_, length) => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    const bad = Buffer.alloc(4);
    bad.writeInt32BE(length);
    client.send(Buffer.concat([frame(Buffer.from("good")), bad]));
    await client.closed;
    await recorder.until(() => recorder.closedCount === 1);
    expect(recorder.frames).toEqual(["good"]);
    expect(recorder.warnings()).toHaveLength(1);
    expect(recorder.warnings()[0]).toMatchObject({
      fields: { length, limitBytes: 1000, peer: expect.stringMatching(/^127\.0\.0\.1:\d+$/) },
      message: expect.stringContaining("jute.maxbuffer = 1000 bytes"),
    });
  });

  it("waits for the rest of a frame of exactly the limit", async () => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    const bytes = frame(Buffer.alloc(1000, "x"));
    client.send(bytes.subarray(0, 500));
    await recorder.until(() => recorder.connections.length === 1);
    client.send(bytes.subarray(500));
    await recorder.until(() => recorder.frames.length === 1);
    expect(recorder.frames[0]).toHaveLength(1000);
  });

  it("serves other connections while one sends continuously", async () => {
    const { recorder, port } = await listen({ frameBytesMax: 10 });
    const turns: number[] = [];
    let turn = 0;
    recorder.onFrame = () => {
      if (turns[turn] === undefined) setImmediate(() => turn++);
      turns[turn] = (turns[turn] ?? 0) + 1;
    };
    const client = await WireClient.open(port);
    client.send(Buffer.concat(new Array<Buffer>(1000).fill(frame(Buffer.from("x")))));
    await recorder.until(() => recorder.frames.length === 1000);
    expect(Math.max(...turns)).toBeLessThanOrEqual(128);
    expect(turns.length).toBeGreaterThan(5);
  });
});

describe("four-letter words", () => {
  it("responds and closes, whether the four-letter word arrives in one segment or four, with any bytes after it", async () => {
    const { recorder, port } = await listen();
    expect(await WireClient.command(port, "ruok")).toBe("answer to ruok");
    expect(await WireClient.command(port, "ruok\n and more")).toBe("answer to ruok");
    const client = await WireClient.open(port);
    for (const letter of "ruok") {
      client.send(Buffer.from(letter));
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await client.closed).toBe("end");
    expect(recorder.commands).toEqual(["ruok", "ruok", "ruok"]);
    await recorder.until(() => recorder.closedCount === 3);
  });

  it("waits for the eight bytes of stmk", async () => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    client.send(Buffer.from("stmk\x00\x00\x00", "latin1"));
    await recorder.until(() => recorder.connections.length === 1);
    expect(recorder.commands).toEqual([]);
    client.send(Buffer.from("\x00\x00\x00\x01\x32", "latin1"));
    await client.closed;
    expect(recorder.commands).toEqual(["stmk0000000000000132"]);
  });

  it("responds to a client that has already closed its side", async () => {
    const { port } = await listen();
    const client = await WireClient.open(port);
    client.socket.end("ruok");
    expect(await client.closed).toBe("end");
  });

  it("treats an unknown four-letter word, and a known one after the first frame, as a length", async () => {
    const { recorder, port } = await listen();
    expect(await WireClient.command(port, "RUOK")).toBe("");
    const client = await WireClient.open(port);
    client.send(Buffer.concat([frame(Buffer.from("first")), Buffer.from("ruok")]));
    await client.closed;
    expect(recorder.commands).toEqual([]);
    expect(recorder.frames).toEqual(["first"]);
    expect(recorder.warnings()).toHaveLength(2);
  });
});

describe("limits", () => {
  it("resets a connection above the limit before reading from it", async () => {
    const { recorder, port } = await listen({ perAddressMax: 2 });
    const first = await WireClient.open(port);
    await WireClient.open(port);
    await recorder.until(() => recorder.connections.length === 2);
    const third = connect(port, "127.0.0.1");
    const error = await new Promise<NodeJS.ErrnoException>((resolve) => third.once("error", resolve));
    expect(error.code).toBe("ECONNRESET");
    expect(recorder.rejectedCount).toBe(1);
    expect(recorder.connections).toHaveLength(2);
    expect(recorder.warnings()[0]?.message).toMatch(/maxClientCnxns = 2/);
    first.destroy();
    await recorder.until(() => recorder.closedCount === 1);
    const fourth = await WireClient.open(port);
    fourth.send(frame(Buffer.from("hello")));
    await recorder.until(() => recorder.frames.length === 1);
  });

  it("reports whether a sent buffer may be reused, and never sends corrupted bytes", async () => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    await recorder.until(() => recorder.connections.length === 1);
    const connection = recorder.connections[0]!;
    const received: Buffer[] = [];
    client.socket.on("data", (chunk) => received.push(chunk));
    client.socket.pause();
    // One byte fits into the socket buffer of every system.
    expect(connection.send(Buffer.of(0))).toBe(true);
    const pieces = 60;
    const pieceBytes = 512 * 1024;
    const answers: boolean[] = [];
    let memory = Buffer.alloc(pieceBytes);
    for (let i = 1; i <= pieces; i++) {
      memory.fill(i);
      const isFree = connection.send(memory, i === pieces);
      answers.push(isFree);
      if (isFree) memory.fill(0xff);
      else memory = Buffer.alloc(pieceBytes);
    }
    // The kernel may accept some buffers fully, and then one partly, which must not be reused. Nor must the next few,
    // which are queued as they are. Later ones are queued as copies, and so is a small rest of the partly accepted one.
    // Plain streams copy every buffer.
    const uncopied = USES_NODE_INTERNALS ? [UNCOPIED_OUTPUTS_MAX, UNCOPIED_OUTPUTS_MAX + 1] : [0];
    expect(uncopied).toContain(answers.filter((isFree) => !isFree).length);
    expect(answers.at(-1)).toBe(true);
    client.socket.resume();
    await client.closed;
    const all = Buffer.concat(received).subarray(1);
    expect(all.length).toBe(pieces * pieceBytes);
    for (let i = 1; i <= pieces; i++) {
      const piece = all.subarray((i - 1) * pieceBytes, i * pieceBytes);
      expect(piece.equals(Buffer.alloc(pieceBytes, i))).toBe(true);
    }
  });

  it("releases queued buffers once they are written, and then again queues large ones without a copy", async (t) => {
    t.skip(usesPlainStreams());
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    await recorder.until(() => recorder.connections.length === 1);
    const connection = recorder.connections[0]!;
    const received: Buffer[] = [];
    client.socket.removeAllListeners("data").on("data", (chunk) => received.push(chunk));
    const sent: Buffer[] = [];
    for (let round = 0; round < 2; round++) {
      const buffers = Array.from({ length: 1 + UNCOPIED_OUTPUTS_MAX }, () => Buffer.alloc(2 * 1024 * 1024));
      const released = buffers.map((memory) => {
        sent.push(Buffer.from(memory.fill(sent.length + 1)));
        expect(connection.send(memory)).toBe(false);
        return new Promise((resolve) => connection.whenReleased(() => resolve(memory.fill(0xff))));
      });
      await Promise.all(released);
    }
    connection.close();
    await client.closed;
    expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true);
  });

  it("stops reading from a client that does not read, and disconnects it at the limit", async () => {
    const outputBytesMax = 8 * 1024 * 1024;
    const { recorder, port } = await listen({ outputBytesMax });
    const reply = Buffer.alloc(1024 * 1024);
    const client = await WireClient.open(port);
    client.socket.pause();
    recorder.onFrame = (connection) => connection.send(reply);
    await recorder.until(() => recorder.connections.length === 1);
    const connection = recorder.connections[0]!;
    let sent = 0;
    while (connection.isReading) {
      client.send(frame(Buffer.from("more")));
      sent++;
      await recorder.until(() => recorder.frames.length === sent);
    }
    expect(connection.outputBytes).toBeGreaterThan(1024 * 1024);
    client.send(frame(Buffer.from("not read")));
    while (connection.isOpen) connection.send(reply);
    expect(recorder.frames).toHaveLength(sent);
    expect(recorder.warnings()).toHaveLength(1);
    expect(recorder.warnings()[0]).toMatchObject({ fields: { limitBytes: outputBytesMax } });
    expect(recorder.warnings()[0]?.message).toContain(`limit ${outputBytesMax} bytes`);
    client.socket.resume();
    await client.closed;
  });

  it("does not copy the received part of a large request again whenever the others get their turn", async () => {
    const payload = Buffer.alloc(8 * 1024 * 1024, "large");
    const { recorder, port } = await listen({ frameBytesMax: payload.length });
    const client = await WireClient.open(port);
    const request = frame(payload);
    const push = vi.spyOn(FrameReader.prototype, "push");
    onTestFinished(() => push.mockRestore());
    client.send(request);
    await recorder.until(() => recorder.frames.length === 1);
    expect(payload.equals(Buffer.from(recorder.frames[0]!))).toBe(true);
    const pushedBytes = push.mock.calls.reduce((sum, [chunk]) => sum + chunk.length, 0);
    expect(pushedBytes).toBeLessThanOrEqual(2 * request.length);
  });

  it("closes the client with the oldest backlog when the total is too large, and serves the others", async () => {
    const MIB = 1024 * 1024;
    const backlogs = new BacklogBudget(4 * MIB);
    const { recorder, port } = await listen({ backlogs, frameBytesMax: 4 * MIB });
    const reaches = (bytes: number) =>
      expect.poll(() => backlogs.bytes, { interval: 2, timeout: 20_000 }).toBe(bytes);
    const fallBehind = async () => {
      const index = recorder.connections.length;
      const client = await WireClient.open(port);
      client.socket.removeAllListeners("data").pause();
      await recorder.until(() => recorder.connections.length > index);
      const connection = recorder.connections[index]!;
      while (connection.outputBytes < 2 * MIB) connection.send(Buffer.alloc(MIB / 4));
      return client;
    };
    const request = frame(Buffer.alloc(3 * MIB));
    const [healthy, stuck, leaving] = await Promise.all([0, 1, 2].map(() => WireClient.open(port)));
    leaving!.send(request.subarray(0, MIB));
    stuck!.send(request.subarray(0, 2 * MIB));
    await reaches(3 * MIB);
    leaving!.destroy();
    await reaches(2 * MIB);
    healthy!.send(request);
    await Promise.all([stuck!.closed, recorder.until(() => recorder.frames.length === 1)]);
    expect(backlogs.bytes).toBe(0);
    expect(recorder.warnings()[0]?.message).toMatch(
      /maxClientBacklogBytes = 4194304.* 2097152 bytes of this/,
    );

    const stalled = await fallBehind();
    const slow = await fallBehind();
    recorder.connections[4]!.send(Buffer.alloc(MIB));
    expect(recorder.connections.slice(3).map(({ isOpen }) => isOpen)).toEqual([false, true]);
    slow.socket.resume();
    await reaches(0);
    expect(recorder.warnings()).toHaveLength(2);
    stalled.destroy();
  });

  it("keeps reading from a client that has fallen behind", async () => {
    const { recorder, port } = await listen();
    const client = await WireClient.open(port);
    client.socket.pause();
    await recorder.until(() => recorder.connections.length === 1);
    const connection = recorder.connections[0]!;
    while (connection.outputBytes < 4 * 1024 * 1024) connection.send(Buffer.alloc(1024 * 1024));
    client.send(frame(Buffer.from("later")));
    await recorder.until(() => recorder.frames.length === 1);
    expect(connection.isReading).toBe(true);
  });

  it("buffers frames while the machine has paused the connection", async () => {
    const { recorder, port } = await listen();
    recorder.onFrame = (connection, bytes) => {
      if (bytes.toString() === "one") connection.pauseReading();
    };
    const client = await WireClient.open(port);
    const other = await WireClient.open(port);
    client.send(Buffer.concat([frame(Buffer.from("one")), frame(Buffer.from("two"))]));
    await recorder.until(() => recorder.frames.length === 1);
    client.send(frame(Buffer.from("three")));
    other.send(frame(Buffer.from("from another, into the same buffer")));
    await recorder.until(() => recorder.frames.length === 2);
    expect(recorder.frames.splice(0)).toEqual(["one", "from another, into the same buffer"]);
    recorder.connections[0]!.resumeReading();
    await recorder.until(() => recorder.frames.length === 2);
    expect(recorder.frames).toEqual(["two", "three"]);
  });
});

describe("closing", () => {
  it("sends the last bytes before it closes, although requests are still coming in", async () => {
    const { recorder, port } = await listen();
    recorder.onFrame = (connection) => connection.send(frame(Buffer.alloc(500_000, "z")), true);
    const client = await WireClient.open(port);
    let received = 0;
    client.socket.on("data", (chunk) => {
      received += chunk.length;
    });
    client.send(frame(Buffer.from("bye")));
    client.send(Buffer.concat(new Array<Buffer>(1000).fill(frame(Buffer.from("ignored")))));
    expect(await client.closed).toBe("end");
    expect(received).toBe(500_004);
    await recorder.until(() => recorder.closedCount === 1);
    expect(recorder.frames).toEqual(["bye"]);
  });

  it("detects a client that closes, and one whose connection breaks", async () => {
    const { recorder, port } = await listen();
    const closing = await WireClient.open(port);
    const resetting = await WireClient.open(port);
    await recorder.until(() => recorder.connections.length === 2);
    closing.socket.end();
    resetting.socket.resetAndDestroy();
    await recorder.until(() => recorder.closedCount === 2);
    expect(recorder.warnings()).toEqual([]);
  });

  it("releases the port while connections stay open", async () => {
    const { recorder, port, listener } = await listen();
    const client = await WireClient.open(port);
    await recorder.until(() => recorder.connections.length === 1);
    await listener.stop();
    const again = createServer();
    await new Promise<void>((resolve, reject) =>
      again.once("error", reject).listen(port, "127.0.0.1", resolve),
    );
    again.close();
    client.send(frame(Buffer.from("still here")));
    await recorder.until(() => recorder.frames.length === 1);
  });
});

it("rejects a port in use with the system's error code", async () => {
  const { port } = await listen();
  await expect(listen({ port })).rejects.toMatchObject({ code: "EADDRINUSE" });
});

it("reads through the shared buffer on this Node, unless plain streams are selected", async () => {
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const accepted = new Promise<Socket>((resolve) => server.once("connection", resolve));
  const client = await WireClient.open((server.address() as { port: number }).port);
  const received = new Promise<{ bytes: string; isShared: boolean }>((resolve) => {
    void accepted.then((socket) => {
      const adopted = new SharedReader().adopt(socket, (bytes) => {
        resolve({ bytes: bytes.toString(), isShared: bytes.buffer.byteLength === 64 * 1024 });
        adopted.destroy();
      });
    });
  });
  client.send(Buffer.from("hello"));
  expect(await received).toEqual({ bytes: "hello", isShared: USES_NODE_INTERNALS });
  await client.closed;
  await new Promise<void>((resolve) => server.close(() => resolve()));
});

it("never writes to the descriptor of an adopted socket that is closed", async () => {
  const reader = new SharedReader();
  await using server = createServer({ pauseOnConnect: true });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const accept = async () => {
    const client = connect((server.address() as { port: number }).port, "127.0.0.1");
    const [socket] = (await once(server, "connection")) as [Socket];
    return { client, socket: reader.adopt(socket, () => {}) };
  };
  const old = await accept();
  old.client.destroy();
  old.socket.destroy();
  const next = await accept();
  old.socket.write(Buffer.from("old"));
  next.socket.write(Buffer.from("new"));
  expect(String(await once(next.client, "data"))).toBe("new");
  next.client.destroy();
  next.socket.destroy();
});

it("leaks no listeners while a long response repeatedly waits for its reader", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  const { recorder, port } = await listen();
  const socket = connect(port, "127.0.0.1").resume();
  await recorder.until(() => recorder.connections.length === 1);
  const part = Buffer.alloc(256 * 1024);
  for (let waits = 0; waits <= socket.getMaxListeners(); ) {
    const sent = recorder.connections[0]!.sendPart(part);
    if (sent !== undefined) waits++;
    await sent;
  }
  socket.destroy();
  expect(warn.mock.calls.map(([warning]) => String(warning))).toEqual([]);
});

describe.runIf(process.platform !== "win32")("a connection that waits for the end of its burst", () => {
  /** Connects a client to a listener whose turns end only in `endBurst`, as those of a paused test server do. */
  async function waiting(options: Parameters<typeof listen>[0] = {}) {
    const turns: (() => void)[] = [];
    const changes = new ChangeNotifier();
    const soon = (callback: () => void): void => {
      turns.push(callback);
      changes.note();
    };
    const listening = await listen({ ...options, timer: { soon, after: () => () => {} } });
    const client = await WireClient.open(listening.port);
    await changes.until(() => turns.length > 0);
    const endBurst = (): void => {
      while (turns.length > 0) turns.shift()!();
    };
    return { ...listening, client, endBurst };
  }

  it("is closed by a server that fails", async () => {
    const { recorder, listener, client, endBurst } = await waiting();
    for (const connection of recorder.connections) connection.destroy();
    await listener.stop();
    endBurst();
    expect(recorder.connections.map(({ isOpen }) => isOpen)).toEqual([false]);
    await client.closed;
  });

  it("is not read by a server that shuts down", async () => {
    const { recorder, listener, endBurst } = await waiting();
    for (const connection of recorder.connections) connection.pauseReading();
    await listener.stop();
    endBurst();
    expect(recorder.connections.map(({ isReading }) => isReading)).toEqual([false]);
  });

  it("counts against the limits immediately, and is read afterwards", async () => {
    const { recorder, listener, port, client, endBurst } = await waiting({ totalMax: 1 });
    expect(listener.connectionCount).toBe(1);
    client.send(frame(Buffer.from("early")));
    await once(connect(port, "127.0.0.1").resume(), "error");
    expect([recorder.rejectedCount, recorder.frames]).toEqual([1, []]);
    endBurst();
    await recorder.until(() => recorder.frames.length === 1);
  });
});

describe("while connections wait for their admission", () => {
  it("the handshake of a client that has closed its connection is dropped", async () => {
    const turns = [] as (() => void)[];
    const waits = [] as boolean[];
    const timer = { soon: (callback: () => void) => turns.push(callback), after: () => () => {} };
    const admission = new ConnectionAdmission(timer, (_, isAbandoned) => waits.push(isAbandoned));
    const { recorder, port } = await listen({ admission });
    connect(port, "127.0.0.1").end(frame(Buffer.from("late")));
    await recorder.until(() => recorder.closedCount === 1);
    while (turns.length > 0) turns.shift()!();
    expect([recorder.frames, waits]).toEqual([[], [true]]);
  });

  it("a client that has logged in is read once in each round", async () => {
    const paused: (() => void)[] = [];
    const admission = new ConnectionAdmission({ soon: setImmediate, after: () => () => {} });
    Object.defineProperty(admission, "round", {
      value: { atEnd: (resume: () => void) => paused.push(resume) },
    });
    const accepted = vi.spyOn(admission, "accepted");
    const { recorder, port } = await listen({ admission });
    const client = await WireClient.open(port);
    for (let count = 1; count <= 7; count++) {
      client.send(frame(Buffer.from("step")));
      await recorder.until(() => recorder.frames.length === count);
      recorder.connections[0]!.send(frame(Buffer.from("reply")));
    }
    expect([accepted.mock.calls.length, paused.length, recorder.connections[0]!.isReading]).toEqual([
      1,
      1,
      false,
    ]);
    client.send(frame(Buffer.from("next")));
    paused[0]!();
    await recorder.until(() => recorder.frames.includes("next"));
  });
});
