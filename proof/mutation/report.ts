import { readFileSync } from "node:fs";
import type { Mutant } from "./mutants.ts";
import { OPERATORS } from "./operators.ts";

const SCORE_MIN = 0.95;

/** Prints survivors and scores. Returns whether the score is high enough and every survivor has a reason. */
export function report(mutants: readonly Mutant[], noticed: Readonly<Record<string, string>>): boolean {
  const reasons: Record<string, string> = JSON.parse(readFileSync("proof/mutation/reasons.json", "utf8"));
  const survivors = mutants.filter(({ id }) => !(id in noticed));
  for (const { id, file, line, original, replacement } of survivors) {
    console.log(`\nSurvivor ${id} at ${file}:${line}\n  ${original}  becomes  ${replacement}`);
    console.log(`  ${reasons[id] ?? "It needs a test, or a reason in proof/mutation/reasons.json."}`);
  }
  console.log();
  for (const operator of Object.keys(OPERATORS)) {
    const own = mutants.filter((mutant) => mutant.operator === operator);
    console.log(`${operator}: ${own.filter(({ id }) => id in noticed).length} of ${own.length}`);
  }
  const count = mutants.length - survivors.length;
  const score = count / mutants.length;
  console.log(`The tests notice ${count} of ${mutants.length} mutants (${(score * 100).toFixed(1)} %).`);
  return score >= SCORE_MIN && survivors.every(({ id }) => id in reasons);
}
