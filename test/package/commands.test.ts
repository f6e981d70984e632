import { describe, expect, inject, test } from "vitest";
import { follow } from "../docs/commands/follow.ts";
import { pagesWithCommands } from "../docs/commands/pages.ts";

describe.each(Object.entries(inject("place").nodes))("on the %s Node", (_, node) => {
  test.each(pagesWithCommands("all"))("the commands of %s work as documented", async (page) => {
    await expect(follow(page, node)).resolves.toBeUndefined();
  });
});
