import { test } from "vitest";
import { runJobs, SEEDS } from "../../../support/apply/job-sequence.ts";

test.each(SEEDS.map((seed) => seed + 1))(
  "the jobs in the order of seed %i, interrupted at every step",
  { timeout: 600_000 },
  (seed) => runJobs(seed, "every"),
);
