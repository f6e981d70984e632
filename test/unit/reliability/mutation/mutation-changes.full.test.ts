import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { changedSince } from "../../../../reliability/mutation/changes.ts";
import { findMutants } from "../../../../reliability/mutation/mutants.ts";
import { DURABILITY_OPERATORS } from "../../../../reliability/mutation/operators.ts";

test("changed lines and new files are mutated, but not renamed files or the neighbours of a deleted line", () => {
  const cwd = mkdtempSync(join(tmpdir(), "mutation-changes-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (...args: string[]): string =>
    execFileSync("git", args, {
      cwd,
      env: { PATH: process.env.PATH },
      encoding: "utf8",
      stdio: "pipe",
    }).trim();
  const write = (name: string, text: string): void => writeFileSync(join(cwd, "src", name), text);
  mkdirSync(join(cwd, "src"));
  write("edited.ts", "a < 1;\nb < 1;\nc < 1;\nd < 1;\ne < 1;\nf <\n1;\n");
  write("old.ts", "g < 1;\n");
  git("init");
  git("add", ".");
  const before = git("write-tree");
  git("mv", "src/old.ts", "src/renamed.ts");
  write("edited.ts", "a < 1;\nb < 2;\nc < 1;\ne < 1;\nf <\n2;\n");
  write("new.ts", "h < 1;\n");

  const mutants = readdirSync(join(cwd, "src")).flatMap((name) =>
    findMutants(`src/${name}`, readFileSync(join(cwd, "src", name), "utf8"), DURABILITY_OPERATORS),
  );
  const changed = mutants.filter(changedSince(before, cwd)).map(({ original }) => original);
  expect(changed.sort()).toEqual(["b < 2", "f <\n2", "h < 1"]);
  expect(() => changedSince("missing", cwd)).toThrow("missing");
});
