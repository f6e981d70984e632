import { describe, expect, inject, test } from "vitest";
import { pagesWithCommands } from "../docs/commands/pages.ts";
import { runPage } from "../docs/commands/run-page.ts";
import { inFullTier } from "../support/suites/tiers.ts";

const { oldest, newest } = inject("place").nodes;
const pages = pagesWithCommands("all");
// The commands in the internals are contributors' tools.
const internals = pages.filter((page) => page.startsWith("docs/internals/"));
const manual = pages.filter((page) => !internals.includes(page));

describe.each([
  ["oldest", oldest, manual],
  ["newest", newest, ["README.md", ...inFullTier(...pages.filter((page) => page !== "README.md"))]],
])("on the %s Node", (_, node, selected) => {
  test.each(selected)("the commands of %s work as documented", async (page) => {
    await expect(runPage(page, node)).resolves.toBeUndefined();
  });
});
