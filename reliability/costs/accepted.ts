import type { AcceptedGrowth } from "./compare.ts";

/** The costs that may have grown since the last release. See docs/internals/reliability/checks.md#running-costs. */
export const ACCEPTED: readonly AcceptedGrowth[] = [];
