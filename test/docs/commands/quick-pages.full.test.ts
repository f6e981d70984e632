import { expect, it } from "vitest";
import { pagesWithCommands } from "./pages.ts";
import { runPage } from "./run-page.ts";

it.each(pagesWithCommands("quick"))(
  "%s: its commands work in order and print the documented output",
  async (page) => {
    await expect(runPage(page)).resolves.toBeUndefined();
  },
);
