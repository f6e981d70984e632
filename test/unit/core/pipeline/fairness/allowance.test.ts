// The token buckets of a limit, at their exact bounds.
import { describe, expect, test } from "vitest";
import { Allowance } from "../../../../../src/core/pipeline/fairness/allowance.ts";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { newConnection } from "../../../../support/core/pipeline-parts.ts";

const allowanceOf = (limits: string) => new Allowance(parseLimitRules(`address * ${limits}`)[0]!, 0);
const connectionWith = (sessionTimeoutMs = 60_000) => newConnection(1, { sessionTimeoutMs });

test("the last request and the last byte may be used, and come back with time", () => {
  const allowance = allowanceOf("requests=2 bytes=100");
  allowance.take(60);
  expect(allowance.hasRoomFor(40, 0)).toBe(true);
  expect(allowance.hasRoomFor(41, 0)).toBe(false);
  expect(allowance.isUnused).toBe(false);
  allowance.take(0);
  expect(allowance.hasRoomFor(0, 250)).toBe(false);
  expect(allowance.hasRoomFor(90, 500)).toBe(true);
  allowance.refill(9000);
  expect(allowance.isUnused).toBe(true);
});

test.each([
  [1, 99, undefined],
  [2, 99, "requests"],
  [1, 100, "bytes"],
])("after %i of 2 requests and %i of 100 bytes, the exhausted rate is %s", (requests, bytes, rate) => {
  const allowance = allowanceOf("requests=2 bytes=100");
  const connection = connectionWith();
  allowance.spend(connection, requests, bytes, 0);
  expect(allowance.exhaustedRate(connection, 0)).toBe(rate);
});

test.each([
  ["bytes", 0, 500],
  ["requests", 500, 0],
])("a debt of %s beyond one second delays only its connection, until it is paid", (rate, requests, bytes) => {
  const allowance = allowanceOf(`${rate}=100`);
  const debtor = connectionWith();
  allowance.spend(debtor, requests, bytes, 0);
  expect([1000, 1500].map((ms) => allowance.exhaustedRate(connectionWith(), ms))).toEqual([rate, undefined]);
  expect(allowance.hasRoomFor(1, 3999)).toBe(false);
  expect(allowance.exhaustedRate(debtor, 3999)).toBe(rate);
  expect(allowance.hasRoomFor(1, 4000)).toBe(true);
  expect(allowance.exhaustedRate(debtor, 4000)).toBeUndefined();
});

test("debts add up to a sixth of the session's timeout, and a shorter debt of another does not hide them", () => {
  const allowance = allowanceOf("bytes=100");
  const debtor = connectionWith(30_000);
  for (const bytes of [500, 200]) allowance.spend(debtor, 0, bytes, 0);
  allowance.spend(connectionWith(), 0, 100, 0);
  expect(allowance.hasRoomFor(1, 4999)).toBe(false);
  expect(allowance.hasRoomFor(1, 5000)).toBe(true);
});

test("a debt of exactly one second is nobody's own", () => {
  const allowance = allowanceOf("bytes=100");
  const debtor = connectionWith();
  allowance.spend(debtor, 0, 200, 500);
  expect([1500, 1750].map((ms) => allowance.exhaustedRate(debtor, ms))).toEqual(["bytes", undefined]);
});

test("a small debt delays its connection only until the rate has paid it", () => {
  const allowance = allowanceOf("bytes=100");
  const debtor = connectionWith();
  allowance.spend(debtor, 0, 110, 0);
  expect([100, 200].map((ms) => allowance.exhaustedRate(debtor, ms))).toEqual(["bytes", undefined]);
});

describe("an allowance", () => {
  describe.each(["requests", "bytes"] as const)("of 100 %s", (rate) => {
    function start() {
      const allowance = allowanceOf(`${rate}=100`);
      const own = connectionWith();
      const spend = (amount: number, nowMs = 0) =>
        allowance.spend(own, rate === "requests" ? amount : 0, rate === "bytes" ? amount : 0, nowMs);
      const waitsAt = (nowMs: number, who = own) => allowance.exhaustedRate(who, nowMs);
      return { allowance, spend, waitsAt };
    }

    test("is exhausted once less than one is left", () => {
      const { spend, waitsAt } = start();
      spend(99);
      expect(waitsAt(0)).toBeUndefined();
      spend(1);
      expect(waitsAt(0)).toEqual(rate);
      expect(waitsAt(9)).toEqual(rate);
      expect(waitsAt(11)).toBeUndefined();
    });

    test("saves up one second at most, and can then be forgotten", () => {
      const { allowance, spend, waitsAt } = start();
      spend(100, 5000);
      expect(waitsAt(5000)).toEqual(rate);
      expect(waitsAt(4000)).toEqual(rate);
      expect(allowance.isUnused).toBe(false);
      allowance.refill(6000);
      expect(allowance.isUnused).toBe(true);
    });

    test("shares a debt of one second, and leaves the rest to the connection that has caused it", () => {
      const { spend, waitsAt } = start();
      spend(300);
      spend(200);
      expect(waitsAt(1000, connectionWith())).toEqual(rate);
      expect(waitsAt(1020, connectionWith())).toBeUndefined();
      expect(waitsAt(3999)).toEqual(rate);
      expect(waitsAt(4000)).toBeUndefined();
    });

    test("delays nobody beyond a sixth of the session's timeout", () => {
      const { spend, waitsAt } = start();
      spend(1_000_000);
      expect(waitsAt(9999)).toEqual(rate);
      expect(waitsAt(10_000)).toBeUndefined();
    });
  });
});
