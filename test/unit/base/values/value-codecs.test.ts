import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { decodeJson, encodeJson, validate } from "../../../../src/base/values/codecs.ts";

test.each([
  [Infinity, "it is Infinity"],
  [{ a: [-Infinity] }, '"0" is -Infinity'],
  [{ a: new Set() }, '"a" is a Set'],
  [undefined, "not undefined"],
  [runInNewContext("Promise.resolve()"), "it is a Promise: await it"],
  [{ a: new Error("failed") }, '"a" is an Error: convert it to plain data'],
  [{ id: 1n }, '"id" is a bigint: write it as a string, or with bigintJsonCodec()'],
])("%o cannot be written", (value, message) => {
  expect(() => encodeJson(value, "put")).toThrow(message);
});

test("objects with fields or a toJSON can be written, also those of another realm", () => {
  class Point {
    readonly x = 1;
  }
  const value = [
    new Point(),
    new URL("http://a/"),
    Object("text"),
    runInNewContext("({})"),
    { a: undefined },
  ];
  expect(encodeJson(value, "put")).toBe('[{"x":1},"http://a/","text",{},{}]');
});

test.each([
  ["", /is empty$/],
  ["\ufeff", /is empty$/],
  ["text", /not JSON$/],
  ['{"password": s3cr3t}', /^the data is not JSON$/],
])("%j is explained by %s", (text, message) => {
  expect(() => decodeJson("/a", Buffer.from(text))).toThrow(message);
});

test.each([
  "9007199254740993",
  "-9007199254740993",
  "9007199254740993.0",
  "1e400",
  '["\\\\",1,9007199254740993]',
])("%s is not rounded", (text) => {
  expect(() => decodeJson("/a", Buffer.from(text))).toThrow("would be rounded");
});

test.each([
  "9007199254740992",
  "1152921504606847000",
  "1000000000000000000000",
  "0.9007199254740993",
  '"\\"9007199254740993"',
  "1.0",
])("%s may be rewritten", (text) => {
  expect(decodeJson("/a", Buffer.from(text))).toBe(JSON.parse(text));
});

test("a schema's promise may be from another realm, and only its message is cut to three issues", async () => {
  const issues = [
    { message: "a" },
    { message: "b", path: ["x", { key: 0 }] },
    { message: "c" },
    { message: "d" },
  ];
  const schema = {
    "~standard": { version: 1 as const, validate: runInNewContext("async (result) => result") },
  };
  expect(await validate("/a", { value: null }, schema)).toBeNull();
  await expect(validate("/a", { issues }, schema)).rejects.toMatchObject({
    path: "/a",
    issues,
    message: expect.stringMatching(/: a; x\.0: b; c$/),
  });
});
