import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readDocs } from "../support/repository/generated-section.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { isInTier } from "../support/suites/tiers.ts";

const isQuick = (name: string): boolean =>
  isInTier(name, "quick") &&
  [name, `${name}.test.ts`].some((path) => existsSync(join(REPOSITORY, "test", path)));

it("every guarantee names tests that npm test runs", () => {
  const rows = readDocs("reference/guarantees.md").match(/^\| (?!Guarantee |---).*/gm)!;
  const names = rows.flatMap((row) =>
    row
      .split("|")[3]!
      .split(",")
      .map((name) => name.replace(/[` ]/g, "")),
  );
  expect(names.filter((name) => !isQuick(name))).toEqual([]);
});
