import { expect, test } from "vitest";
import { parseSource, type SourceFile, sourceFiles } from "../support/repository/source-tree.ts";

/** The files of each type name that more than one file exports. */
function sharedNames(files: readonly SourceFile[]): Record<string, string[]> {
  const paths = new Map<string, Set<string>>();
  for (const { path, code } of files) {
    for (const [, name] of code.matchAll(/^export (?:abstract )?(?:class|interface|type) (\w+)/gm))
      paths.set(name!, (paths.get(name!) ?? new Set<string>()).add(path));
  }
  return Object.fromEntries([...paths].filter(([, at]) => at.size > 1).map(([name, at]) => [name, [...at]]));
}

test("no two files in src/ export types of the same name", () => {
  expect(sharedNames(sourceFiles("src"))).toEqual({});
});

/** Names that mean the same in each of the files that declare them. */
const SAME_MEANING = [
  "CommandResult",
  "GroupCommit",
  "Herd",
  "ServerProcess",
  "SessionKey",
  "Settings",
  "SyncMode",
  "TcpHandle",
  "Variables",
];

test("outside src/, a type name is used again only with the same meaning", () => {
  const shared = sharedNames(
    sourceFiles("src", "sim", "test", "bench", "reliability", "dashboard-ui", "examples"),
  );
  expect(shared).toEqual(Object.fromEntries(SAME_MEANING.map((name) => [name, expect.any(Array)])));
});

test("the check finds a second declaration, but not a re-export", () => {
  const files = [
    parseSource("src/a.ts", "export class A {}\nexport type B = 1;"),
    parseSource("src/b.ts", 'export interface A {}\nexport type { B } from "./a.ts";'),
  ];
  expect(sharedNames(files)).toEqual({ A: ["src/a.ts", "src/b.ts"] });
});
