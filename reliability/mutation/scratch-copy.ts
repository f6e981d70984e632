import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Mutant, plantMutants } from "./mutants.ts";

const COPIED = [
  "src",
  "sim",
  "dashboard-ui",
  "bin",
  "examples",
  "scripts",
  "deploy",
  "test",
  "reliability",
  "bench",
  "conf",
  "docs",
  "package.json",
  "tsconfig.json",
];

/** Copies the checkout to a temporary directory, applies `mutants` there, and returns its path. */
export function makeScratchCopy(mutants: readonly Mutant[]): string {
  const tree = mkdtempSync(join(tmpdir(), "mutation-"));
  for (const name of COPIED) cpSync(name, join(tree, name), { recursive: true });
  // With the transpiled sources of the last test run, only the mutated files are transpiled again.
  if (existsSync(".cache/native")) cpSync(".cache/native", join(tree, ".cache/native"), { recursive: true });
  for (const name of ["node_modules", "dist"]) symlinkSync(resolve(name), join(tree, name));
  mkdirSync(join(tree, "tmp"));
  writeFileSync(join(tree, "mutant-ids.json"), JSON.stringify(mutants.map(({ id }) => id)));
  for (const file of new Set(mutants.map((mutant) => mutant.file)))
    writeFileSync(join(tree, file), plantMutants(file, readFileSync(file, "utf8"), mutants));
  return tree;
}
