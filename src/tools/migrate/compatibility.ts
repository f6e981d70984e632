import { findDifferences } from "../differences/find-differences.ts";
import type { Setup } from "../differences/setup.ts";

/** What the settings of an Apache server mean for Menagerie. */
export interface Compatibility {
  readonly blockers: readonly string[];
  readonly notes: readonly string[];
}

/**
 * Judges one server's set-up by the table of differences.
 * @param accepted the differences whose loss the operator accepts
 */
export function compatibilityOf(setup: Setup, accepted: readonly string[] = []): Compatibility {
  const found = findDifferences(setup, accepted);
  return {
    blockers: found.filter(({ impact }) => impact !== "note").map(({ text }) => text),
    notes: [
      ...found.filter(({ impact }) => impact === "note").map(({ text }) => text),
      ...setup.notices.map(({ message }) => message),
      ...setup.gaps.map((gap) => `Not examined: ${gap}`),
    ],
  };
}
