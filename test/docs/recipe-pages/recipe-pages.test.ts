import { readdirSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { docsPath, readDocs, tableRows, withSection } from "../../support/repository/generated-section.ts";
import { callTable } from "../call-table.ts";
import { blockOf, Examples, readPage } from "./example.ts";
import { optionsOfCall, SHARED_OPTIONS } from "./shared-options.ts";
import { CLASSES, TABLES } from "./tables.ts";

const PAGES = Object.keys(TABLES);

/** The sections of a page, each of which describes one recipe or a family of recipes. */
const sectionsIn = (page: string): { heading: string; text: string }[] =>
  page
    .split(/^## /m)
    .slice(1)
    .map((text) => ({ heading: text.slice(0, text.indexOf("\n")), text }));
const sectionsOf = (name: string) => sectionsIn(readPage(name));
const SECTIONS = PAGES.flatMap(sectionsOf);

/** The descriptions of the recipes' znodes, under the same headings. */
const LAYOUTS = new Map(
  sectionsIn(readDocs("internals/recipes.md")).map(({ heading, text }) => [heading, text]),
);

it.each(SECTIONS)("$heading: documents its guarantees, connection loss and znodes", ({ heading, text }) => {
  expect(text).toMatch(/^\*\*Guarantees\.\*\* \S/m);
  expect(text).toMatch(/^\*\*Connection loss\.\*\* \S/m);
  expect([...LAYOUTS.keys()]).toContain(heading);
});

it("the pages list the members of every exported class", () => {
  const listed = SECTIONS.flatMap(({ heading }) => CLASSES[heading]!).map((entry) => entry.split("#")[1]);
  const exported = Object.keys(recipes).filter((name) => /^[A-Z]/.test(name));
  // The README describes the two that all recipes share, and the pages describe their errors in prose.
  expect(
    [
      ...listed,
      "Hold",
      "JobError",
      "LostError",
      "MissedRunError",
      "PartitionError",
      "UnrecoverableError",
    ].sort(),
  ).toEqual(exported.sort());
});

it("every page and section has its tables, and every page is listed", () => {
  const files = readdirSync(docsPath("reference/recipes")).map((file) => file.replace(/\.md$/, ""));
  expect(files.sort()).toEqual(["README", ...PAGES].sort());
  for (const page of PAGES)
    expect(sectionsOf(page).map(({ heading }) => heading)).toEqual(Object.keys(TABLES[page]!));
  const listed = [...readPage("README").matchAll(/\]\(([\w-]+)\.md\)/g)].map(([, page]) => page);
  expect([...new Set(listed)].sort()).toEqual([...PAGES].sort());
});

// `npx vitest run test/docs/recipe-pages -u` regenerates the tables.
it("README: the tables of common options and of Hold match the source", async () => {
  const hold = callTable("recipes/holds/hold.ts", "Hold", "sentence");
  const whole = withSection(withSection(readPage("README"), "options", SHARED_OPTIONS), "Hold", hold);
  await expect(whole).toMatchFileSnapshot(docsPath("reference/recipes/README.md"));
});

it.each(Object.entries(TABLES))(
  "%s: the tables of calls and options match the source",
  async (page, sections) => {
    let whole = readPage(page);
    for (const [heading, tables] of Object.entries(sections)) {
      const members = CLASSES[heading]!.map((entry) => {
        const [file, name] = entry.split("#");
        return callTable(`recipes/${file}.ts`, name!, "sentence");
      });
      whole = withSection(whole, heading, [...members, ...tables.map(optionsOfCall)].join("\n"));
    }
    await expect(whole).toMatchFileSnapshot(docsPath(`reference/recipes/${page}.md`));
  },
);

/** Converts a znode in a page's notation, `<path>/<uuid>-<seq>`, to a pattern. `paths` are those of the program. */
function patternOf(args: string, paths: readonly string[]): RegExp {
  const parts: Readonly<Record<string, string>> = {
    path: `(${paths.join("|")})`,
    uuid: "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
    "32 hex": "[0-9a-f]{32}",
    seq: "\\d{10}",
    ppp: "\\d{3}",
  };
  const escaped = args.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  return new RegExp(`^${escaped.replace(/<([^>]+)>/g, (_, part) => parts[part] ?? "[^/]+")}$`);
}

describe("the example of each section", () => {
  const programs = SECTIONS.map(
    ({ heading, text }) => [heading.replaceAll(" ", "-"), text, heading] as const,
  );
  const subsections = ["README", ...PAGES]
    .flatMap((page) => readPage(page).split(/^(?=##+ )/m))
    .filter((text) => text.startsWith("### ") && /^```js\nimport \{ connect \}/m.test(text))
    .map((text) => [text.slice(4, text.indexOf("\n")).replaceAll(" ", "-"), text] as const);
  const examples = new Examples();
  let server: TestServer;
  let observer: Client;

  beforeAll(async () => {
    server = await startTestServer();
    observer = await server.connect();
    const sources = Object.fromEntries(
      [...programs, ...subsections].map(([name, text]) => [name, blockOf(text, "js")]),
    );
    await examples.build(sources, server.connectString);
  });
  afterAll(async () => {
    await server.close();
    examples[Symbol.dispose]();
  });

  it.each(subsections)("%s: prints the documented output", async (name, text) => {
    expect(await examples.run(name)).toBe(blockOf(text, ""));
  });

  it.each(programs)(
    "%s: prints the documented output and creates the documented znodes",
    async (name, text, heading) => {
      const created: string[] = [];
      const watch = await observer.watch("/", { mode: "persistent-recursive" });
      watch.on((event) => {
        if (event.type === "created") created.push(event.path);
      });
      expect(await examples.run(name)).toBe(blockOf(text, ""));
      // Every event sent before this reply has now been received.
      await observer.sync("/");
      await watch.close();

      const paths = [...blockOf(text, "js").matchAll(/["`](\/[^"`]+)["`]/g)].map(([, path]) =>
        path!.replace(/\$\{\w+\}/g, "[^/]+"),
      );
      const rows = tableRows(LAYOUTS.get(heading)!);
      const patterns = rows.flatMap(([znodes]) =>
        znodes!.split(", ").map((znode) => patternOf(znode.replaceAll("`", ""), paths)),
      );
      // The path's ancestors are created as needed.
      const own = [...blockOf(text, "js").matchAll(/zk\.create\w*\("([^"]+)"/g)].map(([, path]) => path);
      const isKnown = (path: string): boolean =>
        own.includes(path) ||
        patterns.some((pattern) => pattern.test(path)) ||
        paths.some((other) => other.startsWith(`${path}/`));
      expect(created.filter((path) => !isKnown(path))).toEqual([]);
    },
  );
});
