// The main thread predicts which output an I/O thread shares. These tests compare that with the thread's real copies.
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { EncryptedSocket } from "../../../../src/transport/client-port/encrypted-socket.ts";
import { OutputCopies } from "../../../../src/transport/client-port/output-copies.ts";
import { Channel, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import { SocketRelay } from "../../../../src/transport/io-threads/socket-relay.ts";
import { SHARED_COPY_BYTES_MIN } from "../../../../src/transport/io-threads/stored-bodies.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { frame } from "../../../support/clients/wire-client.ts";

/** Writes each output to a client that reads nothing, and returns the bytes that count and that the thread holds. */
function backlogsOf(outputs: readonly Buffer[], packs: boolean): { counted: number; held: number } {
  const budget = { sharedBytes: 0 };
  const copies = new OutputCopies(SHARED_COPY_BYTES_MIN);
  const idle = { post() {}, soon() {} };
  const relay = new SocketRelay(new Channel(idle), idle);
  const link = new ThreadLink(
    { ...idle, post: (batch) => readBatch(batch, relay.handle.bind(relay)) },
    budget,
  );
  let counted = 0;
  let held = 0;
  for (const [id, output] of outputs.entries()) {
    const stream = new Duplex({ read() {}, write() {} });
    const socket = new EncryptedSocket(stream as Socket, copies);
    relay.add(id, (onBytes) => socket.deliverTo(onBytes, () => {}));
    // Two empty frames in one record.
    if (packs) stream.emit("data", Buffer.alloc(8));
    const remote = link.open(id, 0, true);
    remote.write(output);
    link.channel.flush();
    counted += Math.max(remote.writableLength, remote.heldBytes);
    held += socket.heldBytes;
  }
  return { counted: counted - budget.sharedBytes, held: held - copies.savedBytes };
}

const reply = (xid: number, value: number, bytes: number): Buffer =>
  frame(Buffer.concat([Buffer.alloc(16, xid), Buffer.alloc(bytes, value)]));

it("the budget counts all the copies that a thread holds", async () => {
  const replies = fc.array(fc.constantFrom(0, 1, 1, 2), { minLength: 1, maxLength: 2 });
  const clients = fc.array(replies, { minLength: 6 });
  await fc.assert(
    fc.property(clients, fc.constantFrom(70_000, 100_000), fc.boolean(), (values, bytes, packs) => {
      const outputs = values.map((each, xid) =>
        Buffer.concat(each.map((value) => reply(xid, value, value === 0 ? 9 : bytes))),
      );
      const { counted, held } = backlogsOf(outputs, packs);
      expect(held).toBeLessThanOrEqual(counted);
    }),
  );
});

it("large values count once, whatever surrounds them in each client's output", () => {
  const outputs = Array.from({ length: 20 }, (_, xid) =>
    Buffer.concat([reply(xid, 0, xid), reply(xid, 1, 100_000), reply(xid, 2, 70_000), reply(xid, 0, 9)]),
  );
  expect(Math.max(...Object.values(backlogsOf(outputs, true)))).toBeLessThan(175_000);
});
