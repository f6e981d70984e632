import { expect, test } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";

test("random bytes and numbers cover exactly their range", () => {
  const rng = createPrng(1);
  expect(new Set(rng.bytes(5000)).size).toBe(256);
  expect(new Set(Array.from({ length: 100 }, () => rng.below(3)))).toEqual(new Set([0, 1, 2]));
});
