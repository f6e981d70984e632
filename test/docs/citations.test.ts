import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { readDocs } from "../support/repository/generated-section.ts";
import { CITED_PAGES, citationsIn, misspeltIn, placesOf } from "./citation-finder.ts";

const ROOT = new URL("../../", import.meta.url);
const FOLDERS = ["src", "test", "sim", "scripts", "docs"];
const OURS = /\.(?:ts|mjs|js|json|sh|cmd|md)$/;
/** Recorded texts, and these tests, which show wrong citations on purpose. */
const LEFT_OUT = /^test\/(?:golden\/vectors|docs\/citation)/;

const files = FOLDERS.flatMap((folder) =>
  (readdirSync(new URL(folder, ROOT), { recursive: true }) as string[])
    .map((name) => `${folder}/${name.replaceAll("\\", "/")}`)
    .filter((name) => OURS.test(name) && !LEFT_OUT.test(name))
    .map((name) => ({ name, source: readFileSync(new URL(name, ROOT), "utf8") })),
);
const pages = new Map(
  CITED_PAGES.map((page) => [page as string, placesOf(readDocs(`internals/protocol/${page}.md`))]),
);

/** Citations whose target does not exist. */
const lostIn = (source: string): string[] =>
  citationsIn(source).flatMap(({ line, page, places }) =>
    places.filter((place) => !pages.get(page)!.has(place)).map((place) => `${line}: ${page} ${place}`),
  );

describe("citations of docs/internals/protocol", () => {
  it("refer to a heading, a numbered row or a numbered line", () => {
    expect(files.flatMap(({ source }) => citationsIn(source)).length).toBeGreaterThan(400);
    expect(files.flatMap(({ name, source }) => lostIn(source).map((lost) => `${name}:${lost}`))).toEqual([]);
  });

  it("use the standard form", () => {
    expect(
      files.flatMap(({ name, source }) => misspeltIn(source).map((found) => `${name}:${found}`)),
    ).toEqual([]);
  });

  it("are found across line breaks and in lists", () => {
    const comment =
      "/**\n * As it is there (client-protocol 4.6, 4.99, 15 #2 to #98,\n * 5.1 and 14 G99; configuration\n * 77).\n */";
    expect(lostIn(comment)).toEqual([
      "2: client-protocol 4.99",
      "2: client-protocol 15 #98",
      "2: client-protocol 14 G99",
      "3: configuration 77",
    ]);
    expect(
      misspeltIn("// operations.md 1.4, command-line 2..5, configuration section 3, storage-formats 2.6"),
    ).toEqual(["1: operations.md 1.4", "1: command-line 2..5", "1: configuration section 3"]);
  });
});
