import { describe, expect, test } from "vitest";
import { z } from "zod";
import { schemaPathOf, valuePathOf } from "../../../../src/actions/schemas/schema-path.ts";
import { validateNow } from "../../../../src/tools/json-schema/validate.ts";

const bytesOf = (json: unknown) => Buffer.from(typeof json === "string" ? json : JSON.stringify(json));
const findingOf = (schema: unknown, value?: unknown) =>
  validateNow(bytesOf(schema), value === undefined ? undefined : bytesOf(value));
const field = (schema: object, name = "a") => ({ properties: { [name]: schema } });
const DRAFT_4 = "http://json-schema.org/draft-04/schema#";

describe("a violation names the field and what was expected", () => {
  const tagged = (kind: string, more = {}) => ({ properties: { kind: { const: kind }, ...more } });
  test.each<[unknown, unknown, string]>([
    [field({ type: "number" }), { a: "s3cr3t" }, "/a must be a number, not a string"],
    [{ type: "object" }, [], "the value must be an object, not an array"],
    [field({ required: ["b"] }), { a: {} }, "/a/b must be present"],
    [{ additionalProperties: false }, { "x/y ü+&%": 1 }, "/x~1y ü+&% must be left out"],
    [field({ items: { maximum: 9 } }), { a: [1, 10] }, "/a/1 must be at most 9"],
    [field({ exclusiveMinimum: 0 }), { a: 0 }, "/a must be greater than 0"],
    [{ $schema: DRAFT_4, minimum: 0, exclusiveMinimum: true }, 0, "the value must be greater than 0"],
    [field({ minLength: 1 }), { a: "" }, "/a must have at least 1 character"],
    [field({ pattern: "^\\_a" }), { a: "b" }, '/a must match "^\\\\_a"'],
    [field({ format: "ipv4" }), { a: "b" }, "/a must have the format ipv4"],
    [
      { ...field({ $ref: "#/$defs/b" }), $defs: { b: { enum: ["x", 1] } } },
      { a: 2 },
      '/a must be one of "x", 1',
    ],
    [{ patternProperties: { "^a/": { const: 1 } } }, { "a/": 2 }, "/a~1 must be 1"],
    [{ propertyNames: { maxLength: 1 } }, { ab: 1 }, "the name of /ab must have at most 1 character"],
    [
      field({ anyOf: [{ type: "string" }, { type: "null" }] }),
      { a: 1 },
      "/a must be a string, or be null, not a number",
    ],
    [
      { oneOf: [tagged("x"), tagged("y", { n: { type: "integer" } })] },
      { kind: "y", n: 0.5 },
      "/n must be an integer, not a number",
    ],
    [{ oneOf: [true, true] }, 1, "the value must match only one alternative of its oneOf, but matches 2"],
    [true, '{"s3cr3t": 1,}', "the value is not JSON (line 1 column 14)"],
    [true, "s3cr3t", "the value is not JSON"],
    [true, "", "the value is empty"],
    [
      { items: { $ref: "#" } },
      "[".repeat(20_000) + "]".repeat(20_000),
      "the value is nested too deeply to be checked",
    ],
  ])("%j", (schema, value, reason) => {
    expect(findingOf(schema, value)).toMatchObject({ kind: "violation", reason });
  });

  test("bytes that are not UTF-8", () => {
    expect(validateNow(bytesOf(true), Buffer.from([0x22, 0xff, 0x22]))).toMatchObject({
      reason: "the value is not UTF-8 text",
    });
  });
});

test.each<[unknown, string]>([
  ["{", "it is not JSON"],
  [[], "it must be an object or a boolean, not an array"],
  [field({ type: "nubmer" }), '/properties/a/type must be one of "array"'],
  [{ required: "a" }, "/required must be an array, not a string"],
  [{ properties: { a: "number" } }, "/properties/a must be an object or a boolean"],
  [{ items: [{ minimum: "1" }] }, "/items/0/minimum must be a number"],
  [{ $defs: { unused: { pattern: "(" } } }, "/$defs/unused/pattern must be a regular expression"],
  [
    { $defs: { unused: { $ref: "other.json" } } },
    '/$defs/unused/$ref refers to "other.json", which is not in this document',
  ],
  [{ $ref: "#/own/a", own: { a: { $ref: "https://example.invalid/a" } } }, "Nothing is fetched"],
  [{ $ref: "#/$defs/missing" }, "which is not in this document"],
  [{ $ref: "#" }, "/$ref leads only back to itself"],
  [{ allOf: [{ $ref: "#" }] }, "a $ref leads only back to itself"],
  [
    { ...field({ $ref: "#/$defs/b" }), $defs: { b: { $ref: "#/$defs/c" }, c: { $ref: "#/$defs/b" } } },
    "/$defs/b/$ref leads only back to itself",
  ],
  [{ $schema: "http://json-schema.org/draft-03/schema#" }, "/$schema must name draft 4, 6, 7"],
])("the schema %j is unusable, even without a value", (schema, reason) => {
  expect(findingOf(schema)).toMatchObject({ kind: "unusable", reason: expect.stringContaining(reason) });
});

test.each<[unknown, unknown]>([
  [{ $schema: "http://json-schema.org/draft-06/schema#", const: 1 }, 1],
  [{ $id: "https://example.invalid/a", items: { $ref: "a#/$defs/b" }, $defs: { b: true } }, [1]],
  [{ const: { $ref: "data, not a reference" } }, { $ref: "data, not a reference" }],
  [{ properties: { $ref: { type: "number" }, pattern: true }, "x-own": 1 }, { $ref: 1 }],
  [{ dependencies: { a: ["b"] }, format: "unknown" }, {}],
])("the schema %j accepts %j", (schema, value) => {
  expect(findingOf(schema, value)).toBeUndefined();
});

test("the schema that the manual derives from Zod accepts what its reader accepts", () => {
  const Settings = z.object({
    greeting: z.string().default("Hello"),
    pollMs: z.number().min(10).default(1000),
  });
  const schema = z.toJSONSchema(Settings, { io: "input" });
  for (const value of [{}, { pollMs: 50 }, { added: 1 }, { pollMs: "50" }, { pollMs: 9 }, []])
    expect(findingOf(schema, value) === undefined).toBe(Settings.safeParse(value).success);
});

test("only a znode with a possible sibling is a schema", () => {
  expect(
    ["/a/b.schema.json", "/a/.schema.json", "/.schema.json", "/a/..schema.json", "/a/schema.json"].map(
      valuePathOf,
    ),
  ).toEqual(["/a/b", undefined, undefined, undefined, undefined]);
  expect(["/a", "/"].map(schemaPathOf)).toEqual(["/a.schema.json", undefined]);
});
