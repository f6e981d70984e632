// EXPORT_SEEDS selects other seeds, such as 7,8,9.
import { test } from "vitest";
import { exportAgainstModel } from "../../../support/cli/export-model.ts";
import { inFullTier } from "../../../support/suites/tiers.ts";

const SEEDS = process.env.EXPORT_SEEDS?.split(",").map(Number) ?? [1, ...inFullTier(2, 3, 4, 5, 6, 7, 8, 9)];

test.each(SEEDS)(
  "after every step, the files are current, whole, complete and no more open than before (seed %i)",
  (seed) => exportAgainstModel(seed, 4),
);
