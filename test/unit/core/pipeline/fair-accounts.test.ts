// The accounts behind `clientLimits`, at their exact thresholds. client-limits.test.ts has them in a server.
import { describe, expect, it } from "vitest";
import type { Connection, Request } from "../../../../src/core/pipeline/connections/connection.ts";
import { Allowance } from "../../../../src/core/pipeline/fairness/allowance.ts";
import { Backlog, BacklogMemory } from "../../../../src/core/pipeline/fairness/backlog.ts";
import { LIMIT_RULES_MAX, parseLimitRules } from "../../../../src/core/pipeline/fairness/limit-rules.ts";

describe("an allowance", () => {
  const allowanceOf = (limits: string) =>
    new Allowance(parseLimitRules(`address * ${limits}`)[0] as never, 0);
  const connection = () => ({ sessionTimeoutMs: 60_000 }) as Connection;

  describe.each(["requests", "bytes"] as const)("of 100 %s", (rate) => {
    function start() {
      const [allowance, own] = [allowanceOf(`${rate}=100`), connection()];
      const spend = (amount: number, nowMs = 0) =>
        allowance.spend(own, rate === "requests" ? amount : 0, rate === "bytes" ? amount : 0, nowMs);
      const waitsAt = (nowMs: number, who = own) => allowance.exhaustedRate(who, nowMs);
      return { allowance, spend, waitsAt };
    }

    it("is exhausted once less than one is left", () => {
      const { spend, waitsAt } = start();
      spend(99);
      expect(waitsAt(0)).toBeUndefined();
      spend(1);
      expect([waitsAt(0), waitsAt(9), waitsAt(11)]).toEqual([rate, rate, undefined]);
    });

    it("saves up one second at most, and can then be forgotten", () => {
      const { allowance, spend, waitsAt } = start();
      spend(100, 5000);
      expect([waitsAt(5000), waitsAt(4000), allowance.isUnused]).toEqual([rate, rate, false]);
      allowance.refill(6000);
      expect(allowance.isUnused).toBe(true);
    });

    it("shares a debt of one second, and leaves the rest to the connection that has caused it", () => {
      const { spend, waitsAt } = start();
      spend(300);
      spend(200);
      expect([waitsAt(1000, connection()), waitsAt(1020, connection())]).toEqual([rate, undefined]);
      expect([waitsAt(3999), waitsAt(4000)]).toEqual([rate, undefined]);
    });

    it("delays nobody beyond a sixth of the session's timeout", () => {
      const { spend, waitsAt } = start();
      spend(1_000_000);
      expect([waitsAt(9999), waitsAt(10_000)]).toEqual([rate, undefined]);
    });
  });
});

describe("a backlog", () => {
  const KIB = 1024;
  /** A request that takes this much memory. */
  const requestOf = (bytes: number) => ({ frame: { length: bytes - 256 } }) as Request;

  function backlogOf(memory: BacklogMemory, ...sizes: number[]): Backlog {
    const backlog = new Backlog(memory, 5);
    for (const bytes of sizes) backlog.push(requestOf(bytes), false);
    return backlog;
  }

  it("is full at a quarter of the shared memory, which is at most 32 MiB", () => {
    const isFull = (bytes: number, max: number) => backlogOf(new BacklogMemory(max), bytes).isFull;
    expect([isFull(100 * KIB - 1, 400 * KIB), isFull(100 * KIB, 400 * KIB)]).toEqual([false, true]);
    expect([isFull(8192 * KIB - 1, Infinity), isFull(8192 * KIB, Infinity)]).toEqual([false, true]);
  });

  it("may hold 16 KiB when others have used up the memory, and more once they have returned some", () => {
    const memory = new BacklogMemory(400 * KIB);
    const [small, larger] = [backlogOf(memory, 16 * KIB), backlogOf(memory, 17 * KIB)];
    const greedy = backlogOf(memory, KIB, 366 * KIB);
    expect([small.isFull, larger.isFull]).toEqual([false, true]);
    greedy.shift(0);
    expect(larger.isFull).toBe(false);
    expect([greedy.drain().length, memory.bytes]).toEqual([1, 33 * KIB]);
  });

  it("is urgent up to its last urgent request, and knows since when its first has been first", () => {
    const backlog = backlogOf(new BacklogMemory(KIB), KIB, KIB);
    expect(backlog.firstSinceMs).toBe(5);
    backlog.shift(9);
    for (const isUrgent of [true, false]) backlog.push(requestOf(KIB), isUrgent);
    const states = [10, 11].map((nowMs) => {
      backlog.shift(nowMs);
      return [backlog.isUrgent, backlog.firstSinceMs];
    });
    expect(states).toEqual([
      [true, 10],
      [false, 11],
    ]);
  });

  it.each([
    [500, 2000],
    [501, 0],
  ])("that fills up again after %i ms has overflowed for %i ms", (roomMs, overflowMs) => {
    const backlog = backlogOf(new BacklogMemory(400 * KIB), 100 * KIB);
    expect([backlog.overflowMs(1000), backlog.overflowMs(2000)]).toEqual([0, 1000]);
    backlog.shift(2500);
    expect(backlog.overflowMs(2500)).toBe(0);
    backlog.push(requestOf(100 * KIB), false);
    expect(backlog.overflowMs(2500 + roomMs)).toBe(overflowMs);
  });
});

it("the most rules that are allowed can be parsed", () => {
  expect(parseLimitRules("identity * bytes=1;".repeat(LIMIT_RULES_MAX))).toHaveLength(LIMIT_RULES_MAX);
});

it("a rule for an ip identity points to the scope for addresses, and its error quotes only its start", () => {
  expect(() => parseLimitRules(`identity ip:${"1".repeat(900)} bytes=1`)).toThrow(
    /^.{200,220} names an address/,
  );
});
