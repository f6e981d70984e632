import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Claims,
  isClaimed,
  isSuperseded,
  withClaim,
} from "../../../../src/recipes/scheduling/claims.ts";

test("no claim is forgotten, whatever the clocks say, and the space is bounded", async () => {
  const steps = fc.array(fc.tuple(fc.nat(100_000), fc.nat(100_000)), { minLength: 200 });
  await fc.assert(
    fc.property(steps, (all) => {
      let claims: Claims = [];
      for (const [dueMs, ensembleMs] of all)
        if (!isClaimed(claims, dueMs)) claims = withClaim(claims, dueMs, ensembleMs);
      expect(all.filter(([dueMs]) => !isClaimed(claims, dueMs))).toEqual([]);
      expect(claims.length).toBeLessThanOrEqual(64);
    }),
  );
});

test.each([2, 70, 500_000])("every due time starts once beside a clock that is %i periods fast", (ahead) => {
  let claims: Claims = [];
  const started: number[] = [];
  for (let now = 1; now <= 1000; now++) {
    for (const due of [now + ahead, now]) {
      if (isClaimed(claims, due) || isSuperseded(claims, due, now)) continue;
      claims = withClaim(claims, due, now);
      started.push(due);
    }
  }
  expect(started.filter((due) => due <= 1000).sort((a, b) => a - b)).toEqual(
    Array.from({ length: 1000 }, (_, n) => n + 1),
  );
});
