// Which code is mutated, and which tests run against the mutants.
import { readdirSync, readFileSync } from "node:fs";
import { findMutants, type Mutant } from "./mutants.ts";

const GUARDS_OF_DATA =
  /^src\/(core\/|storage\/|server\/(ensemble\/|replica|disk\/(log-worker|snapshot-(worker|interval))))/;

/**
 * The test files in tiers, from near to far. Only the survivors of one tier run against the next. CI runs all of them.
 */
export const TEST_GROUPS = [
  /^test\/(unit\/(core|storage|server|metrics)\/|fault\/.*(cuts|errors)|golden\/(?!shell|quorum-stream))/,
  /^test\/scenario\/(ensemble\/(election|foreign-peers)|data\/(change-feed|feed-of)|client\/suite|security\/quorum-security|admin\/(ensemble|backup))/,
  /^test\/(property\/(?!client|config|protocol)|unit\/(history|backup|config|doctor)\/|simulation\/(repair|damage|disk|doubtful))/,
];

/** The sorted paths of the files below `directory` whose names have this suffix. */
export function filesUnder(directory: string, ending: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => `${directory}/${name}`)
    .sort();
}

/** Every mutant of the code that guards data, and the syncs of backups. */
export function possibleMutants(): Mutant[] {
  const mutantsOf = (file: string): Mutant[] => findMutants(file, readFileSync(file, "utf8"));
  const guards = filesUnder("src", ".ts").filter((file) => GUARDS_OF_DATA.test(file));
  const ofBackups = filesUnder("src/backup", ".ts").flatMap(mutantsOf);
  return [...guards.flatMap(mutantsOf), ...ofBackups.filter(({ operator }) => operator === "sync left out")];
}
