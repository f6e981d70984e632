import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { namedDrills } from "../../reliability/drills/named-drills.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { allFilesOf, SUITES, type SuiteName } from "../support/suites/suites.ts";
import { tierOf } from "../support/suites/tiers.ts";

function stepsOf(...options: string[]) {
  const list = execFileSync("bash", [".ci/run", ...options, "--list"], { cwd: REPOSITORY, encoding: "utf8" });
  return list
    .trimEnd()
    .split("\n")
    .map((line) => {
      const [name, kind, rights, ...words] = line.split(" ");
      return { name: name!, kind, rights, words, command: words.join(" ") };
    });
}

const [CI, FULL] = [stepsOf(), stepsOf("--full")];

test.each(Object.keys(SUITES) as SuiteName[])(
  "the suite %s is a step of each tier that has its files",
  (name) => {
    const runsSuite = ({ kind, command }: (typeof CI)[number]): boolean =>
      kind === "suite" && new RegExp(`(test:|--project |--mode )${name}\\b`).test(command);

    expect(FULL.some(runsSuite)).toBe(true);
    expect(CI.some(runsSuite)).toBe(allFilesOf(name).some((file) => tierOf(file) !== "full"));
  },
);

test("every drill is in exactly one step of the full tier", async () => {
  const selections = FULL.filter(({ command }) => command.startsWith("node scripts/prove.mjs drills "));
  const drills = await namedDrills();
  const count = ({ name, topic }: (typeof drills)[number]): number =>
    selections.filter(({ words }) => words.includes(name) || words.includes(topic)).length;

  expect(drills.map(({ name }) => name)).toContain("upgrade");
  expect(drills.filter((drill) => count(drill) !== 1).map(({ name }) => name)).toEqual([]);
});

test("no two steps have the same name, which their files in a record would share", () => {
  expect(new Set(FULL.map(({ name }) => name)).size).toBe(FULL.length);
});

test.each([
  ["", CI],
  ["--full", FULL],
])("with %j, the workflow has a job for each step, with the rights that it declares", (tier, steps) => {
  const { jobs } = parse(readFileSync(join(REPOSITORY, ".github/workflows/ci.yml"), "utf8"));
  const script = jobs.list.steps.find(({ id }: { id?: string }) => id === "list").run;
  const output = execFileSync("bash", ["-e", "-c", script.replace('>> "$GITHUB_OUTPUT"', "")], {
    cwd: REPOSITORY,
    env: { ...process.env, TIER: tier },
    encoding: "utf8",
  });

  // Preparations run in every job, and GitHub's machines lack the cgroups of version 1 that the kubelet needs.
  const expected = steps
    .filter(({ name, kind }) => (kind === "check" || kind === "suite") && !name.startsWith("kubernetes"))
    .map(({ name, rights }) => ({ name, rights }));
  expect(JSON.parse(output.replace(/^steps=/, ""))).toEqual(expected);
});
