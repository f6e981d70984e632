import { expect, test } from "vitest";
import { longestOptionalCallMs, PoolShare } from "../../../src/base/pool-share.ts";
import { HeldCalls } from "../../support/held-calls.ts";

test("a share runs no more calls than it has threads, and a failed call frees its thread", async () => {
  const share = new PoolShare(2);
  const ends: ((error: Error) => void)[] = [];
  const hang = () => share.run(() => new Promise((_, reject) => ends.push(reject))).catch(() => {});
  const calls = [hang(), hang(), hang(), hang()];
  expect(ends.length).toBe(2);
  for (const [index, call] of calls.entries()) {
    ends[index]!(new Error("the share has failed"));
    await call;
    expect(ends.length).toBe(Math.min(index + 3, 4));
  }
  const later = [hang(), hang(), hang()];
  expect(ends.length).toBe(6);
  for (const [index, call] of later.entries()) {
    ends[4 + index]!(new Error("the share has failed"));
    await call;
  }
});

test("a share reports the age of its own oldest call, until that has failed", async () => {
  const [share, calls] = [new PoolShare(2), new HeldCalls()];
  share.run(calls.call).catch(() => {});
  await share.run(async () => {});
  const ageMs = longestOptionalCallMs(share);
  expect(ageMs).toBeGreaterThan(0);
  expect(await share.run(async () => longestOptionalCallMs(share))).toBeGreaterThanOrEqual(ageMs);
  expect(longestOptionalCallMs(new PoolShare(1))).toBe(0);
  await calls.reject(0, new Error("failed"));
  expect(longestOptionalCallMs(share)).toBe(0);
});
