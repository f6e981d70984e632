import { beforeAll, expect, test } from "vitest";
import { unacceptedGrowth } from "../../reliability/costs/compare.ts";
import type { Costs } from "../../reliability/costs/costs.ts";
import { measure, openBuild } from "../../reliability/costs/measure.ts";

const [RELEASE_0_10, RELEASE_0_11] = ["a4340e95f", "b19d27691"];
const HANG_MS = 900_000;

let before: Costs;
let after: Costs;
let afterAgain: Costs;
let findings: string[];

beforeAll(async () => {
  const [earlier, later] = [openBuild(RELEASE_0_10), openBuild(RELEASE_0_11)];
  [before, after, afterAgain] = await Promise.all([
    measure(earlier, earlier.features, 1),
    measure(later, earlier.features, 1),
    measure(later, earlier.features, 1),
  ]);
  findings = unacceptedGrowth(before, after, []);
}, HANG_MS);

test("the comparison of costs finds that idle holders write txns in 0.11.0", () => {
  for (const phase of ["idle", "idle again"] as const) {
    expect(findings).toContainEqual(expect.stringContaining(`${phase}: txns grew`));
    expect(findings).toContainEqual(expect.stringContaining(`${phase}: log bytes grew`));
    expect(after[phase].txns).toBeGreaterThan(10 * before[phase].txns);
  }
});

test("it finds that a cache of 0.11.0 reads its values again at a reconnect, with fewer requests", () => {
  expect(findings).toContainEqual(expect.stringContaining("reconnect: bytes to clients grew"));
  expect(after.reconnect["bytes to clients"]).toBeGreaterThan(5 * before.reconnect["bytes to clients"]);
  expect(after.reconnect.requests).toBeLessThan(before.reconnect.requests);
});

test("it finds nothing in the phases of work, whose costs 0.11.0 did not change", () => {
  expect(findings.filter((finding) => /^(start|steady work|workers come and go):/.test(finding))).toEqual([]);
});

test("two runs of one version have exactly the same costs", () => {
  expect(afterAgain).toEqual(after);
});
