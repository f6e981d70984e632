import { describe, expect, inject, test } from "vitest";
import { pagesWithCommands } from "../docs/commands/pages.ts";
import { runPage } from "../docs/commands/run-page.ts";

const { oldest, newest } = inject("place").nodes;
const pages = pagesWithCommands("all");

describe.each([
  // The internals are not in the package, and their commands are contributors' tools.
  ["oldest", oldest, pages.filter((page) => !page.startsWith("docs/internals/"))],
  ["newest", newest, pages],
])("on the %s Node", (_, node, selected) => {
  test.each(selected)("the commands of %s work as documented", async (page) => {
    await expect(runPage(page, node)).resolves.toBeUndefined();
  });
});
