import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { LAST_RELEASE } from "../support/release/releases.ts";
import { resolves } from "../support/repository/markdown-links.ts";
import { REPOSITORY } from "../support/repository/root.ts";

/** The programs, and the files that users copy. */
const SHIPPED = ["src", "dashboard-ui", "bin", "conf", "deploy", "docs/prometheus"];
const SOURCE_COMMENT = /^\s*(\/\/|\/?\*)/;

function printedLinks(commit: string): string[] {
  const lines = execFileSync("git", ["grep", "-hIF", ".md", commit, "--", ...SHIPPED], {
    cwd: REPOSITORY,
    encoding: "utf8",
  })
    .split("\n")
    .filter((line) => !SOURCE_COMMENT.test(line));
  return [...new Set(lines.flatMap((line) => line.match(/\bdocs\/[\w./-]+\.md(#[\w-]+)?/g) ?? []))];
}

it.each([LAST_RELEASE, "HEAD"])("the pages that %s refers its users to exist", (commit) => {
  const links = printedLinks(commit);
  expect(links).not.toEqual([]);
  expect(links.filter((link) => !resolves(REPOSITORY, link))).toEqual([]);
});
