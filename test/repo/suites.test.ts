import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { allFilesOf, filesOf, SUITES, type SuiteName } from "../support/suites/suites.ts";
import { FOLDERS_BY_TIER, isInTier, TIERS, tierOf } from "../support/suites/tiers.ts";

const ROOT = join(import.meta.dirname, "../..");
const NAMES = Object.keys(SUITES) as SuiteName[];

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

function suitesOf(file: string): SuiteName[] {
  return NAMES.filter((name) => SUITES[name].some((folder) => file.startsWith(`test/${folder}/`)));
}

describe("the suites", () => {
  test("every test file belongs to exactly one suite", () => {
    const files = ["test", "src", "sim", "bench", "reliability", "dashboard-ui", "scripts"]
      .flatMap((folder) =>
        readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" }).map(
          (name) => `${folder}/${name.replaceAll("\\", "/")}`,
        ),
      )
      .filter((file) => /\.(test|spec)\.tsx?$/.test(file));

    expect(files).toContain("test/repo/suites.test.ts");
    expect(files.filter((file) => !file.endsWith(".test.ts") || suitesOf(file).length !== 1)).toEqual([]);
  });

  test.each(NAMES)("%s is in test/README.md", (name) => {
    expect(read("test/README.md")).toContain(`\`${name}\``);
  });
});

describe("the tiers", () => {
  test("name existing folders", () => {
    const folders = Object.values(FOLDERS_BY_TIER).flat();
    expect(folders.filter((folder) => !existsSync(join(ROOT, "test", folder)))).toEqual([]);
  });

  test.each([
    ["end-to-end/new", "quick,ci,full"],
    ["unit/protocol/records/new", "quick,ci,full"],
    ["unit/protocol/new.ci", "ci,full"],
    ["unit/protocol/new.full", "full"],
    ["unit/protocols", "ci,full"],
    ["scenario/new", "ci,full"],
    ["scenario/new.full", "full"],
    ["interop/clients/new", "full"],
    ["interop/clients/new.ci", "ci,full"],
  ])("%s runs in %s", (file, tiers) => {
    expect(TIERS.filter((tier) => isInTier(`test/${file}.test.ts`, tier)).join()).toBe(tiers);
  });

  test.each(["ci", "full"] as const)(
    "the suites of %s leave out only npm test's files and later ones",
    (tier) => {
      const excluded = NAMES.flatMap((name) => filesOf(name, tier).exclude);
      const running = NAMES.flatMap(allFilesOf).filter((file) => !excluded.includes(file));

      expect(new Set(running.map(tierOf))).toEqual(new Set(["ci", tier]));
      expect(excluded.filter((file) => tierOf(file) !== "quick" && isInTier(file, tier))).toEqual([]);
    },
  );
});
