import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runEnsemble } from "../run/ensemble-run.ts";
import type { KnownBug } from "./known-bug.ts";

const SEEDS_MAX = 1000;
const MANUAL = "docs/internals/simulation.md";

/** The command that replaces stale seeds. */
export const UPDATE_COMMAND = "npm run sim -- --update-seeds";

/** Returns the checker that detects the bug at this seed. Failures of other checkers are side effects, and do not count. */
async function detectorAt(bug: KnownBug, seed: number): Promise<string | undefined> {
  const { violation } = await runEnsemble({ seed, bug });
  return violation !== undefined && bug.detectedBy.includes(violation.checker)
    ? violation.checker
    : undefined;
}

/**
 * Replaces every seed at which its bug is no longer detected, in the sources and the manual of the checkout at `root`.
 * Returns the number of bugs that no seed detects.
 */
export async function updateSeeds(
  bugs: readonly KnownBug[],
  root: string,
  print: (line: string) => void,
): Promise<number> {
  let stale = 0;
  let missed = 0;
  for (const bug of bugs) {
    const found = await findDetection(bug);
    if (found?.seed === bug.seed) continue;
    stale++;
    if (found === undefined) {
      missed++;
      print(`${bug.name}: NOT DETECTED at seeds 1 to ${SEEDS_MAX}`);
    } else {
      record(root, bug.name, found.seed, found.checker);
      print(`${bug.name}: seed ${bug.seed} replaced by ${found.seed} (${found.checker})`);
    }
  }
  print(`${stale} of ${bugs.length} seeds were stale`);
  return missed;
}

/** Tries the bug's stored seed, and then the seeds up to `seedsMax`, because any change can alter what a seed does. */
export async function findDetection(
  bug: KnownBug,
  seedsMax: number = SEEDS_MAX,
): Promise<{ seed: number; checker: string } | undefined> {
  for (const seed of new Set([bug.seed, ...Array.from({ length: seedsMax }, (_, at) => at + 1)])) {
    const checker = await detectorAt(bug, seed);
    if (checker !== undefined) return { seed, checker };
  }
  return undefined;
}

function record(root: string, name: string, seed: number, checker: string): void {
  const sources = readdirSync(join(root, "sim"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map((file) => join(root, "sim", file));
  const entry = new RegExp(`(name: "${name}",(?:(?!\\bname: ")[^])*?\\bseed: )\\d+`);
  if (!sources.some((file) => replaceIn(file, entry, `$1${seed}`)))
    throw new Error(`found no "seed:" after the name of ${name} in sim/; set it to ${seed}`);
  const row = new RegExp(`^(\\| \`${name}\` \\|.*\\| )\`[\\w-]+\`, \\d+`, "m");
  replaceIn(join(root, MANUAL), row, `$1\`${checker}\`, ${seed}`);
}

function replaceIn(file: string, pattern: RegExp, replacement: string): boolean {
  const text = readFileSync(file, "utf8");
  if (!pattern.test(text)) return false;
  writeFileSync(file, text.replace(pattern, replacement));
  return true;
}
