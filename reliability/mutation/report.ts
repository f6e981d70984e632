import type { CampaignProgress } from "./campaign.ts";
import type { Mutant } from "./mutants.ts";
import { OPERATORS } from "./operators.ts";
import type { TestFileCoverage } from "./reach.ts";

/** Begins the reason for a mutant that no test could notice, because it changes no result. */
const EQUIVALENT = "Equivalent: ";

/** The mutants of one area. */
export interface Sample {
  readonly area: string;
  readonly mutants: readonly Mutant[];
}

/** Formats the score of some mutants. The first pass is named if tests that came later have improved on it. */
function scoreOf(mutants: readonly Mutant[], { noticed, firstPass }: CampaignProgress): string {
  const found = mutants.filter(({ id }) => id in noticed);
  const atFirst = found.filter(({ id }) => firstPass?.includes(id)).length;
  const hangs = found.filter(({ id }) => /: (hang: |the test process crashed)/.test(noticed[id]!)).length;
  const parts = [
    `${found.length} of ${mutants.length} (${((found.length / mutants.length) * 100).toFixed(1)} %)`,
  ];
  if (atFirst < found.length) parts.push(`${atFirst} in the first pass`);
  if (hangs > 0) parts.push(`${hangs} by a hang or a crash`);
  return parts.join(", ");
}

/** Prints the mutation sites that no recorded test covers. */
export function reportUnreached(places: readonly Mutant[], coverages: readonly TestFileCoverage[]): void {
  const reached = new Set(coverages.flatMap(({ passed }) => passed.flatMap((test) => test.reached)));
  const unreached = places.filter(({ id }) => !reached.has(id));
  for (const { file, line, original } of unreached) console.log(`${file}:${line}  ${original}`);
  console.log(`No test reaches ${unreached.length} of ${places.length} possible mutants.`);
}

/**
 * Prints survivors and scores. Returns whether the score is high enough and every survivor has a reason. A survivor
 * with a reason still lowers the score, unless it is equivalent to the original.
 */
export function report(
  samples: readonly Sample[],
  progress: CampaignProgress,
  reasons: Readonly<Record<string, string>>,
  scoreMin: number,
): boolean {
  const mutants = samples.flatMap((sample) => sample.mutants);
  const { noticed } = progress;
  const survivors = mutants.filter(({ id }) => !(id in noticed));
  for (const { id, file, line, original, replacement } of survivors) {
    console.log(`\nSurvivor ${id} at ${file}:${line}\n  ${original}  becomes  ${replacement}`);
    console.log(`  ${reasons[id] ?? "It needs a test, or a reason in reliability/mutation/reasons.json."}`);
  }
  console.log();
  for (const operator of Object.keys(OPERATORS)) {
    const own = mutants.filter((mutant) => mutant.operator === operator);
    if (own.length > 0) console.log(`${operator}: ${scoreOf(own, progress)}`);
  }
  for (const { area, mutants: own } of samples)
    if (own.length > 0) console.log(`${area}: ${scoreOf(own, progress)}`);
  console.log(`The tests notice ${scoreOf(mutants, progress)}.`);
  const counted = mutants.filter(({ id }) => id in noticed || !reasons[id]?.startsWith(EQUIVALENT));
  if (counted.length < mutants.length)
    console.log(`Without the equivalent mutants, they notice ${scoreOf(counted, progress)}.`);
  const score = counted.filter(({ id }) => id in noticed).length / counted.length;
  return score >= scoreMin && survivors.every(({ id }) => id in reasons);
}
