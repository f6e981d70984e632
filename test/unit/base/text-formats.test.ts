import { expect, test } from "vitest";
import { ageText } from "../../../src/base/age-text.ts";
import { parseDecimal } from "../../../src/base/decimal.ts";
import { nearest } from "../../../src/base/edit-distance.ts";
import { matchesGlob } from "../../../src/base/glob.ts";
import { shellWords } from "../../../src/base/shell-words.ts";
import { shortened } from "../../../src/base/shortened.ts";
import { escapeControls, shellWord } from "../../../src/base/text.ts";

test.each([
  [-5, "0 s"],
  [119.9, "119 s"],
  [120, "2 min"],
  [7199, "119 min"],
  [7200, "2 h"],
  [172_799, "47 h"],
  [172_800, "2 days"],
  [86_486_399, "1,000 days"],
])("an age of %d seconds is %s", (seconds, text) => {
  expect(ageText(seconds * 1000)).toBe(text);
});

test("decimals are parsed as in Java", () => {
  expect(["-0", "+7", "010", "-3"].map(parseDecimal)).toEqual([0, 7, 10, -3]);
  for (const text of ["", " 1", "1.0", "1e3", "0x1", "-"]) expect(parseDecimal(text)).toBeUndefined();
});

test.each([shellWord, shellWords])("%o quotes whatever a shell would interpret", (quote) => {
  expect(quote("a'b'")).toBe("'a'\\''b'\\'''");
  for (const word of ["", "{a,b}", ...' \n$*?;&|<>()~#!`\\"']) expect(quote(word)).toBe(`'${word}'`);
});

test("every control character in JSON is escaped", () => {
  expect(escapeControls("~\x7f\x9f\xa0")).toBe("~\\u007f\\u009f\xa0");
});

test("a shortened word keeps its characters whole", () => {
  const half = "🦒".repeat(74);
  expect(shortened(`a${half}🦒🦒${half}a`)).toBe(`a${half}…(4 more)…${half}a`);
});

test("each word of more than 300 characters is shortened", () => {
  const half = "a".repeat(150);
  const cut = `${half}…(1 more)…${half}`;
  expect(shortened(`${half}${half} "${half}b${half}" ${half}b${half}`)).toBe(
    `${half}${half} "${cut}" ${cut}`,
  );
});

test("every short glob matches like a regular expression", () => {
  const wordsOf = (letters: string, length: number): string[] =>
    length === 0
      ? [""]
      : ["", ...wordsOf(letters, length - 1).flatMap((word) => [...letters].map((letter) => word + letter))];
  const names = wordsOf("ab*", 4);
  for (const glob of wordsOf("ab*?", 4)) {
    const regex = new RegExp(`^${glob.replaceAll("?", ".").replaceAll("*", ".*")}$`);
    expect(
      names.filter((name) => matchesGlob(glob, name) !== regex.test(name)),
      glob,
    ).toEqual([]);
  }
});

test.each([
  ["TTL", 9, "tTL"],
  ["sl", 9, "ls"],
  ["l", 9, "ls"],
  ["dilite", 2, "delete"],
  ["dilite", 1, undefined],
  ["dilet", 9, undefined],
])("the word nearest to %s within %i edits is %s", (word, editsMax, expected) => {
  expect(nearest(word, ["tTL", "ls", "ln", "delete"], editsMax)).toBe(expected);
});
