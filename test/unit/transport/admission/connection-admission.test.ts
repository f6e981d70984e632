import { describe, expect, it } from "vitest";
import { AdaptiveQueue, OVERDUE_MS_MAX } from "../../../../src/transport/admission/adaptive-queue.ts";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";
import { HANDSHAKE_MS, LoopModel, type Peer } from "./loop-model.ts";

const peers = (count: number, peer: (index: number) => Partial<Peer> = () => ({})): Peer[] =>
  Array.from({ length: count }, (_, index) => ({ atMs: 0, timeoutMs: 60_000, ...peer(index) }));

describe("a storm of handshakes", () => {
  it.each([100, 1000, 5000])(
    "gets over half of the time beside %i busy clients, who are still served",
    (busyClients) => {
      const model = new LoopModel(peers(1000), { busyClients }).runUntil(
        ({ completed }) => completed === 1000,
      );
      expect((1000 * HANDSHAKE_MS) / model.nowMs).toBeGreaterThan(0.5);
      expect(model.servedMs / model.nowMs).toBeGreaterThan(0.08);
      expect(model.longestPauseMs).toBeLessThan(500);
    },
  );

  it.each([1, 10])(
    "keeps four fifths of its best rate at three times the capacity, at 1/%i of the speed",
    (slowness) => {
      const costMs = HANDSHAKE_MS * slowness;
      const arrivals = peers(Math.ceil((3 * 5000) / costMs), (index) => ({
        atMs: (index * costMs) / 3,
        timeoutMs: 700,
      }));
      const model = new LoopModel(arrivals, { slowness }).runUntil(({ nowMs }) => nowMs > 5000);
      expect((model.completed * costMs) / 5000).toBeGreaterThan(0.8);
    },
  );

  it("makes no client time out in a burst that the queue can absorb", () => {
    const arrivals = peers(2500, (index) => ({ atMs: (index * HANDSHAKE_MS) / 1.4, timeoutMs: 2500 }));
    expect(new LoopModel(arrivals).runUntil(({ nowMs }) => nowMs > 6000).completed).toBe(2500);
  });

  it("ends by itself, although each client that times out retries at once", () => {
    const model = new LoopModel(peers(1000, () => ({ timeoutMs: 700, retries: true })));
    model.runUntil(({ completed }) => completed === 1000);
    expect((1000 * HANDSHAKE_MS) / model.nowMs).toBeGreaterThan(0.8);
    expect(model.abandoned).toBeGreaterThan(500);
  });

  it("starts none for clients that left while they were in the kernel's queue", () => {
    const model = new LoopModel(peers(500, () => ({ timeoutMs: 0 }))).runUntil(({ nowMs }) => nowMs > 1000);
    expect(model).toMatchObject({ started: 0, abandoned: 500 });
  });

  it.each([300, 50_000])("is not held up by peers that take %i ms to reply", (roundTripMs) => {
    const model = new LoopModel(peers(600, (index) => (index % 2 === 0 ? { roundTripMs } : {})));
    expect(model.runUntil(({ started }) => started === 600).nowMs).toBeLessThan(600 * HANDSHAKE_MS * 1.1);
  });

  it("leaves no long turn when all peers send their last step at once", () => {
    const model = new LoopModel(peers(1000, () => ({ roundTripMs: 5000 }))).runUntil(
      ({ started }) => started === 1000,
    );
    model.nowMs += 5000;
    expect(model.runUntil(({ completed }) => completed === 1000).longestTurnMs).toBeLessThan(50);
  });
});

