import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { dial } from "../../../../src/transport/dialling/dialer.ts";
import { SocketLink } from "../../../../src/transport/dialling/socket-link.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";

it("links read into one buffer, and each gets its own bytes", async () => {
  const server = createServer((socket) => socket.pipe(socket)).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const buffers = new Set<ArrayBufferLike>();
  const isEchoed = (sent: Buffer): Promise<boolean> =>
    new Promise((resolve) => {
      let echo = Buffer.alloc(0);
      const received = (bytes: Uint8Array): void => {
        buffers.add(bytes.buffer);
        echo = Buffer.concat([echo, bytes]);
        if (echo.length >= sent.length) resolve(echo.equals(sent));
      };
      const handler = { opened: () => link.write(sent), received, closed: () => resolve(false) };
      const link = dial({ host: "127.0.0.1", port }, handler);
      onTestFinished(() => link.close());
    });
  expect(await Promise.all([1, 2, 3].map(() => isEchoed(randomBytes(300_000))))).toEqual([true, true, true]);
  expect(buffers.size).toBe(1);
});

it("a link keeps its writes in order when the kernel accepts them only partly", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const sent: Buffer[] = [];
  const write = (length: number): void => {
    sent.push(randomBytes(length));
    link.write(sent.at(-1)!);
  };
  const link = dial(
    { host: "127.0.0.1", port },
    { opened: () => write(8_000_000), received() {}, closed() {} },
  );
  onTestFinished(() => link.close());
  const [peer] = await once(server, "connection");
  const arrived: Buffer[] = [];
  const lengthOf = (parts: Buffer[]): number => parts.reduce((sum, part) => sum + part.length, 0);
  for await (const chunk of peer) {
    // Each read makes room in the kernel, into which a small write could jump ahead of the large one.
    if (arrived.push(chunk) < 100) write(10);
    if (lengthOf(arrived) >= lengthOf(sent)) break;
  }
  expect(Buffer.concat(arrived).equals(Buffer.concat(sent))).toBe(true);
});

it("a link that is shut down while paused takes further replies, so that they cause no reset", async () => {
  const socket = override(new Socket(), {
    _read() {},
    _final: (done) => {
      socket.push(null);
      done();
    },
  });
  onTestFinished(() => void socket.destroy());
  const link = new SocketLink({ opened() {}, received() {}, closed() {} });
  link.adopt(socket);
  link.opened();
  link.pause();
  const closed = link.shutDown();
  link.close();
  expect(socket.writableEnded).toBe(true);
  expect(socket.isPaused()).toBe(false);
  expect(socket.destroyed).toBe(false);
  await closed;
  expect(socket.closed).toBe(true);
});

it("a closed link destroys a socket that arrives late, and reports none of its events", async () => {
  const report = vi.fn();
  const link = new SocketLink({ opened: report, received: report, closed: report });
  link.close();
  const socket = new Socket();
  link.adopt(socket);
  link.opened();
  link.received(Buffer.from("late"));
  await nextTurn();
  expect(socket.destroyed).toBe(true);
  expect(report.mock.calls).toEqual([]);
});
