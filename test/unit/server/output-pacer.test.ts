import { expect, it } from "vitest";
import type { Timer } from "../../../src/base/ports.ts";
import { Xid } from "../../../src/protocol/opcode.ts";
import { EVENT_SENDS_PER_TURN, OutputPacer } from "../../../src/server/output-pacer.ts";

const FRAME_BYTES = 8;
const WATCHERS = 3 * EVENT_SENDS_PER_TURN;

function output(connection: number, ...xids: number[]) {
  const bytes = Buffer.alloc(FRAME_BYTES * xids.length);
  for (const [at, xid] of xids.entries()) {
    bytes.writeInt32BE(4, FRAME_BYTES * at);
    bytes.writeInt32BE(xid, FRAME_BYTES * at + 4);
  }
  return { connection, bytes, isClosing: false };
}

function start() {
  const due: (() => void)[] = [];
  const sent = new Map<number, Buffer>();
  const timer = { soon: (callback: () => void) => void due.push(callback) } as Timer;
  const pacer = new OutputPacer(timer, ({ connection, bytes }) => {
    sent.set(connection, Buffer.concat([sent.get(connection) ?? Buffer.alloc(0), bytes]));
  });
  const events = () => Array.from({ length: WATCHERS }, (_, at) => output(at, Xid.notification));
  return { pacer, due, sent, events };
}

it("spreads a watch event for many watchers over several turns, and sends replies immediately", () => {
  const { pacer, due, sent, events } = start();
  pacer.send([...events(), output(-5, Xid.notification, 7)]);
  expect([...sent.keys()]).toEqual([-5]);
  due.shift()!();
  expect(sent.size).toBe(1 + EVENT_SENDS_PER_TURN);
  pacer.send(events());
  while (due.length > 0) due.shift()!();
  for (let at = 0; at < WATCHERS; at++) expect(sent.get(at)).toHaveLength(2 * FRAME_BYTES);
});

it("sends a connection's deferred events before its next reply", () => {
  const { pacer, sent, events } = start();
  pacer.send(events());
  pacer.send([output(WATCHERS - 1, 9)]);
  expect(sent.get(WATCHERS - 1)).toEqual(output(0, Xid.notification, 9).bytes);
});

it("sends small replies before large ones", () => {
  const { pacer, sent } = start();
  pacer.send([{ connection: 1, bytes: Buffer.alloc(100_000), isClosing: false }, output(2, 1)]);
  expect([...sent.keys()]).toEqual([2, 1]);
});
