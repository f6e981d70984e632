import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { USES_NODE_INTERNALS } from "../../../../src/base/node-internals.ts";
import { SharedReader } from "../../../../src/transport/sockets/accepted-socket.ts";
import { frame, WireClient } from "../../../support/clients/wire-client.ts";

import { listen, stopListeners } from "../../../support/transport/recorded-listener.ts";

afterEach(stopListeners);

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
  for (let waits = 0; waits <= socket.getMaxListeners();) {
    const sent = recorder.connections[0]!.sendPart(part);
    if (sent !== undefined) waits++;
    await sent;
  }
  socket.destroy();
  expect(warn.mock.calls.map(([warning]) => String(warning))).toEqual([]);
});
