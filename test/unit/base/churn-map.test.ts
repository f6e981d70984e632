import { expect, it, vi } from "vitest";
import { ChurnMap, ChurnSet } from "../../../src/base/churn-map.ts";
import { createPrng } from "../../../src/base/prng.ts";

it.each([10, 1000, 20_000])("has the contents of a Map while %i keys come and go", (keyCount) => {
  const rng = createPrng(keyCount);
  const map = new ChurnMap<number, number>();
  const model = new Map<number, number>();
  for (const deletionsIn10 of [2, 5, 10, 5]) {
    for (let step = 0; step < 3 * keyCount; step++) {
      const key = rng.below(keyCount);
      if (rng.below(10) >= deletionsIn10) {
        map.set(key, step);
        model.set(key, step);
      } else if (map.delete(key) !== model.delete(key)) expect.fail(`the deletion of ${key}`);
      if (map.size !== model.size || map.get(key) !== model.get(key)) expect.fail(`step ${step}`);
    }
    expect([...map].map(String).sort().join()).toBe([...model].map(String).sort().join());
    expect([...map.keys()].sort().join()).toBe([...model.keys()].sort().join());
  }
});

/** Counts the deletions from V8's tables, each of which leaves an entry in its bucket. */
function deletionsDuring(work: () => void): number {
  const spy = vi.spyOn(Map.prototype, "delete");
  try {
    work();
    return spy.mock.calls.length;
  } finally {
    spy.mockRestore();
  }
}

it("reuses the entry of a key that returns, and frees those of keys that do not", () => {
  const set = new ChurnSet<number>();
  for (let key = 0; key < 1000; key++) set.add(key);
  expect(
    deletionsDuring(() => {
      for (let round = 0; round < 1000; round++) set.add(-1).delete(-1);
    }),
  ).toBe(0);
  expect(
    deletionsDuring(() => {
      for (const key of set) set.delete(key);
    }),
  ).toBe(1001);
  expect(set.size).toBe(0);
});
