// GRACE_SEEDS=1000 runs more seeds.
import { expect, it, onTestFinished } from "vitest";
import { ownSyncsAtOnce } from "../../sim/bugs/unconfirmed-sync.ts";
import { HOLD_FAULTS } from "../../sim/holds/hold-faults.ts";
import {
  type HoldOutcome,
  type HoldRunOptions,
  lastsOnSlowDisks,
  runHolds,
  trustReplies,
} from "../../sim/holds/hold-run.ts";

const SEEDS = Number(process.env.GRACE_SEEDS ?? Object.keys(HOLD_FAULTS).length);

async function outcomesOf(seeds: number, options: Omit<HoldRunOptions, "seed">): Promise<HoldOutcome[]> {
  const outcomes = [];
  for (let seed = 1; seed <= seeds; seed++) outcomes.push(await runHolds({ seed, ...options }));
  return outcomes;
}

it(
  "a lock with grace has one holder, who has had time to stop",
  async () => {
    const outcomes = await outcomesOf(SEEDS, {});
    expect(outcomes.filter(({ violation }) => violation !== undefined)).toEqual([]);
    expect(outcomes.filter(({ hasPassedOn }) => hasPassedOn).length).toBeGreaterThan(SEEDS / 2);
  },
  SEEDS * 20_000,
);

it("a hold survives a reset connection only with grace", async () => {
  const fault = "its connection is reset";
  expect((await outcomesOf(2, { fault })).filter(({ hasSurvived }) => !hasSurvived)).toEqual([]);
  expect((await outcomesOf(2, { fault, onSuspended: "stop" })).some(({ hasSurvived }) => !hasSurvived)).toBe(
    true,
  );
});

it("a hold with a session of 4 s lasts on busy disks whose flushes take 1 s", async () => {
  expect(await lastsOnSlowDisks({ seed: 1, flushMs: 1000 })).toBe(true);
});

it("the checker finds two holders if a hold trusts the replies of a member that is cut off", async () => {
  onTestFinished(trustReplies());
  const outcomes = await outcomesOf(8, { fault: "its site is cut off" });
  const withLeases = outcomes.filter(({ plan }) => plan.includes('"apacheTiming":false'));
  expect(withLeases.map(({ violation }) => violation)).toContainEqual(
    expect.stringContaining("holds it too"),
  );
});

it(
  "the same seeds find two holders if a leader confirms renewals without a quorum",
  async () => {
    onTestFinished(ownSyncsAtOnce());
    expect((await outcomesOf(SEEDS, {})).map(({ violation }) => violation)).toContainEqual(
      expect.stringContaining("holds it too"),
    );
  },
  SEEDS * 20_000,
);
