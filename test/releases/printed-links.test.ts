import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { RELEASES } from "../support/release/releases.ts";
import { resolves } from "../support/repository/markdown-links.ts";
import { ROOT } from "./support/released-tests.ts";

/** The programs, and the files that users copy. */
const SHIPPED = ["src", "dashboard-ui", "bin", "conf", "deploy", "docs/prometheus"];
const SOURCE_COMMENT = /^\s*(\/\/|\/?\*)/;
/** No message or alert has named these pages, only comments in the sample files of 89656238 and 1b53b295. */
const DELETED = ["docs/configuration.md", "docs/production.md"];

function printedLinks(commit: string): string[] {
  const lines = execFileSync("git", ["grep", "-hIF", ".md", commit, "--", ...SHIPPED], {
    cwd: ROOT,
    encoding: "utf8",
  })
    .split("\n")
    .filter((line) => !SOURCE_COMMENT.test(line));
  return [...new Set(lines.flatMap((line) => line.match(/\bdocs\/[\w./-]+\.md(#[\w-]+)?/g) ?? []))];
}

it.each([...RELEASES.map(({ commit }) => commit), "HEAD"])(
  "the pages that %s refers its users to exist",
  (commit) => {
    const links = printedLinks(commit);
    expect(links).not.toEqual([]);
    const excused = ["89656238", "1b53b295"].includes(commit) ? DELETED : [];
    expect(links.filter((link) => !resolves(ROOT, link) && !excused.includes(link))).toEqual([]);
  },
);
