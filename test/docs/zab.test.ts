import { readdirSync } from "node:fs";
import { expect, it } from "vitest";
import { KNOWN_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { readDocs, tableWith } from "../support/repository/generated-section.ts";

const citedByBugs = KNOWN_BUGS.flatMap(({ source }) => source.match(/\bS\d+\b/g) ?? []);
const ROOT = new URL("../../", import.meta.url);

function filesBelow(directory: string): Set<string> {
  const names = readdirSync(new URL(directory, ROOT), { recursive: true }) as string[];
  return new Set(names.flatMap((name) => [`${directory}/${name}`, name.slice(name.lastIndexOf("/") + 1)]));
}

it("docs/internals/zab.md names what enforces each invariant, and everything that it names exists", () => {
  const rows = tableWith(readDocs("internals/zab.md"), "S1");
  const ids = rows.map(([id]) => id);
  expect(ids).toEqual(ids.map((_, at) => `S${at + 1}`));
  expect(ids).toEqual(expect.arrayContaining(citedByBugs));
  const known = new Set([...filesBelow("sim"), ...filesBelow("test")]);
  for (const [id, , guards] of rows) {
    const names = [...guards!.matchAll(/`([^`]+)`/g)].map(([, name]) => name!.replace(/\/$/, ""));
    expect(names.length, id).toBeGreaterThan(0);
    expect(
      names.filter((name) => !known.has(name)),
      id,
    ).toEqual([]);
  }
});
