import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { describe, expect, test } from "vitest";
import { AREAS, filesUnder } from "../../reliability/mutation/scope.ts";
import { REPOSITORY } from "../support/repository/root.ts";

const { MIRRORS, sourceFolderOf, testsOf } = await import(join(REPOSITORY, "scripts/test-map.mjs"));

describe("unit and property tests", () => {
  const tests: string[] = MIRRORS.flatMap((folder: string) =>
    readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".test.ts"))
      .map((file) => `${folder}/${file.replaceAll("\\", "/")}`),
  );

  test("are in folders that mirror a source folder", () => {
    const isMirrored = (folder: string) => folder !== "src" && existsSync(join(REPOSITORY, folder));

    expect(tests).not.toEqual([]);
    expect(tests.filter((file) => !isMirrored(sourceFolderOf(file)))).toEqual([]);
  });

  test("that are named after a module which they import mirror that module's folder", () => {
    const isMisplaced = (file: string) => {
      const name = `${posix.basename(file, ".test.ts")}.ts`;
      const text = readFileSync(join(REPOSITORY, file), "utf8");
      const folders = [...text.matchAll(/import (?!type)[^;]*?from "(\.[^"]+)"/g)]
        .map(([, path]) => posix.join(posix.dirname(file), path!))
        .filter((path) => posix.basename(path) === name && !path.startsWith("test/"))
        .map(posix.dirname);
      return folders.length > 0 && !folders.includes(sourceFolderOf(file));
    };

    expect(tests.filter(isMisplaced)).toEqual([]);
  });
});

test("each group of tests that mutants run against still finds files", () => {
  const tests = filesUnder("test", ".test.ts");
  const groups = Object.values(AREAS).flatMap((area) => area.tests);
  expect(groups.filter((group) => !tests.some((file) => group.test(file)))).toEqual([]);
});

describe("test:changed", () => {
  const [machine, arena, model, world] = [
    "test/unit/core/machine.test.ts",
    "test/unit/core/tree/arena.test.ts",
    "test/property/core/tree/model.test.ts",
    "test/unit/sim/world.test.ts",
  ];

  test.each([
    ["src/core/tree/arena.ts", [arena, model]],
    ["src/core/tree/rows.ts", [arena, model, machine]],
    ["src/core/untested/part.ts", [machine]],
    ["sim/world.ts", [world]],
    [model, [model]],
    ["README.md", []],
  ])("selects the tests of %s", (file, expected) => {
    expect(testsOf(file, [machine, arena, model, world])).toEqual(expected);
  });
});
