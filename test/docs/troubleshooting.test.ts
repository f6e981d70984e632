import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { readDocs, tableRows } from "../support/repository/generated-section.ts";

const SRC = fileURLToPath(new URL("../../src/", import.meta.url));

/** All source text, with multi-line strings joined and variable parts written as in the page. */
function printedTexts(): string {
  const files = (readdirSync(SRC, { recursive: true }) as string[]).filter((name) => name.endsWith(".ts"));
  return files
    .map((name) => readFileSync(join(SRC, name), "utf8"))
    .join("\n")
    .replace(/["'`] \+\s*["'`]/g, "");
}

it("docs/guides/troubleshooting.md quotes only messages that the product prints", () => {
  // Every table lists messages, except for the table of metrics.
  const messages = tableRows(readDocs("guides/troubleshooting.md")).filter(
    ([first]) => !first!.startsWith("`zk_"),
  );
  const quoted = messages.flatMap(([cell]) => [...cell!.matchAll(/`([^`]+)`/g)].map(([, text]) => text!));
  expect(quoted.length).toBeGreaterThan(40);
  const printed = printedTexts();
  const parts = quoted.flatMap((text) => text.split("…")).map((part) => part.trim());
  expect(parts.filter((part) => !printed.includes(part))).toEqual([]);
});
