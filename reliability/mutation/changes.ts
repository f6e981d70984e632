// Restricts mutants to the lines that have changed since a commit.
import { execFileSync } from "node:child_process";
import type { Mutant } from "./mutants.ts";

type LineRange = readonly [first: number, last: number];

/** Explicit, so that the user's git configuration does not change the output. */
const DIFF =
  "diff --unified=0 --inter-hunk-context=0 --find-renames -l0 --no-prefix --no-color --no-ext-diff";

/**
 * Returns whether a mutant overlaps a line of `src/` that the working tree has added or changed since `commit`.
 * @throws if git does not know the commit
 */
export function changedSince(commit: string, cwd = "."): (mutant: Mutant) => boolean {
  const git = (...args: string[]): string[] =>
    execFileSync("git", [...args, "--", "src"], {
      cwd,
      encoding: "utf8",
      maxBuffer: 2 ** 30,
      stdio: "pipe",
    }).split("\n");
  const changes = new Map<string, LineRange[]>();
  let ranges: LineRange[] = [];
  for (const line of git(...DIFF.split(" "), "--end-of-options", commit)) {
    if (line.startsWith("+++ src/")) {
      ranges = [];
      changes.set(line.slice("+++ ".length).trimEnd(), ranges);
    }
    const [, first, count = "1"] = /^@@ \S+ \+(\d+)(?:,(\d+))? @@/.exec(line) ?? [];
    if (first !== undefined && count !== "0") ranges.push([Number(first), Number(first) + Number(count) - 1]);
  }
  const untracked = new Set(git("ls-files", "--others", "--exclude-standard"));
  return ({ file, line, original }) => {
    const lastLine = line + original.split("\n").length - 1;
    return (
      untracked.has(file) ||
      (changes.get(file) ?? []).some(([first, last]) => first <= lastLine && line <= last)
    );
  };
}
