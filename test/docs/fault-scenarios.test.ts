import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { readDocs, tableRows } from "../support/repository/generated-section.ts";

// A row and its tests are linked by an id such as F28. The rest of a title is free.

const TESTS = new URL("../", import.meta.url);

/** The first string argument of `it`, `test` or `describe`, also after the rows of `each`. */
const TITLE = /(?:\b(?:it|test|describe)|\))\(\s*(["`])(.*?)\1\s*,/gs;
/** Faults, liveness properties, requirements of Apache's peers, and the conversation of quorum-protocol 9.1. */
const ID = /\b[FLC]\d+\b|^9\.1(?=:)/g;

const rows = tableRows(readDocs("internals/fault-scenarios.md")).map((cells) => ({ id: cells[0]! }));

const tagged = readdirSync(TESTS, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".test.ts"))
  .flatMap((file) =>
    [...readFileSync(new URL(file, TESTS), "utf8").matchAll(TITLE)]
      .flatMap(([, , title]) => title!.match(ID) ?? [])
      .map((id) => ({ id, file })),
  );

describe("docs/internals/fault-scenarios.md", () => {
  it.each(["F", "L", "C"])("numbers the rows of kind %s without a gap or a duplicate", (kind) => {
    const numbers = rows.filter(({ id }) => id.startsWith(kind)).map(({ id }) => Number(id.slice(1)));

    expect(numbers).toContain(1);
    expect(numbers.toSorted((a, b) => a - b)).toEqual(numbers.map((_, at) => at + 1));
  });

  it("has a test for every row", () => {
    expect(rows.filter(({ id }) => !tagged.some((test) => test.id === id))).toEqual([]);
  });

  it("has a row for every id in a test's title", () => {
    expect(tagged.filter((test) => !rows.some(({ id }) => id === test.id))).toEqual([]);
  });
});
