import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const BIN = new URL("../../bin/", import.meta.url);

/** Neither bash nor cmd accepts the other's line endings, whichever system made the checkout. */
test.each(readdirSync(BIN))("bin/%s has the line endings that its interpreter needs", (name) => {
  const text = readFileSync(new URL(name, BIN), "utf8");
  const ends = new Set(text.match(/\r*\n/g));
  expect([...ends]).toEqual([name.endsWith(".cmd") ? "\r\n" : "\n"]);
});
