import { randomBytes } from "node:crypto";
import { Socket } from "node:net";
import { afterEach, expect, it, vi } from "vitest";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import type { ClientSocket } from "../../../../src/transport/client-port/client-socket.ts";
import { ConnectionOutput } from "../../../../src/transport/client-port/connection-output.ts";
import { mainBodyOf, SharedReplies } from "../../../../src/transport/client-port/shared-replies.ts";
import { frame, WireClient } from "../../../support/clients/wire-client.ts";
import { usesPlainStreams } from "../../../support/machine.ts";
import { override } from "../../../support/override.ts";
import { listen, stopListeners } from "../../../support/transport/recorded-listener.ts";

const MIB = 2 ** 20;
/** More than the buffers of both ends hold. */
const HUGE = 12 * MIB;

afterEach(stopListeners);

/** A watch event, a reply and a ping's reply. Only `value` is the same for all clients. */
function outputOf(value: Buffer, client: number): Buffer {
  const reply = Buffer.concat([randomBytes(16), value]);
  return Buffer.concat([frame(randomBytes(30 + client)), frame(reply), frame(randomBytes(16))]);
}

/** Sends each value to a client that does not read yet, until some of it has to wait. */
async function behind(values: readonly Buffer[], backlogs: BacklogBudget) {
  const { recorder, port } = await listen({ backlogs });
  const readers = [];
  for (const [index, value] of values.entries()) {
    const client = await WireClient.open(port);
    const received: Buffer[] = [];
    client.socket.removeAllListeners("data").on("data", (chunk: Buffer) => received.push(chunk));
    client.socket.pause();
    await recorder.until(() => recorder.connections.length > index);
    const connection = recorder.connections[index]!;
    const sent: Buffer[] = [];
    const reused = vi.fn();
    while (connection.isOpen && connection.outputBytes <= 64 * 1024) {
      const memory = outputOf(value, index);
      sent.push(Buffer.from(memory));
      if (connection.send(memory)) memory.fill(0);
      else connection.whenReleased(() => reused(memory.fill(0)));
    }
    const expectAll = async (): Promise<void> => {
      client.socket.resume();
      await new Promise<void>((resolve) => connection.whenTaken(resolve));
      connection.close();
      await client.closed;
      expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true);
    };
    readers.push({ connection, reused, expectAll });
  }
  return readers;
}

it("keeps one copy of each value, also after the kernel has taken a part", async () => {
  const backlogs = new BacklogBudget(0);
  const [one, other] = [randomBytes(1_000_000), randomBytes(1_000_000)];
  const readers = await behind([one, other, one, other, one, other], backlogs);
  // A reader may also hold the rest of its previous reply.
  expect(backlogs.bytes).toBeLessThan(2_000_000 + 6 * 65 * 1024);
  for (const reader of readers) await reader.expectAll();
  expect([backlogs.bytes, backlogs.replies.savedBytes]).toEqual([0, 0]);
});

it("returns the first reader's memory only when the last one has its reply", async () => {
  const value = randomBytes(HUGE);
  const [first, second] = await behind([value, value], new BacklogBudget(0));
  await first!.expectAll();
  expect(first!.reused).not.toHaveBeenCalled();
  await second!.expectAll();
  expect(first!.reused).toHaveBeenCalledTimes(usesPlainStreams() ? 0 : 1);
});

it("does not share values that differ in one byte", async () => {
  const one = randomBytes(HUGE);
  const other = Buffer.from(one);
  other[HUGE - MIB] = ~one[HUGE - MIB]!;
  for (const reader of await behind([one, other], new BacklogBudget(0))) await reader.expectAll();
});

it("closes the oldest readers until their shared copy is free, and never reuses its memory", async () => {
  const backlogs = new BacklogBudget(1.5 * HUGE);
  const [one, other] = [randomBytes(HUGE), randomBytes(HUGE)];
  const readers = await behind([one, one, one, other], backlogs);
  expect(readers.map(({ connection }) => connection.isOpen)).toEqual([false, false, false, true]);
  await readers[3]!.expectAll();
  expect(readers[0]!.reused).not.toHaveBeenCalled();
  expect([backlogs.bytes, backlogs.replies.savedBytes]).toEqual([0, 0]);
});

/** An output whose socket sends nothing. It reports `writableLength`, and keeps the views that it was given. */
function stalled(replies: SharedReplies, writableLength: number) {
  const chunks: Uint8Array[] = [];
  const write = (bytes: Uint8Array): boolean => chunks.push(bytes) === 0;
  const output = new ConnectionOutput(
    override<ClientSocket>(new Socket(), { writableLength, write }),
    replies,
  );
  return { output, chunks };
}

it("a later reader keeps its own header, although the memory of its reply is reused", () => {
  const [replies, value] = [new SharedReplies(), randomBytes(MIB)];
  stalled(replies, MIB).output.write(outputOf(value, 0));
  const { output, chunks } = stalled(replies, MIB);
  const memory = outputOf(value, 1);
  const sent = Buffer.from(memory);
  expect(output.write(memory)).toBe(true);
  memory.fill(0);
  expect([Buffer.concat(chunks).equals(sent), replies.savedBytes]).toEqual([true, MIB]);
});

it("never reuses a body whose last bytes wait in a socket that will report no drain", () => {
  const [replies, value, reused] = [new SharedReplies(), randomBytes(MIB), vi.fn()];
  const { output } = stalled(replies, MIB);
  if (!output.write(outputOf(value, 0))) output.whenReleased(reused);
  stalled(replies, 1000).output.write(outputOf(value, 1));
  output.drained();
  expect(reused).not.toHaveBeenCalled();
});

it("finds no body among many small frames, or in an incomplete one", () => {
  const small = Buffer.concat(Array.from({ length: 100 }, () => frame(Buffer.alloc(100))));
  for (const bytes of [small, frame(Buffer.alloc(1000)).subarray(0, 900)])
    expect(mainBodyOf(bytes)).toEqual([0, 0]);
});
