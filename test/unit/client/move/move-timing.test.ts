import { describe, expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { ConnectionTracker } from "../../../../src/client/move/connection-tracker.ts";
import { MoveDeadlines } from "../../../../src/client/move/move-deadlines.ts";
import { Negotiation } from "../../../../src/client/move/negotiation.ts";
import { ReturnSchedule } from "../../../../src/client/move/return-schedule.ts";
import { ServerRotation } from "../../../../src/client/move/server-rotation.ts";
import { FirstSearch, Move } from "../../../../src/client/move/server-search.ts";
import { SilenceDetector } from "../../../../src/client/move/silence-detector.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { ZXID_ZERO, type Zxid } from "../../../../src/protocol/zxid.ts";
import { override } from "../../../support/override.ts";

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
    new ReturnSchedule({
      includes: (server) => server !== A,
      rng: override(createPrng(1), { below: () => 0 }),
    });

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

test.each([
  [false, false, 7],
  [true, false, 3],
  [true, true, 20],
])(
  "of 20 rounds for the last server (others declined: %s, patient: %s), %i begin",
  (haveDeclined, isPatient, count) => {
    const rotation = new ServerRotation(() => (haveDeclined ? ALL : [A]), A);
    if (haveDeclined) for (const server of [B, C]) rotation.rejectedBy(server);
    expect(Array.from({ length: 20 }, () => rotation.nextRound(isPatient)).filter(Boolean)).toHaveLength(
      count,
    );
  },
);

test.each([
  [1000, 6000],
  [19_000, 20_000],
])("a move whose previous connection closes at %i ms ends at %i ms", (nowMs, endsMs) => {
  const start = { cause: { kind: "lost", message: "" }, startedMs: 0, isPreviousOpen: true } as const;
  const move = new Move(start, new ServerRotation(() => ALL, A), deadlines(27_000), 0);
  move.previousLost(nowMs);
  expect(move.endsMs).toBe(endsMs);
});

test("only a timeout gives the next server more time to resume a proxied session", () => {
  const search = new FirstSearch(
    new ServerRotation(() => ALL, A),
    override(new Negotiation(), {
      request: { timeOut: 6000, sessionId: new Int64(0, 1) },
      restart() {},
    }),
  );
  for (const [kind, attemptMs] of [
    ["lost", 1000],
    ["timeout", 2000],
    ["timeout", 4000],
  ] as const) {
    search.attemptFailed(A, { kind, message: "" });
    expect(search.attemptMs).toBe(attemptMs);
  }
});

test.each([true, false])(
  "after the lease, a silent server is left only without pending requests: %s",
  (isQuiet) => {
    const detector = new SilenceDetector(
      override(new ConnectionTracker(1000), { isQuiet, watchBytes: 0, position: 0 }),
      deadlines(1000),
    );
    detector.probeAccepted(B, ZXID_ZERO, 2000);
    expect(detector.tick(A, ALL, 2500)).toMatchObject(isQuiet ? [B] : { servers: [] });
    expect(detector.tick(A, ALL, 3000)).toMatchObject({ servers: isQuiet ? [B, C] : [] });
  },
);
