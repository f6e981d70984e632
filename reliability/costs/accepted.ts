import type { AcceptedGrowth } from "./compare.ts";

/** The costs that may have grown since the last release. See docs/internals/reliability/checks.md#running-costs. */
export const ACCEPTED: readonly AcceptedGrowth[] = [
  {
    phase: "steady work",
    counts: ["bytes to clients"],
    reason: "Workers that compete for a queue each read its next jobs, so that one txn can claim a job.",
    changelog: "Workers that compete for large jobs transfer more bytes",
  },
  {
    phase: "workers come and go",
    counts: ["bytes from clients", "bytes to clients"],
    reason:
      "A claim contains its job's data, also if it loses the race, and each visitor's jobs are large and wake all workers.",
    changelog: "Workers that compete for large jobs transfer more bytes",
  },
];
