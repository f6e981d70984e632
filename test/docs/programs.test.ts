import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";

const ROOT = new URL("../../", import.meta.url);

// Those marked js or ts are run with the packed package (test/package/programs.test.ts), generated ones from their
// source.
it("no program stands in the README or the manual that nobody runs", () => {
  const manual = readdirSync(new URL("docs/", ROOT), { recursive: true }) as string[];
  const pages = ["README.md", ...manual.filter((name) => name.endsWith(".md")).map((name) => `docs/${name}`)];
  expect(pages.length).toBeGreaterThan(50);
  const forgotten = pages.flatMap((page) => {
    const byHand = readFileSync(new URL(page, ROOT), "utf8").replaceAll(
      /<!-- begin (.+?) -->.*?<!-- end \1 -->/gs,
      "",
    );
    return [...byHand.matchAll(/^```(?:typescript|javascript|mjs|cjs)\n.*$/gm)].map(
      ([start]) => `${page}: ${start}`,
    );
  });
  expect(forgotten).toEqual([]);
});
