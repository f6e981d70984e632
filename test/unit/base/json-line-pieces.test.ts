import { expect, test } from "vitest";
import { jsonLinePieces } from "../../../src/base/json-line-pieces.ts";

test("a short line is one piece", () => {
  expect([...jsonLinePieces({ a: [1], b: { c: null } })]).toEqual(['{"a":[1],"b":{"c":null}}\n']);
});

test("a long string comes in short pieces of the usual text", () => {
  const line = { absent: undefined, 'a"': null, after: { data: 'ü"\n'.repeat(300_000), acl: ["x"] }, z: 1 };
  const pieces = [...jsonLinePieces(line)];
  expect(pieces.join("")).toBe(`${JSON.stringify(line)}\n`);
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(128 * 1024);
});

test("a character between two pieces survives their separate encoding", () => {
  const line = { data: `x${"🦓".repeat(70_000)}` };
  const bytes = Buffer.concat(Array.from(jsonLinePieces(line), (piece) => Buffer.from(piece)));
  expect(JSON.parse(bytes.toString())).toEqual(line);
});
