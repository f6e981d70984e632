import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../support/repository/root.ts";

const API = join(REPOSITORY, "api");

it("every class with methods in the published types is exported, or is the base of an exported one", () => {
  const reports = readdirSync(API).map((name) => readFileSync(join(API, name), "utf8"));
  const names = (pattern: RegExp) => [...reports.join("\n").matchAll(pattern)].map(([, name]) => name);
  const exported = names(/^export (?:abstract )?class (\w+)/gm);
  const bases = names(/^(?:export )?(?:abstract )?class \w+(?:<.*>)? extends (\w+)/gm);
  const others = names(/^(?:abstract )?class (\w+).*\n(?: .*\n)*? {4}\w+[(<]/gm);
  expect(exported).toContain("Client");
  expect(others.filter((name) => !exported.includes(name) && !bases.includes(name))).toEqual([]);
});
