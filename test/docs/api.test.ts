import { expect, it } from "vitest";
import { readDocs } from "../support/repository/generated-section.ts";

it.each([
  ["menagerie", () => import("../../src/client/index.ts")],
  ["menagerie/recipes", () => import("../../src/recipes/index.ts")],
  ["menagerie/testing", () => import("../../src/testing/index.ts")],
  ["menagerie/server", () => import("../../src/server/index.ts")],
])("docs/reference/api.md lists every export of %s", async (name, load) => {
  const section = readDocs("reference/api.md").split(`\n## ${name}\n`)[1]!.split("\n## ")[0]!;
  const listed = [...section.matchAll(/`(\w+)/g)].map(([, each]) => each);
  expect(Object.keys(await load()).filter((each) => !listed.includes(each))).toEqual([]);
});
