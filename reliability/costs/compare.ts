import { count as formatCount } from "../reports/report.ts";
import { COUNTS, type Costs, type Count, PHASES, type Phase } from "./costs.ts";

/** A count fails if it is more than this many times that of the last release. */
export const FACTOR_MAX = 1.25;

/**
 * The growth that never fails. A count near zero would otherwise fail for one event that an unrelated change has moved
 * from one phase to the next.
 */
export const FLOORS: Readonly<Record<Count, number>> = {
  txns: 10,
  "log bytes": 2000,
  // These are four snapshots. Each of the three servers chooses its moments at random.
  "snapshot bytes": 1_100_000,
  requests: 20,
  "bytes from clients": 2000,
  "bytes to clients": 2000,
  "bytes between servers": 2000,
  znodes: 0,
  watches: 0,
};

/** A growth that is the known price of a change. */
export interface AcceptedGrowth {
  readonly phase: Phase;
  readonly counts: readonly Count[];
  readonly reason: string;
  /** The words in which the changelog tells users of this cost. */
  readonly changelog: string;
}

export function hasGrown(count: Count, before: number, after: number): boolean {
  return after > before * FACTOR_MAX && after - before > FLOORS[count];
}

/** Returns the part of a changelog above the section of a released version. */
export function changesSince(version: string, changelog: string): string {
  const lines = changelog.split("\n");
  const at = lines.findIndex((line) => `${line} `.startsWith(`## ${version} `));
  if (at === -1) throw new Error(`the changelog has no section for ${version}`);
  return lines.slice(0, at).join("\n");
}

/** Names each count that has grown, and is not accepted. */
export function unacceptedGrowth(before: Costs, after: Costs, accepted: readonly AcceptedGrowth[]): string[] {
  return PHASES.flatMap((phase) =>
    COUNTS.filter((count) => hasGrown(count, before[phase][count], after[phase][count]))
      .filter((count) => !accepted.some((entry) => entry.phase === phase && entry.counts.includes(count)))
      .map(
        (count) =>
          `${phase}: ${count} grew from ${formatCount(before[phase][count])} to ${formatCount(after[phase][count])}`,
      ),
  );
}

/** Names each entry that is not needed, has no reason, or is not stated in `changes`. */
export function faultyEntries(
  before: Costs,
  after: Costs,
  accepted: readonly AcceptedGrowth[],
  changes: string,
): string[] {
  return accepted.flatMap(({ phase, counts, reason, changelog }) => {
    const faults = counts
      .filter((count) => !hasGrown(count, before[phase][count], after[phase][count]))
      .map((count) => `${count} did not grow, so remove it`);
    if (counts.length === 0) faults.push("the entry names no count");
    if (reason.trim() === "") faults.push("the entry has no reason");
    const words = inOneLine(changelog);
    if (words === "" || !inOneLine(changes).includes(words))
      faults.push(`the changelog does not say "${words}" above the last release`);
    return faults.map((fault) => `${phase}: ${fault}`);
  });
}

function inOneLine(text: string): string {
  return text.trim().replaceAll(/\s+/g, " ");
}
