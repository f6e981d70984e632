import { expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { type PathEntry, PathTable } from "../../../../src/core/pipeline/txns/path-table.ts";

it.each([
  ["spread", (n: number) => Math.imul(n, 0x9e3779b1) >> 7],
  ["colliding around the end of the table", (n: number) => (n % 7) - 4],
])("a path table agrees with a Map when hashes are %s", (_, hashOf) => {
  const rng = createPrng(1);
  const table = new PathTable<PathEntry>();
  const model = new Map<number, PathEntry>();
  for (let step = 0; step < 20_000; step++) {
    const n = rng.below(300);
    const known = model.get(n);
    if (table.get(`/${n}`, hashOf(n)) !== known) expect.fail(`step ${step} finds another entry for /${n}`);
    if (known === undefined) table.add(model.set(n, { path: `/${n}`, hash: hashOf(n) }).get(n)!);
    else if (model.delete(n)) table.remove(known);
  }
  expect(table.size).toBe(model.size);
});
