// The token buckets of a limit, at their exact bounds.
import { expect, test } from "vitest";
import { Allowance } from "../../../../../src/core/pipeline/fairness/allowance.ts";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { newConnection } from "../../../../support/core/pipeline-parts.ts";

const allowanceOf = (limits: string) => new Allowance(parseLimitRules(`address * ${limits}`)[0]!, 0);
const connectionWith = (sessionTimeoutMs = 60_000) => newConnection(1, { sessionTimeoutMs });

test("the last request and the last byte may be used, and come back with time", () => {
  const allowance = allowanceOf("requests=2 bytes=100");
  allowance.take(60);
  expect([allowance.hasRoomFor(40, 0), allowance.hasRoomFor(41, 0), allowance.isUnused]).toEqual([
    true,
    false,
    false,
  ]);
  allowance.take(0);
  expect([allowance.hasRoomFor(0, 250), allowance.hasRoomFor(90, 500)]).toEqual([false, true]);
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
  const stateAt = (ms: number) => [allowance.hasRoomFor(1, ms), allowance.exhaustedRate(debtor, ms)];
  expect([stateAt(3999), stateAt(4000)]).toEqual([
    [false, rate],
    [true, undefined],
  ]);
});

test("debts add up to a sixth of the session's timeout, and a shorter debt of another does not hide them", () => {
  const allowance = allowanceOf("bytes=100");
  const debtor = connectionWith(30_000);
  for (const bytes of [500, 200]) allowance.spend(debtor, 0, bytes, 0);
  allowance.spend(connectionWith(), 0, 100, 0);
  expect([allowance.hasRoomFor(1, 4999), allowance.hasRoomFor(1, 5000)]).toEqual([false, true]);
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
