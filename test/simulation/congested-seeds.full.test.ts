import { describe, it } from "vitest";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";

const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1);

describe("an ensemble with congested clients", { timeout: 120_000 }, () => {
  it.each(SEEDS)("keeps its guarantees with seed %i", async (seed) => {
    await expectNoViolation({ seed, mode: "congested" });
  });
});
