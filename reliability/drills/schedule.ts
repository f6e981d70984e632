import { inParallel } from "../../src/base/concurrency.ts";
import type { Drill } from "./drill.ts";

/** Performs drills `jobs` at a time, and afterwards those that need an idle machine, one at a time. */
export async function scheduleDrills<Result>(
  drills: readonly Drill[],
  perform: (drill: Drill) => Promise<Result>,
  jobs: number,
): Promise<Result[]> {
  const { together = [], alone = [] } = Object.groupBy(drills, ({ needsIdleMachine, isCpuBound }) =>
    needsIdleMachine || isCpuBound ? "alone" : "together",
  );
  return [...(await inParallel(together, perform, jobs)), ...(await inParallel(alone, perform, 1))];
}
