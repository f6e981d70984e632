import { readdirSync } from "node:fs";
import { posix } from "node:path";
import { expect, it } from "vitest";
import { docsPath, readDocs } from "../support/repository/generated-section.ts";

const INDEXES = ["README.md", "internals/README.md"];

/** The pages of its folder that an index page lists, directly or through the index pages of subfolders. */
function pagesListedBy(index: string): string[] {
  // The site's sidebars take only the table rows of the two main indexes.
  const link = INDEXES.includes(index) ? /^\| \[.+?\]\((?!\.\.)([^)#]+\.md)/gm : /\]\((?!\.\.)([^)#]+\.md)/g;
  const pages = [...readDocs(index).matchAll(link)].map(([, path]) =>
    posix.join(posix.dirname(index), path!),
  );
  return pages.flatMap((page) =>
    page !== index && page.endsWith("/README.md") ? [page, ...pagesListedBy(page)] : [page],
  );
}

it("every page of the manual is listed in an index, or in the README of a folder that one lists", () => {
  const listed = new Set([...INDEXES, ...INDEXES.flatMap(pagesListedBy)]);
  const pages = readdirSync(docsPath(""), { recursive: true, encoding: "utf8" })
    .map((name) => name.replaceAll("\\", "/"))
    .filter((name) => name.endsWith(".md"));
  expect(pages.length).toBeGreaterThan(50);
  expect(pages.filter((page) => !listed.has(page))).toEqual([]);
});
