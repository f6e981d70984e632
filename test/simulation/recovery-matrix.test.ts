import { describe, expect, it } from "vitest";
import { allCaseNames } from "../../sim/recovery/cases.ts";
import { runRecoveryCase } from "../../sim/recovery/recovery-run.ts";

// `npm run sim -- --recovery` runs all cases.
describe("a sample of the recovery matrix", { timeout: 60_000 }, () => {
  it.each([
    ["torn,lagging,wiped/late", 3],
    ["intact,wiped,torn/together", 3],
    ["torn,lagging,wiped-no-autocreate/late", 3],
    ["hot-copy,wiped,wiped/manual", 3],
    ["early-hot-copy,wiped,wiped/manual", 3],
    ["intact,old-log-deleted,old-log-deleted/together", 3],
    ["intact,old-log-shortened,old-log-shortened/together", 3],
    ["intact,wiped-no-autocreate,intact/late", 3],
    ["wiped,wiped-no-autocreate,torn/swap", 3],
    ["wiped,torn,last-log-shortened/together", 3],
    ["flipped,wiped,wiped/manual", 0],
    ["lagging,wiped,intact/late-after-write", 3],
    ["wiped,lagging,intact/swap", 3],
    ["wiped,wiped,intact/late-after-write", 0],
    ["older-copy,older-copy,intact/late-after-write", 0],
    ["lagging,last-log-shortened,intact/late-after-write", 0],
    ["lagging,hot-copy,intact/late-after-write", 0],
  ])("%s ends with %i serving members", async (name, serving) => {
    const { observations, failures } = await runRecoveryCase(name, { seed: 1 });
    expect(failures).toEqual([]);
    expect(observations.phases.at(-1)!.final).toHaveLength(serving);
  });

  it.each(allCaseNames().filter((_, at) => at % 211 === 0))("%s satisfies the rules", async (name) => {
    expect((await runRecoveryCase(name, { seed: 1 })).failures).toEqual([]);
  });
});
