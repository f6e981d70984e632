import { randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import { ClientConnection } from "../../../../src/transport/client-port/client-connection.ts";
import { SLICE_BYTES } from "../../../../src/transport/client-port/output-copies.ts";
import { listenerContext, socketWritingTo } from "../../../support/transport/transport-parts.ts";

const VALUE_BYTES = 200_000;
const VALUE = randomBytes(VALUE_BYTES);

function reply(xid: number, lastByte = 0): Buffer {
  const frame = Buffer.from(VALUE);
  frame.writeInt32BE(VALUE_BYTES - 4);
  frame.writeInt32BE(xid, 4);
  frame[VALUE_BYTES - 1] = lastByte;
  return frame;
}

/** An encrypted connection whose client reads only when it is told to. */
function slowReader(backlogs: BacklogBudget, ...frames: Buffer[]) {
  const records: Buffer[] = [];
  const pending: (() => void)[] = [];
  const socket = socketWritingTo((chunk, done) => {
    records.push(Buffer.from(chunk));
    pending.push(done);
  });
  const noDelays: boolean[] = [];
  Object.assign(socket, { setNoDelay: (isOn: boolean) => noDelays.push(isOn) });
  const context = listenerContext({
    backlogs,
    log: SILENT_LOG,
    handler: { closed() {} },
    frameBytesMax: 100,
    outputBytesMax: 2 ** 30,
  });
  const encryption = { protocol: "TLSv1.3", cipher: "", certificate: undefined };
  const connection = new ClientConnection(1, socket, "", context, encryption);
  for (const frame of frames) {
    expect(connection.send(frame)).toBe(true);
    frame.fill(0);
  }
  const readAll = (): Buffer => {
    while (pending.length > 0) pending.shift()!();
    return Buffer.concat(records);
  };
  return { connection, socket, records, readAll, noDelays };
}

it("writes large replies in slices, intact although the server reuses their memory", () => {
  const backlogs = new BacklogBudget(0);
  for (const round of [0, 10]) {
    const frames = () => [reply(1, round), reply(2, round + 1), reply(3, round + 1)];
    const { records, readAll, noDelays } = slowReader(backlogs, ...frames());
    expect(readAll().equals(Buffer.concat(frames()))).toBe(true);
    expect(Math.max(...records.map(({ length }) => length))).toBe(SLICE_BYTES);
    expect(noDelays).toEqual([false, false, false, true]);
    expect(backlogs.bytes).toBe(0);
  }
});

it("keeps one copy of a value for all its readers, until the last has read it", () => {
  const backlogs = new BacklogBudget(3 * VALUE_BYTES);
  const readers = Array.from({ length: 10 }, (_, xid) => slowReader(backlogs, reply(xid)));
  expect(backlogs.bytes).toBe(VALUE_BYTES + 9 * SLICE_BYTES);
  for (const [xid, { readAll }] of readers.entries()) {
    expect(readAll().equals(reply(xid))).toBe(true);
    slowReader(backlogs, reply(xid).fill(1, 8)).readAll();
  }
  expect(backlogs.bytes).toBe(0);
});

it("closes the readers that have waited longest, until their shared copy is free too", async () => {
  const backlogs = new BacklogBudget(2.5 * VALUE_BYTES);
  const readers = [0, 0, 0, 1, 2].map((lastByte) => slowReader(backlogs, reply(1, lastByte)));
  expect(readers.map(({ connection }) => connection.isOpen)).toEqual([false, false, false, true, true]);
  expect(backlogs.bytes).toBe(2 * VALUE_BYTES);
  for (const { socket } of readers) socket.destroy();
  await new Promise(setImmediate);
  expect([backlogs.bytes, backlogs.copies.savedBytes]).toEqual([0, 0]);
});
