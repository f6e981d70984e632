import { readdirSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { docsPath, tableRows, withSection } from "../generated-section.ts";
import { optionTable } from "../option-table.ts";
import { blockOf, Examples, readPage } from "./example.ts";
import { TABLES } from "./tables.ts";

const PAGES = Object.keys(TABLES).filter((page) => page !== "README");
const headingsOf = (page: string): string[] => readPage(page).match(/^## .+$/gm) ?? [];
/** Every page has these sections: guarantees, calls, options, connection loss and, last, the znodes that it creates. */
const HEADINGS = headingsOf(PAGES[0]!).filter((heading) =>
  PAGES.every((page) => headingsOf(page).includes(heading)),
);

it("the pages have five sections in common", () => {
  expect(HEADINGS.length, HEADINGS.join(", ")).toBeGreaterThanOrEqual(5);
});

it("every page has its tables, and is listed", () => {
  const files = readdirSync(docsPath("reference/recipes")).map((file) => file.replace(/\.md$/, ""));
  expect(files.sort()).toEqual(Object.keys(TABLES).sort());
  const listed = [...readPage("README").matchAll(/\]\(([\w-]+)\.md\)/g)].map(([, page]) => page);
  expect([...new Set(listed)].sort()).toEqual([...PAGES].sort());
});

// `npx vitest run test/docs/recipe-pages -u` regenerates them.
it.each(Object.entries(TABLES))("%s: the option tables match the schemas", async (page, tables) => {
  const text = tables
    .map(([calls, file, name, description]) => {
      const heading = calls === "" ? "" : `\`${calls}\`\n\n`;
      return heading + optionTable(`recipes/${file}.ts`, name, description);
    })
    .join("\n");
  const whole = tables.length === 0 ? readPage(page) : withSection(readPage(page), "options", text);
  await expect(whole).toMatchFileSnapshot(docsPath(`reference/recipes/${page}.md`));
});

/** Converts a znode in a page's notation, `<path>/<uuid>-<seq>`, to a pattern. `paths` are those of the program. */
function patternOf(words: string, paths: readonly string[]): RegExp {
  const parts: Readonly<Record<string, string>> = {
    path: `(${paths.join("|")})`,
    uuid: "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
    "32 hex": "[0-9a-f]{32}",
    seq: "\\d{10}",
    ppp: "\\d{3}",
  };
  const escaped = words.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  return new RegExp(`^${escaped.replace(/<([^>]+)>/g, (_, part) => parts[part] ?? "[^/]+")}$`);
}

describe("the example of each page", () => {
  const examples = new Examples();
  let server: TestServer;
  let observer: Client;

  beforeAll(async () => {
    server = await startTestServer();
    observer = await server.connect();
    const programs = Object.fromEntries(PAGES.map((page) => [page, blockOf(readPage(page), "js")]));
    await examples.build(programs, server.connectString);
  });
  afterAll(async () => {
    await server.close();
    examples[Symbol.dispose]();
  });

  it.each(PAGES)("%s: prints the documented output and creates the documented znodes", async (page) => {
    const text = readPage(page);

    const created: string[] = [];
    const watch = await observer.watch("/", { mode: "persistent-recursive" });
    watch.on((event) => {
      if (event.type === "created") created.push(event.path);
    });
    expect(await examples.run(page)).toBe(blockOf(text, ""));
    // Every event sent before this reply has now been received.
    await observer.sync("/");
    await watch.close();

    const paths = [...blockOf(text, "js").matchAll(/["`](\/[^"`]+)["`]/g)].map(([, path]) =>
      path!.replace(/\$\{\w+\}/g, "[^/]+"),
    );
    const rows = tableRows(text.slice(text.indexOf(HEADINGS.at(-1)!)));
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
  });
});