describe("the turns of the admission", () => {
  function start() {
    const due: (() => void)[] = [];
    const admission = new ConnectionAdmission(
      { soon: (each) => due.push(each), after: () => () => {} },
      undefined,
      () => 0,
    );
    const turn = (accepts = false) => {
      if (accepts) admission.accepted();
      for (const callback of due.splice(0)) callback();
    };
    return { admission, turn, due };
  }

  it("pause no client for a single connection, and stop when it has started", () => {
    const { admission, turn, due } = start();
    const seen: unknown[] = [];
    turn(true);
    admission.enqueue({ kind: "plain", start: () => seen.push("started") });
    for (; due.length > 0; turn()) seen.push(admission.round);
    expect(seen).toEqual([undefined, undefined, "started"]);
  });

  it("delay the output and the handshakes until connections stop arriving, and then resume every client", () => {
    const { admission, turn } = start();
    const seen: string[] = [];
    for (let count = 0; count < 4; count++) turn(true);
    admission.outputTimer.soon(() => seen.push("output"));
    admission.pacedTimer.soon(() => seen.push("resumed"));
    admission.enqueue({ kind: "plain", start: () => seen.push("started") });
    for (let count = 0; count < 4; count++) turn(true);
    expect(seen).toEqual([]);
    turn();
    expect(seen).toEqual(["started", "resumed", "output"]);
    expect(admission.round).toBeUndefined();
  });
});

it("the queue serves overdue waiters last, and learns from those that give up until it is empty", () => {
  const queue = new AdaptiveQueue();
  const waiters = [0, 1, 2, 1000, 1001, 1600, 1900, 2000].map((arrivedMs) => ({ arrivedMs }));
  for (const waiter of waiters) queue.add(waiter);
  const take = (lateMs = 2) => queue.take(OVERDUE_MS_MAX + lateMs)?.arrivedMs;
  const abandon = (index: number) => queue.abandon(waiters[index]!, 2000);
  expect(take(0)).toBe(0);
  expect(abandon(6)).toBe(true);
  expect(take()).toBe(2);
  expect(abandon(3)).toBe(true);
  expect(abandon(3)).toBe(false);
  expect([take(), take(), take(), take(), take()]).toEqual([1600, 2000, 1001, 1, undefined]);
  for (const waiter of waiters) queue.add(waiter);
  expect(take()).toBe(2);
});

describe("during a round", () => {
  function inRound() {
    const due = [] as (() => void)[];
    const seen = [] as string[];
    const time = { nowMs: 0 };
    const after = (_: number, callback: () => void) => {
      callback();
      return () => {};
    };
    const admission = new ConnectionAdmission(
      { soon: (each) => due.push(each), after },
      undefined,
      () => time.nowMs,
    );
    for (let count = 0; count < 100; count++) admission.enqueue({ kind: "dial", start() {} });
    const turn = () => due.shift()!();
    while (admission.round === undefined) turn();
    return { admission, seen, time, turn };
  }

  it("a tick after a stall first resumes the paused clients, whose pings are unread", () => {
    const { admission, seen, time } = inRound();
    admission.round!.atEnd(() => seen.push("resumed"));
    for (time.nowMs of [100, 5000, 6000]) admission.outputTimer.after(0, () => seen.push("tick"));
    expect(seen).toEqual(["tick", "resumed", "tick", "tick"]);
  });

  it.each([true, false])("a slice of work waits only if the server is serving (%s)", (isServing) => {
    const { admission, seen, turn } = inRound();
    admission.isServing = () => isServing;
    admission.pacedTimer.soon(() => seen.push("slice"));
    turn();
    expect(seen).toEqual(isServing ? [] : ["slice"]);
  });
});

it("the shortest abandoned wait decides who is overdue, not the latest", () => {
  const queue = new AdaptiveQueue();
  const waiters = [0, 0, 600, 900, 950].map((arrivedMs) => ({ arrivedMs }));
  for (const waiter of waiters.slice(0, 2)) queue.add(waiter);
  queue.abandon(waiters[0]!, 400);
  for (const waiter of waiters.slice(2)) queue.add(waiter);
  queue.abandon(waiters[1]!, 1000);
  expect(Array.from({ length: 3 }, () => queue.take(1000)!.arrivedMs)).toEqual([900, 950, 600]);
});

it("all output that waited for a row of connections leaves in order after it", () => {
  const due: (() => void)[] = [];
  const admission = new ConnectionAdmission(
    { soon: (callback) => void due.push(callback), after: () => () => {} },
    undefined,
    () => 0,
  );
  const sent: number[] = [];
  for (let turn = 0; turn < 6; turn++) {
    admission.accepted();
    if (turn >= 3) admission.outputTimer.soon(() => sent.push(turn));
    due.shift()!();
  }
  expect(sent).toEqual([]);
  due.shift()!();
  expect(sent).toEqual([3, 4, 5]);
});
