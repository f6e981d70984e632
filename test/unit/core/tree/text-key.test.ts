import { expect, test } from "vitest";
import { textKeyOf } from "../../../../src/core/tree/text-key.ts";

test("long texts that differ in one character have different keys", () => {
  const texts = ["a", "\u0161", "\ud800", "\ud801"].map((last) => last.padStart(20_000));
  const keys = texts.map(textKeyOf);
  expect(new Set([...keys, ...keys.map(textKeyOf)]).size).toBe(8);
});
