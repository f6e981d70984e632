import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Inbox } from "../../../../../src/core/pipeline/flow/inbox.ts";
import { Inboxes } from "../../../../../src/core/pipeline/flow/inboxes.ts";
import { newConnection, newContext } from "../../../../support/core/pipeline-parts.ts";

const KIB = 1024;

it("an inbox returns copies of its frames in order, in little more than their size", async () => {
  const sizes = fc.oneof(fc.nat(100), fc.nat(40 * KIB), fc.constant(-1));
  await fc.assert(
    fc.property(fc.array(sizes, { maxLength: 60, size: "max" }), (steps) => {
      const inbox = new Inbox("ordinary", 0);
      const model = [] as Buffer[];
      for (const [at, size] of steps.entries()) {
        if (size >= 0) {
          const frame = Buffer.alloc(size, at);
          model.push(Buffer.from(frame));
          inbox.push(frame, at);
          frame.fill(0xff);
        } else if (model.length > 0) {
          expect(inbox.first.equals(model.shift()!)).toBe(true);
          inbox.shift(at);
        }
      }
      const all = Buffer.concat(model);
      expect([inbox.length, Buffer.concat([...inbox]).equals(all)]).toEqual([model.length, true]);
      expect(inbox.bytes).toBeGreaterThanOrEqual(all.length);
      expect(inbox.bytes).toBeLessThanOrEqual(model.length && 2 * all.length + 66 * KIB);
    }),
  );
});

function start(bytesMax = 400 * KIB) {
  const { outbox, pressure, turn } = newContext({ startedAt: { elapsedMs: 1000, wallMs: 0 } });
  const inboxes = new Inboxes(outbox, pressure, turn, bytesMax);
  const add = (bytes: number, connection = newConnection(1)) => {
    inboxes.add(connection, new Uint8Array(bytes - 12));
    return connection;
  };
  return { inboxes, turn, add };
}

it("an inbox is full at a quarter of the shared memory, which is at most 32 MiB", () => {
  const isFull = (bytes: number, max: number) => start(max).add(bytes).isReadingPaused;
  expect([isFull(100 * KIB - 1, 400 * KIB), isFull(100 * KIB, 400 * KIB)]).toEqual([false, true]);
  expect([isFull(8192 * KIB - 1, Infinity), isFull(8192 * KIB, Infinity)]).toEqual([false, true]);
});

it.each(["shift", "drop"] as const)(
  "an inbox may hold 16 KiB while others use all memory, until a %s",
  (free) => {
    const { inboxes, add } = start();
    const greedy = add(400 * KIB);
    expect([add(16 * KIB).isReadingPaused, add(17 * KIB).isReadingPaused]).toEqual([false, true]);
    inboxes[free](greedy);
    expect(add(17 * KIB).isReadingPaused).toBe(false);
  },
);

it.each([
  [500, 2000],
  [501, 0],
])("an inbox that fills up again after %i ms has overflowed for %i ms", (roomMs, overflowMs) => {
  const { inboxes, turn, add } = start();
  const connection = add(KIB, add(100 * KIB));
  turn.elapsedMs = 2500;
  expect(inboxes.overflowMs(connection)).toBe(1500);
  inboxes.shift(connection);
  inboxes.update(connection);
  expect(inboxes.overflowMs(connection)).toBe(0);
  turn.elapsedMs += roomMs;
  expect(inboxes.overflowMs(add(100 * KIB, connection))).toBe(overflowMs);
});

it("exemptions from a limit or a stop, and the decoded request, do not pass to later frames", () => {
  const inbox = new Inbox("limited", 0);
  for (const nowMs of [1, 2, 3]) inbox.push(new Uint8Array(8), nowMs);
  Object.assign(inbox, { urgent: 1, accepted: 2, firstRequest: {} });
  for (const nowMs of [10, 20]) inbox.shift(nowMs);
  expect(inbox).toMatchObject({ urgent: 0, accepted: 0, firstRequest: undefined });
  expect([inbox.firstArrivedMs, inbox.firstSinceMs]).toEqual([3, 20]);
});

it("iteration skips the frames that have run", () => {
  const inbox = new Inbox("ordinary", 0);
  for (const byte of [1, 2, 3]) inbox.push(Uint8Array.of(byte), 0);
  inbox.shift(0);
  expect([...inbox].map((frame) => frame[0])).toEqual([2, 3]);
});

it("a repeated stop accepts no further frames, and a stop ignores a closed socket", () => {
  const { inboxes, add } = start();
  const connection = add(20);
  inboxes.setLeaving(connection, true);
  inboxes.setLeaving(add(20, connection), true);
  expect(connection.inbox!.accepted).toBe(1);
  inboxes.setLeaving(connection, false);
  expect([connection.inbox!.accepted, connection.flow.service]).toEqual([0, "serving"]);
  connection.flow.socketClosed();
  inboxes.setLeaving(connection, true);
  expect(connection.flow.service).toBe("ended");
});

it("the next role counts all inboxes, and forgets their limits", () => {
  const { inboxes } = start();
  for (const connection of [start().add(KIB), start().add(2 * KIB)]) {
    Object.assign(connection.inbox!, { kind: "limited", firstRequest: {} });
    inboxes.adopt(connection);
    expect(connection.inbox).toMatchObject({ kind: "ordinary", firstRequest: undefined });
  }
  expect(inboxes.bytes).toBe(3 * KIB);
});
