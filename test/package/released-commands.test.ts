// The commands of the last release's manual, on today's build. programs.test.ts and types.test.ts have its programs.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { afterAll, expect, inject, test } from "vitest";
import { MANUAL, type Manual, PAGES, pagesWithCommands, stepsToRun } from "../docs/commands/pages.ts";
import { runPage } from "../docs/commands/run-page.ts";
import { bundle } from "../support/repository/bundle.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { BREAKS, extractReleasedManual } from "./support/released-manual.ts";

const root = temporaryDirectory("released-manual");
afterAll(() => rmSync(root, { recursive: true }));
extractReleasedManual(root);
await bundle(
  ["exceptions", "prerequisites"].map((name) => join(root, `test/docs/commands/${name}.ts`)),
  root,
);
const released: Manual = {
  root,
  exceptions: (await import(join(root, "exceptions.mjs"))).EXCEPTIONS,
  prerequisites: (await import(join(root, "prerequisites.mjs"))).PREREQUISITES,
};

/** commands.test.ts runs the pages whose steps are still the same. */
const changedPages = pagesWithCommands("all", root)
  .filter((page) => !page.startsWith("docs/internals/"))
  .filter(
    (page) =>
      !PAGES.includes(page) || !isDeepStrictEqual(stepsToRun(page, released), stepsToRun(page, MANUAL)),
  );

test.each(changedPages)("the commands of the last release's %s work as documented", async (page) => {
  await expect(runPage(page, inject("place").nodes.oldest, released)).resolves.toBeUndefined();
});

test("the changelog announces every break", () => {
  const changelog = readFileSync(join(REPOSITORY, "CHANGELOG.md"), "utf8").replaceAll(/\s+/g, " ");
  expect(BREAKS.filter(({ announcement }) => !changelog.includes(announcement))).toEqual([]);
});
