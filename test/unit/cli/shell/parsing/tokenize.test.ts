import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { tokenize } from "../../../../../src/cli/shell/parsing/tokenize.ts";

describe("tokenize", () => {
  it.each([
    ["ls /", ["ls", "/"]],
    ["  ls   /  ", ["ls", "/"]],
    ['create /a "hello world"', ["create", "/a", "hello world"]],
    ["create /a 'single quoted'", ["create", "/a", "single quoted"]],
    ['create /a a"b', ["create", "/a", 'a"b']],
    ['create /a ""', ["create", "/a", ""]],
    ['create /a "abc', ["create", "/a", "abc"]],
    ['"a b"c', ["a b", "c"]],
    [`"it's"`, ["it's"]],
    [`'say "x"'`, ['say "x"']],
    ["   ", [" "]],
    ["a\tb", ["a", "b"]],
    ["čšž", ["čšž"]],
    ["a\u00a0b", ["a\u00a0b"]],
  ])("%j", (line, args) => {
    expect(tokenize(line)).toEqual(args);
  });

  it("recovers any args that were quoted with a quote character that they do not contain", async () => {
    const arg = fc.string({ unit: fc.constantFrom("a", " ", "'", "/", "-") });
    await fc.assert(
      fc.property(fc.array(arg), (args) => {
        expect(tokenize(args.map((each) => `"${each}"`).join(" "))).toEqual(args);
      }),
    );
  });
});
