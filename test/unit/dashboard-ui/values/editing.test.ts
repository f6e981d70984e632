import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ALL_SCANNERS, formatted, issueOf } from "../../../../dashboard-ui/editor/languages.ts";
import { fieldChanges } from "../../../../dashboard-ui/values/field-changes.ts";
import { languageOf } from "../../../../dashboard-ui/values/syntax.ts";
import { decodedName, inDisplayOrder } from "../../../../src/dashboard/shared/child-names.ts";

describe("formatting keeps numbers, comments, repeated keys and text", () => {
  test.each([
    [
      "JSON",
      '\ufeff{"a":9007199254740993,"a":1.0,"s":" {,} "}\n',
      '\ufeff{\n  "a": 9007199254740993,\n  "a": 1.0,\n  "s": " {,} "\n}\n',
    ],
    [
      "YAML",
      "# top\na:\n      id:   12345678901234567890123 # why\n      id: 0x1F\n      on: 'yes'\n      none:\nb:   [1.10,   ~]\n---\nc:   010\n",
      "# top\na:\n  id: 12345678901234567890123 # why\n  id: 0x1F\n  on: 'yes'\n  none:\nb: [1.10, ~]\n---\nc: 010\n",
    ],
    [
      "XML",
      '<?xml version="1.0"?><a><!-- c --><b x=">"> t </b><p>x<i/> y</p><s> </s><k xml:space="preserve"><i/></k></a>',
      '<?xml version="1.0"?>\n<a>\n  <!-- c -->\n  <b x=">"> t </b>\n  <p>x<i/> y</p>\n  <s> </s>\n  <k xml:space="preserve"><i/></k>\n</a>',
    ],
    [
      "Properties",
      "# a = b\\\n  a = 1 \na = x\\\n  b = c\nk v = w\n",
      "# a = b\\\na=1 \na=x\\\n  b = c\nk v = w\n",
    ],
  ] as const)("in %s", (language, text, expected) => {
    expect(formatted(language, text)).toBe(expected);
    expect(formatted(language, expected)).toBe(expected);
  });

  test("and is rejected where the YAML library would rewrite a value", () => {
    expect(formatted("YAML", "# only a comment\n")).toBeUndefined();
  });
});

test.each([
  ["JSON", '{\n  "a": 1,\n}', "Line 3, column 1: Expected a key in double quotes"],
  ["JSON", '["\\x"]', "Line 1, column 2: Invalid escape"],
  ["JSON", "[".repeat(9000), "limit of 500 levels"],
  ["YAML", "a: 1\nb: c: d\n", "Line 2, column 4"],
  ["XML", "<a>\n<b></c></a>", "Line 2, column 4"],
  ["XML", "<a/><b/>", "Line 1, column 5"],
  ["Properties", "a=\\\\u\nb=\\u12", "Line 2, column 3"],
] as const)(
  "an error in %s is reported at its position, and prevents formatting",
  (language, text, message) => {
    expect(issueOf(language, text)?.describe(text)).toContain(message);
    expect(formatted(language, text)).toBeUndefined();
  },
);

test("the JSON check accepts exactly what JSON.parse accepts", async () => {
  const damaged = fc
    .tuple(fc.json({ maxDepth: 3 }), fc.nat(), fc.constantFrom("", ...'{}[]",:\\0.-e \n'))
    .map(([text, at, sign]) => text.slice(0, at % text.length) + sign + text.slice((at % text.length) + 1));
  const isValid = (text: string): boolean => {
    try {
      return text === "" || JSON.parse(text) !== undefined;
    } catch {
      return false;
    }
  };
  const agrees = (text: string) => (issueOf("JSON", text) === undefined) === isValid(text);
  await fc.assert(fc.property(fc.oneof(fc.json(), damaged), agrees), { numRuns: 500 });
});

test("the language is guessed from the name, then from the text", () => {
  const texts = ['{"a":', "[1]", "<a/>", "# c\na: 1", "a.b = 1", "host:2181"];
  expect(texts.map((text) => languageOf("x", text))).toEqual([
    "JSON",
    "JSON",
    "XML",
    "YAML",
    "Properties",
    "Text",
  ]);
  expect(languageOf("app.yml", "[1]")).toBe("YAML");
});

test("a structural diff names the fields that differ, without rounding them", () => {
  const changes = (before: string, after: string) => fieldChanges(before, after, ALL_SCANNERS);
  expect(changes("a:\n  b: [010, x]\nc:\n", "c:\na:\n    b:\n    - 10\n    - x\n")).toEqual([
    { path: "a.b[0]", before: "010", after: "10" },
  ]);
  expect(changes('<a><b x="1">t</b></a>', '<a>\n <b x="2">t</b><c/>\n</a>')).toEqual([
    { path: "/a/b/@x", before: '"1"', after: '"2"' },
    { path: "/a/c", before: undefined, after: "" },
  ]);
  expect(
    changes('{"p":{"id":9007199254740992},"l":[1]}', '{"l":[1,2], "p":{"id":9007199254740993}}'),
  ).toEqual([
    { path: "p.id", before: "9007199254740992", after: "9007199254740993" },
    { path: "l[1]", before: undefined, after: "2" },
  ]);
  expect(changes("a=1\na=2", "a = 1")).toEqual([{ path: "a (occurrence 2)", before: "2", after: undefined }]);
  expect(changes('{"a":1}', '{"a":')).toBeUndefined();
});

test("names are decoded where possible, and sequential ones are in the order of their numbers", () => {
  expect(["a%3A%2F%2Fb", "100%", "a+b"].map(decodedName)).toEqual(["a://b", "100%", "a+b"]);
  const names = ["a,1700000000002", "b,1700000000001", "leases", "z-lock-0000000003", "c-lock-0000000004"];
  expect(inDisplayOrder(names.toReversed())).toEqual(names);
});
