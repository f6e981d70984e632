import * as fc from "fast-check";
import { expect, test } from "vitest";
import { chaosRun } from "../../../support/zab/chaos-run.ts";

/**
 * Members, links and disks take one small step at a time in random order, under crashes, partitions, stalled links and
 * disks, snapshots, epoch rollovers and reconfigs. After each step: there is one leader per epoch, and one txn and one
 * tree per zxid; logs have no gaps; epochs never decrease; votes match the disk; replies are in order; and each
 * acknowledged write would survive an election by any quorum. At the end, every member has every txn.
 */
test("an ensemble keeps every acknowledged write under any faults in any order", async () => {
  let acked = 0;
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      acked += chaosRun(seed).counts.acked;
    }),
    // Do not shrink: a smaller seed is not a simpler run.
    { numRuns: 30, plugins: [fc.interruptAfterTimeLimit(10_000)], endOnFailure: true },
  );
  expect(acked).toBeGreaterThan(0);
});
