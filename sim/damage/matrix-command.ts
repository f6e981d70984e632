import { MATRIX_CASES, type MatrixResult, runMatrixCase } from "./matrix.ts";
import type { ScriptedClusterOptions } from "./scripted-cluster.ts";

const GROUPS: readonly (readonly [string, (copies: number) => boolean])[] = [
  ["a majority holds each entry", (copies) => copies >= 2],
  ["some entry has one copy left", (copies) => copies === 1],
  ["some entry has no copy left", (copies) => copies === 0],
];

/** Runs all cases of the matrix or `only` one, and prints the outcomes. Returns the exit code. */
export async function runMatrix(options: ScriptedClusterOptions, only?: number): Promise<number> {
  const results: MatrixResult[] = [];
  for (const number of only === undefined ? Array(MATRIX_CASES).keys() : [only]) {
    const result = await runMatrixCase(number, options);
    results.push(result);
    if (results.length % 1024 === 0) console.log(`${results.length} of ${MATRIX_CASES} cases`);
    if (result.failure === undefined) continue;
    console.log(`case ${number}: ${result.failure}`);
    console.log(`  again: npm run sim -- --matrix --seed ${options.seed} --case ${number}`);
  }
  for (const [title, includes] of GROUPS) {
    const group = results.filter(({ copies }) => includes(copies));
    const counts = ["available", "unavailable", "unsafe"].map(
      (name) => `${group.filter(({ outcome }) => outcome === name).length} ${name}`,
    );
    console.log(`${title}: ${group.length} cases, ${counts.join(", ")}`);
  }
  return results.every(({ failure }) => failure === undefined) ? 0 : 1;
}
