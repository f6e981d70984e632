import { expect, test } from "vitest";
import { PoolShare } from "../../../src/base/pool-share.ts";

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
