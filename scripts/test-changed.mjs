// Runs the unit and property tests of the source folders that differ from a commit, by default from HEAD.
//
//   npm run test:changed [-- COMMIT]

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MIRRORS, testsOf } from "./test-map.mjs";

process.chdir(join(import.meta.dirname, ".."));

/**
 * @param {string} command
 * @param {string[]} args
 */
function gitPaths(command, ...args) {
  try {
    return execFileSync("git", [command, "-z", ...args], { encoding: "utf8" })
      .split("\0")
      .filter(Boolean);
  } catch {
    console.error("test:changed needs a git checkout, and takes a commit as its only argument.");
    process.exit(2);
  }
}

const [commit = "HEAD"] = process.argv.slice(2);
const changed = [
  ...gitPaths("diff", "--name-only", "--no-renames", "--merge-base", commit, "--"),
  ...gitPaths("ls-files", "--others", "--exclude-standard"),
];
const tests = gitPaths("ls-files", "--cached", "--others", "--exclude-standard", ...MIRRORS).filter(
  (file) => file.endsWith(".test.ts") && existsSync(file),
);
const selected = new Set();
for (const file of changed) {
  const own = testsOf(file, tests);
  if (own.length === 0) console.log(`No unit or property test mirrors ${file}.`);
  for (const test of own) selected.add(test);
}

if (selected.size === 0) console.log(`No tests to run for the changes since ${commit}.`);
else {
  const args = ["node_modules/vitest/vitest.mjs", "run", ...selected];
  process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
}
