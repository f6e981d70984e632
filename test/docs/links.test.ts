import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { deadLinks, linksOf, pagesBelow, proseOf, resolves } from "../support/repository/markdown-links.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const PACKED: string[] = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")).files;
const TEST_PAGES = PACKED.filter((path) => path.startsWith("test/"));

function pages(): string[] {
  const inDocs = pagesBelow(join(ROOT, "docs")).map((name) => `docs/${name}`);
  return ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", ...inDocs];
}

it("every link between pages resolves", () => {
  expect(deadLinks(ROOT, [...pages(), ...TEST_PAGES])).toEqual([]);
});

it("every page or section of the internals that a page names by its path exists", () => {
  const targets = pages().flatMap(
    (page) => proseOf(ROOT, page).match(/(?<=[`(])docs\/internals\/[^`)]+/g) ?? [],
  );
  expect(targets.length).toBeGreaterThan(10);
  expect(targets.filter((target) => !resolves(ROOT, target))).toEqual([]);
});

it("the manual links to the internals instead of naming their paths", () => {
  // CONTRIBUTING.md names the files that a change must edit.
  const paths = pages()
    .filter((page) => page !== "CONTRIBUTING.md")
    .flatMap(
      (page) => proseOf(ROOT, page).match(/`(docs\/internals\/|ARCHITECTURE|CONTRIBUTING).*?`/g) ?? [],
    );
  expect(paths).toEqual([]);
});

it("no page for users links to the pages for contributors, except for one pointer in the index", () => {
  const isForContributors = (path: string) =>
    /^(docs\/internals\/|test\/|ARCHITECTURE|CONTRIBUTING)/.test(path);
  const links = pages()
    .filter((page) => !isForContributors(page))
    .flatMap((page) =>
      linksOf(ROOT, page)
        // The README is also the repository's front page, so it may link to the two pages beside it.
        .filter((target) => isForContributors(target) && (page !== "README.md" || target.includes("/")))
        .map((target) => `${page}: ${target}`),
    );
  expect(links).toEqual(["docs/README.md: docs/internals/README.md"]);
});

it("no text of the product names a page of the internals", () => {
  const files = ["src", "dashboard-ui", "conf", "docs/prometheus"].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.(tsx?|sh|cfg|yml|json)$/.test(name))
      .map((name) => `${folder}/${name}`),
  );
  expect(files.length).toBeGreaterThan(500);
  const withoutComments = (file: string) =>
    readFileSync(join(ROOT, file), "utf8").replace(/(?<=^|\s)(\/\*.*?\*\/|\/\/[^\n]*)/gs, "");
  expect(files.filter((file) => /\binternals\/[\w/-]+\.md/.test(withoutComments(file)))).toEqual([]);
});

it("the pages in the package link only to files that it contains", () => {
  const isPacked = (path: string) => PACKED.some((entry) => `${path}/`.startsWith(`${entry}/`));
  const manual = [...pages(), ...TEST_PAGES].filter(isPacked);
  expect(manual.length).toBeGreaterThan(50);
  const broken = manual.flatMap((page) =>
    linksOf(ROOT, page)
      .filter((target) => !isPacked(target.split("#")[0]!))
      .map((target) => `${page}: ${target}`),
  );
  expect(broken).toEqual([]);
});

it("every source file that a page names exists", () => {
  const files = ["src", "sim", "test", "bench", "reliability", "scripts", "examples", "dashboard-ui"].flatMap(
    (folder) =>
      (readdirSync(join(ROOT, folder), { recursive: true }) as string[]).map((name) => `/${folder}/${name}`),
  );
  const missing: string[] = [];
  for (const page of pages()) {
    for (const [, name] of proseOf(ROOT, page).matchAll(/`([\w./-]+\.ts)`/g)) {
      if (!files.some((file) => file.endsWith(`/${name}`))) missing.push(`${page}: ${name}`);
    }
  }
  expect(missing).toEqual([]);
});
