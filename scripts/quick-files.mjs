// The files that `npm test` runs. They are chosen by their measured cost; see test/README.md.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const QUICK_LIST = join(import.meta.dirname, "../test/support/suites/quick-files.json");

/** Real processes from end to end. They run whatever they cost. */
const END_TO_END = ["test/scenario/build.test.ts", "test/scenario/first-run.test.ts"];
/** The folders whose tests run on every platform, except those that test the long checks. */
const PORTABLE = /^test\/(unit(?!\/reliability)|repo|golden|property|docs(?!\/commands))\//;
/** The most CPU time of a chosen file. */
const CHOSEN_SECONDS_MAX = 0.5;
/** Well above the former, because a file also pays for the modules that it is the first in its worker to load. */
const OUTGROWN_SECONDS = 3;

/** @typedef {{ path: string, cpu: number }} FileCost */

/** @returns {string[]} paths such as `test/unit/a.test.ts` */
export function readQuickFiles() {
  return JSON.parse(readFileSync(QUICK_LIST, "utf8")).files;
}

/** @param {FileCost[]} costs */
export function chooseQuickFiles(costs) {
  const cheap = costs.filter(({ path, cpu }) => PORTABLE.test(path) && cpu <= CHOSEN_SECONDS_MAX);
  return [...new Set([...END_TO_END, ...cheap.map(({ path }) => path)])].sort();
}

/** @param {FileCost[]} costs */
export function outgrownFiles(costs, quickFiles = readQuickFiles()) {
  return costs.filter(
    ({ path, cpu }) => quickFiles.includes(path) && !END_TO_END.includes(path) && cpu > OUTGROWN_SECONDS,
  );
}

/**
 * Vitest's filters for a run on another runtime or in an emulation: the quick files and `ownTests`. The full tier adds
 * the whole unit suite.
 * @param {string[]} ownTests
 */
export function repeatedTests(ownTests) {
  const unitSuite = ["test/unit/", "test/repo/", "test/golden/", "test/property/"];
  return [...readQuickFiles(), ...ownTests, ...(process.env.TEST_TIER === "full" ? unitSuite : [])];
}
