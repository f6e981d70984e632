import { expect, test } from "vitest";
import { JavaRegexError, javaRegex, javaReplacement } from "../../../src/base/java-regex.ts";

// The expected values are those of JDK 17.
test.each([
  [String.raw`\Qa.(\E+`, "a.((", "ax("],
  [String.raw`a\@b\-c}]`, "a@b-c}]", "a"],
  [String.raw`\p{Alpha}\p{Punct}\P{Digit}`, "a-é", "é-é"],
  [String.raw`\p{IsLatin}\pL`, "éя", "яя"],
  ["[a-z&&[^aeiou]]+", "xyz", "xaz"],
  ["[^a[0-9]]", "b", "1"],
  ["[]a-]+", "]-a", "b"],
  ["a(?i)b[c-d]é", "aBDé", "aBDÉ"],
  ["(?i:a)b", "Ab", "AB"],
  ["(?i)[^a]", "b", "A"],
  [String.raw`\Aa\h\x41\0102\x{43}\z`, "a ABC", "Aa ABCz"],
  [String.raw`\s`, "\v", "\xa0"],
  [".", "😀", "\x85"],
  ["(?s).", "\n", ""],
  ["a$\n", "a\n", "a"],
  ["(?m)a$\n^b", "a\nb", "ab"],
  [String.raw`(?<n>.)(.)\2\k<n>`, "abba", "abab"],
  ["a|b", "b", "ab"],
])("%s matches %j and not %j", (pattern, match, other) => {
  const regex = javaRegex(pattern, "whole");
  expect([regex.test(match), regex.test(other)]).toEqual([true, false]);
});

test.each([
  ...[
    "a++",
    "(?>a)",
    "(?x)a b",
    "(?iu)é",
    "(?:(a)|b)+",
    "(a)?\\1",
    "(\\1)",
    "(?i)(a)\\1",
    "\\G",
    "\\R",
    "\\y",
  ],
  ...["\\p{InGreek}", "\\p{IsDigit}", "\\p{javaLowerCase}", "(?<=(a))", "[a&&]"],
  ...["(", ")", "[a", "[b-a]", "*", "a{", "a{2,1}", "a\\"],
])("%s is an error", (pattern) => {
  expect(() => javaRegex(pattern)).toThrow(JavaRegexError);
});

test.each([
  ["$0$1", "aba"],
  ["$10", "a0"],
  ["\\$1\\1\\$&", "$11$&"],
  [`$\{n}`, "b"],
])("the replacement %s gives %s", (replacement, expected) => {
  const regex = javaRegex("(a)(?<n>b)");
  expect("ab".replace(regex, javaReplacement(replacement, regex))).toBe(expected);
});

test.each(["$", "$&", "$2", `$\{n}`, "\\"])("the replacement %s is an error", (replacement) => {
  expect(() => javaReplacement(replacement, javaRegex("(a)"))).toThrow(JavaRegexError);
});
