import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { FileSyntaxError } from "../../../src/config/config-error.ts";
import { parseProperties } from "../../../src/config/properties.ts";

interface Vector {
  readonly document: string;
  readonly properties?: Readonly<Record<string, string>>;
  readonly error?: true;
}

/** The results of java.util.Properties (Java 17) for 400 documents, most of them adversarial. */
const VECTORS = JSON.parse(
  readFileSync(new URL("../../golden/vectors/java-properties.json", import.meta.url), "utf8"),
) as Vector[];

function read(document: string): Record<string, string> {
  const properties = parseProperties(document);
  return Object.fromEntries(properties.map(({ key, value }) => [key, value]));
}

test("reads every document as Java does", () => {
  expect(VECTORS.length).toBe(400);
  for (const { document, properties, error } of VECTORS) {
    if (error) expect(() => read(document), JSON.stringify(document)).toThrow(FileSyntaxError);
    else expect(read(document), JSON.stringify(document)).toEqual(properties);
  }
});

test("reports the first line of each property, counting continued lines and all three line endings", () => {
  const lines = parseProperties("# c\na=1\r\n\r\nb=2\\\n  3\rc=4");
  expect(lines).toEqual([
    { key: "a", value: "1", line: 2 },
    { key: "b", value: "23", line: 4, written: "2\\" },
    { key: "c", value: "4", line: 6 },
  ]);
});

test("keeps duplicates in file order", () => {
  expect(parseProperties("a=1\na=2").map(({ value }) => value)).toEqual(["1", "2"]);
});

test("reports the line of an invalid escape", () => {
  const attempt = () => parseProperties("a=1\nb=\\u00g0");
  expect(attempt).toThrow(expect.objectContaining({ line: 2, message: "Malformed \\uxxxx encoding." }));
});

test("a lone backslash at the end of the file is ignored", () => {
  expect(parseProperties("a=1\n\\")).toEqual([{ key: "a", value: "1", line: 1 }]);
});
