import { connect } from "node:net";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { USES_NODE_INTERNALS } from "../../../../src/base/node-internals.ts";
import { FrameReader } from "../../../../src/protocol/frame.ts";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import { UNCOPIED_OUTPUTS_MAX } from "../../../../src/transport/client-port/connection-output.ts";
import { frame, WireClient } from "../../../support/clients/wire-client.ts";
import { usesPlainStreams } from "../../../support/machine.ts";

import { listen, stopListeners } from "../../../support/transport/recorded-listener.ts";

afterEach(stopListeners);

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
    client.socket.on("data", (chunk: Buffer) => received.push(chunk));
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
    client.socket.removeAllListeners("data").on("data", (chunk: Buffer) => received.push(chunk));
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
