import { describe, expect, test } from "vitest";
import {
  type AcceptedGrowth,
  changesSince,
  faultyEntries,
  hasGrown,
  unacceptedGrowth,
} from "../../../../reliability/costs/compare.ts";
import { COUNTS, type Costs, type Counts, PHASES, type Phase } from "../../../../reliability/costs/costs.ts";

/** Every count is ten million, except the given ones. */
function costs(changes: Partial<Record<Phase, Partial<Counts>>> = {}): Costs {
  const counts = Object.fromEntries(COUNTS.map((count) => [count, 10_000_000]));
  return Object.fromEntries(PHASES.map((phase) => [phase, { ...counts, ...changes[phase] }])) as Costs;
}

const GROWN = 12_500_001;
const RENEWALS: AcceptedGrowth = {
  phase: "idle",
  counts: ["txns"],
  reason: "A holder must know that a quorum has heard from it.",
  changelog: "An idle holder writes every 3 s",
};
const CHANGES = "- Holds outlast a connection. An idle holder\n  writes every 3 s.";

describe("a count", () => {
  test.each([
    ["txns", 1000, 1250, false],
    ["txns", 1000, 1251, true],
    ["txns", 1000, 0, false],
    ["txns", 0, 0, false],
    ["txns", 0, 10, false],
    ["txns", 0, 11, true],
    ["watches", 0, 1, true],
    ["znodes", 4, 5, false],
    ["znodes", 4, 6, true],
  ] as const)("of %s from %i to %i has grown: %s", (count, before, after, expected) => {
    expect(hasGrown(count, before, after)).toBe(expected);
  });

  test("is compared in every phase", () => {
    expect(unacceptedGrowth(costs(), costs(), [])).toEqual([]);
    for (const phase of PHASES)
      for (const count of COUNTS)
        expect(unacceptedGrowth(costs(), costs({ [phase]: { [count]: GROWN } }), [])).toEqual([
          `${phase}: ${count} grew from 10,000,000 to 12,500,001`,
        ]);
  });
});

describe("an accepted growth", () => {
  const after = costs({ idle: { txns: GROWN } });

  test("passes if the changelog states it, even across lines", () => {
    expect(unacceptedGrowth(costs(), after, [RENEWALS])).toEqual([]);
    expect(faultyEntries(costs(), after, [RENEWALS], CHANGES)).toEqual([]);
  });

  test("covers no other count or phase", () => {
    const more = costs({ idle: { txns: GROWN, requests: GROWN }, "idle again": { txns: GROWN } });

    expect(unacceptedGrowth(costs(), more, [RENEWALS])).toEqual([
      expect.stringMatching(/^idle: requests /),
      expect.stringMatching(/^idle again: txns /),
    ]);
  });

  test.each<[Partial<AcceptedGrowth>, string]>([
    [{ counts: ["txns", "requests"] }, "idle: requests did not grow"],
    [{ phase: "start" }, "start: txns did not grow"],
    [{ counts: [] }, "names no count"],
    [{ reason: " " }, "has no reason"],
    [{ changelog: "Holders cost more" }, 'does not say "Holders cost more"'],
    [{ changelog: "" }, "the changelog does not say"],
  ])("fails with %j", (change, fault) => {
    const faults = faultyEntries(costs(), after, [{ ...RENEWALS, ...change }], CHANGES);

    expect(faults).toEqual([expect.stringContaining(fault)]);
  });
});

describe("the changes since a release", () => {
  const changelog =
    "# Changelog\n## Unreleased\nnext\n## 1.2.30 - 2027-02-01\nnew\n## 1.2.3 - 2027-01-01\nold";

  test("end above its section", () => {
    expect(changesSince("1.2.30", changelog)).toBe("# Changelog\n## Unreleased\nnext");
    expect(changesSince("1.2.3", changelog)).toMatch(/new$/);
  });

  test("are refused if it has no section", () => {
    expect(() => changesSince("1.2.4", changelog)).toThrow("no section for 1.2.4");
  });
});
