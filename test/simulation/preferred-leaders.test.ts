import { expect, it, onTestFinished, vi } from "vitest";
import { IN_SYNC_MS, LeaderPreference } from "../../src/core/zab/transfer/leader-preference.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";
import { IS_FULL_TIER } from "../support/suites/tiers.ts";

const SEEDS = Number(process.env.PREFERENCE_SEEDS ?? (IS_FULL_TIER ? 100 : 3));

it(
  "transfers to preferred leaders keep every guarantee under faults",
  async () => {
    // No follower stays in sync for the real times while faults are injected.
    const times = IN_SYNC_MS as number[];
    const real = times.splice(0, 2, 200, 500);
    const transferred = vi.spyOn(LeaderPreference.prototype, "transferred");
    onTestFinished(() => {
      times.splice(0, 2, ...real);
      transferred.mockRestore();
    });
    for (let seed = 1; seed <= SEEDS; seed++)
      await expectNoViolation({
        seed,
        mode: "plain",
        faultsMs: 10_000,
        prefersLeaders: true,
        movesSessions: seed % 2 === 0,
      });
    expect(transferred.mock.calls.length).toBeGreaterThan(SEEDS / 3);
  },
  SEEDS * 100_000,
);
