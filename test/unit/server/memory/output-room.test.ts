import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { OutputRoom, STALL_MS } from "../../../../src/server/memory/output-room.ts";

const MIB = 2 ** 20;

/** A server in 320 MiB. Its sizes are in MiB. */
function server(process: number, socket = 0, backlog = 0, unshared = backlog) {
  const state = { process, socket, backlog, unshared };
  const clock = new VirtualClock();
  const room = new OutputRoom(
    () => ({
      limitBytes: 320 * MIB,
      processBytes: (state.process + state.backlog) * MIB,
      socketBytes: state.socket * MIB,
      backlogBytes: state.backlog * MIB,
      backlogBytesMax: 80 * MIB,
      unsharedBytes: state.unshared * MIB,
    }),
    clock,
  );
  const served: number[] = [];
  /** A client that leaves its reply in the kernel. */
  const read = (id: number, sinceMs = id, mib = 1): void => {
    if (room.roomBytes <= 0 && room.delays(id, mib * MIB, 0, sinceMs)) {
      room.whenResumed(id, () => read(id, sinceMs, mib));
      return;
    }
    served.push(id);
    state.socket += mib;
    room.sent(mib * MIB);
  };
  room.check();
  return { state, clock, room, served, read };
}

test.each([
  ["half of the backlogs' limit", 60, 0, 0, 40],
  ["80 % of the memory", 100, 150, 0, 6],
  ["its window, if the tree has taken the rest", 300, 4, 0, 6],
  ["nothing more at that half", 60, 0, 40, 0],
])("output may take %s", (_, process, socket, backlog, mib) => {
  expect(server(process, socket, backlog).room.roomBytes / MIB).toBe(mib);
});

test.each([
  ["counts for each connection, because the socket buffers will take it", 100, 20, 130, 5],
  ["fills the window in the same way", 300, 1, 8, 1],
  ["counts once where socket buffers do not", 100, 0, 3000, 39],
])("a shared reply %s", (_, process, socket, unshared, mib) => {
  expect(server(process, socket, 1, unshared).room.roomBytes / MIB).toBe(mib);
});

test("a shared reply that nobody takes delays a healthy client only once", async () => {
  const { clock, served, read } = server(100, 40, 1, 500);
  read(1);
  expect(served).toEqual([]);
  await clock.advance(STALL_MS + 10);
  expect(served).toEqual([1]);
});

test("nothing waits while the clients take their replies in time", () => {
  const { state, served, read } = server(60);
  for (let id = 0; id < 1000; id++, state.socket = 0) read(id);
  expect(served).toHaveLength(1000);
});

test("a fan-out over a slow link stays at 80 %, and the oldest read runs first", async () => {
  const { state, clock, served, read } = server(100);
  for (let id = 0; id < 500; id++) read(id, id === 499 ? 0 : id);
  for (; served.length < 500; await clock.advance(300)) {
    expect(state.socket).toBeLessThanOrEqual(156);
    state.socket -= 3;
  }
  expect(served.slice(155, 158)).toEqual([155, 499, 156]);
});

test("a small read does not wait behind the large ones that came before it", async () => {
  const { state, clock, served, read } = server(100);
  for (let id = 0; id < 500; id++) read(id);
  read(500, 500, 1 / 32);
  state.socket--;
  await clock.advance(10);
  expect(served.slice(156, 158)).toEqual([500, 156]);
});

test("a small read never yields its turn while the large ones make progress", async () => {
  const { state, clock, served, read } = server(100);
  for (let id = 0; id < 500; id++) read(id);
  for (let id = 500; id < 510; id++) {
    read(id, id, 1 / 32);
    state.socket -= 1 + 1 / 32;
    await clock.advance(10);
    expect(served.slice(-2)).toEqual([id, id - 344]);
  }
});

test("a large read is served although smaller ones could take all the room", async () => {
  const { state, clock, served, read } = server(100, 156);
  read(0);
  for (let id = 1; id < 500; id++) read(id, id, 1 / 32);
  for (let turn = 0; turn < 4; turn++) {
    state.socket -= 1 / 8;
    await clock.advance(10);
  }
  expect(served.indexOf(0)).toBe(12);
});

test("clients that do not read delay a healthy one only once", async () => {
  const { state, clock, served, read } = server(100, 160);
  read(1);
  await clock.advance(STALL_MS - 10);
  expect(served).toEqual([]);
  await clock.advance(20);
  for (let id = 2; id <= 100; id++) {
    state.socket = 160;
    read(id);
  }
  expect(served).toHaveLength(100);
});

test("only a shortage at the critical level makes the server look for them", async () => {
  const { clock, read, room } = server(100, 160);
  let calls = 0;
  room.onExhaustion = () => calls++;
  for (let id = 0; id < 500; id++) read(id);
  await clock.advance(4.5 * STALL_MS);
  expect(calls).toBe(0);
  await clock.advance(3 * STALL_MS);
  expect(calls).toBe(3);
});

test("they cannot take the server beyond its critical level", async () => {
  const { state, clock, read, room } = server(100);
  for (let id = 0; id < 500; id++) read(id);
  await clock.advance(20 * STALL_MS);
  expect(100 + state.socket).toBe(Math.ceil(320 * 0.92));
  for (let id = 0; id < 500; id++) room.forget(id);
  await clock.advance(STALL_MS);
  expect(room.isDelaying(499)).toBe(false);
});
