import { describe, expect, inject, test } from "vitest";
import { pagesWithCommands } from "../docs/commands/pages.ts";
import { runPage } from "../docs/commands/run-page.ts";

describe.each(Object.entries(inject("place").nodes))("on the %s Node", (_, node) => {
  test.each(pagesWithCommands("all"))("the commands of %s work as documented", async (page) => {
    await expect(runPage(page, node)).resolves.toBeUndefined();
  });
});
