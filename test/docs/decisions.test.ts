import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { readDocs, tableRows } from "../support/repository/generated-section.ts";

const ROOT = new URL("../../", import.meta.url);
const rows = tableRows(readDocs("internals/decisions.md"));
const numbers = rows.map(([number]) => Number(number));

it("the index lists each decision once, in order, with a link to its text", () => {
  expect(rows.length).toBeGreaterThan(20);
  expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
  for (const [, subject] of rows) expect(subject).toMatch(/^\[.+\]\(.+\.md.*\)$/);
});

it("every decision that a comment or a page cites is in the index", () => {
  const citations = ["src", "sim", "test", "scripts", "docs"]
    .flatMap((folder) =>
      readdirSync(new URL(folder, ROOT), { recursive: true, encoding: "utf8" }).map(
        (name) => `${folder}/${name}`,
      ),
    )
    .filter((file) => /\.(?:ts|mjs|md)$/.test(file))
    .flatMap((file) =>
      [...readFileSync(new URL(file, ROOT), "utf8").matchAll(/\bdecisions?[\s*/]+(\d+)/gi)].map(
        ([, number]) => ({ file, number: Number(number) }),
      ),
    );
  expect(citations.length).toBeGreaterThan(50);
  expect(citations.filter(({ number }) => !numbers.includes(number))).toEqual([]);
});
