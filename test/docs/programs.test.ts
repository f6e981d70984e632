import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";

const ROOT = new URL("../../", import.meta.url);

// test/package/programs.test.ts runs those marked js or ts with the packed package. Generated ones run from their
// source.
it("every program in the README and the manual is run by a test", () => {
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
