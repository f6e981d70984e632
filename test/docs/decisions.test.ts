import { readdirSync } from "node:fs";
import { expect, it } from "vitest";
import { docsPath, readDocs } from "../support/repository/generated-section.ts";

const records = readdirSync(docsPath("internals/decisions"))
  .filter((name) => name !== "README.md")
  .sort()
  .map((name) => ({
    name,
    number: name.slice(0, 4),
    heading: readDocs(`internals/decisions/${name}`).split("\n")[0]!,
  }));

it("every decision record has a unique number, and the heading `# NNNN: Title`", () => {
  expect(records.length).toBeGreaterThan(20);
  expect(new Set(records.map(({ number }) => number)).size).toBe(records.length);
  for (const { name, number, heading } of records) {
    expect(name).toMatch(/^\d{4}-[a-z0-9-]+\.md$/);
    expect(heading).toMatch(new RegExp(`^# ${number}: \\S`));
  }
});

it("the index lists every decision record with its title, in order", () => {
  const rows = readDocs("internals/decisions/README.md").match(/^\| \[.*$/gm);
  expect(rows).toEqual(
    records.map(
      ({ name, number, heading }) => `| [${number}](${name}) | ${heading.replace(/^# \d+: /, "")} |`,
    ),
  );
});
