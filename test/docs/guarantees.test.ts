import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readDocs } from "../support/repository/generated-section.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { SUITES } from "../support/suites/suites.ts";

const isInTestAll = (name: string): boolean =>
  [...SUITES.unit, ...SUITES.integration].some((folder) => name.startsWith(`${folder}/`)) &&
  [name, `${name}.test.ts`].some((path) => existsSync(join(REPOSITORY, "test", path)));

it("every guarantee names tests that npm run test:all runs", () => {
  const rows = readDocs("reference/guarantees.md").match(/^\| (?!Guarantee |---).*/gm)!;
  const names = rows.flatMap((row) =>
    row
      .split("|")[3]!
      .split(",")
      .map((name) => name.replace(/[` ]/g, "")),
  );
  expect(names.filter((name) => !isInTestAll(name))).toEqual([]);
});
