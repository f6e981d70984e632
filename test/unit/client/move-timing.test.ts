import { describe, expect, test } from "vitest";
import { ConnectionTracker } from "../../../src/client/move/connection-tracker.ts";
import { MoveDeadlines } from "../../../src/client/move/move-deadlines.ts";
import { ReturnSchedule } from "../../../src/client/move/return-schedule.ts";
import { ServerRotation } from "../../../src/client/move/server-rotation.ts";
import { Move } from "../../../src/client/move/server-search.ts";
import { SilenceDetector } from "../../../src/client/move/silence-detector.ts";
import { ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";

const [A, B, C] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
  { host: "b", port: 1, addressIndex: 1 },
];
const ALL = [A, B, C];
const deadlines = (leaseEndsMs: number) =>
  Object.assign(new MoveDeadlines(), { timeoutMs: 30_000, deliveredMs: 0, leaseEndsMs });

describe("a return to a preferred server", () => {
  const start = () =>
    new ReturnSchedule({ includes: (server) => server !== A, rng: { below: () => 0 } as never });

  test("probes each preferred server in every round, and takes the first that accepts", () => {
    const schedule = start();
    expect([1, 2, 3, 4].map(() => schedule.tick(ALL, 0))).toEqual([B, C, undefined, B]);
    expect([A, C, B].map((server) => schedule.probeAccepted(server))).toEqual([false, true, false]);
    schedule.postpone(0);
    expect([schedule.tick(ALL, 0), schedule.probeAccepted(B)]).toEqual([B, true]);
  });

  test("waits longer after each failure, until one succeeds", () => {
    const schedule = start();
    const pauses = [A, A, A, A, A, A, B].map((server) => {
      schedule.probeAccepted(B);
      schedule.arrived(server, 0);
      return schedule.nextDeadline / 1000;
    });
    expect(pauses).toEqual([20, 40, 80, 160, 320, 320, Infinity]);
    schedule.arrived(A, 0);
    expect(schedule.nextDeadline).toBe(10_000);
  });
});

describe("a silent server", () => {
  function probing() {
    const silence = new SilenceDetector(new ConnectionTracker(0), deadlines(20_000));
    silence.heartbeatMs = 1000;
    silence.tick(A, ALL, 1500);
    return silence;
  }

  test("is left for the servers that can replay, a grace period after the first has accepted", () => {
    const silence = probing();
    expect(silence.probeAccepted(A, 1 as Zxid, 1550)).toBe(false);
    silence.probeAccepted(C, ZXID_ZERO, 1600);
    silence.probeAccepted(B, ZXID_ZERO, 1900);
    expect(silence.nextDeadline).toBe(2100);
    expect(silence.tick(A, ALL, 2100)).toEqual([B, C]);
  });

  test("that recovers is not left because of the probes of its earlier silence", () => {
    const silence = probing();
    silence.probeAccepted(C, ZXID_ZERO, 1600);
    silence.received(2000);
    expect([silence.isProbing, silence.nextDeadline]).toEqual([false, 3500]);
    expect(silence.tick(A, ALL, 3500)).toMatchObject({ servers: ALL, only: B });
  });
});

describe("a move", () => {
  const failure = (message: string) => ({ kind: "lost", message }) as const;
  const start = () =>
    new Move(
      { cause: failure("closed"), startedMs: 0, isPreviousOpen: true },
      new ServerRotation(() => ALL, A),
      deadlines(3000),
      0,
    );

  test("outlasts the lease only while the previous connection is open", () => {
    const move = start();
    expect(move.nextStep(3000)).toEqual({ dial: B });
    move.previousLost(3000);
    expect(move.nextStep(3000)).toHaveProperty("failure");
  });

  test("retries only the addresses that have not declined, and reports the reason of one that has", () => {
    const move = start();
    move.nextStep(0);
    move.attemptFailed(B, failure("declined"), true, 0);
    for (const server of [C, A]) move.attemptFailed(server, failure("is down"), false, 0);
    expect([move.nextStep(10), move.nextStep(10)]).toEqual([{ dial: C }, { dial: A }]);
    expect(move.failure().message).toMatch(/b:1 declined$/);
  });
});

test("a lease counts from its request, and a later notice does not shorten it", () => {
  const lease = deadlines(0);
  lease.leased(0, 100_000, 5000);
  lease.leased(0, 101_000, 1000);
  lease.leased(0, 200_000, 0);
  expect(lease.leaseEndsMs).toBe(105_000);
});
