import { expect, test } from "vitest";
import { exposes, writableByAdmins } from "../../../src/protocol/acl-exposure.ts";
import { isOpenAcl } from "../../../src/protocol/open-acl.ts";
import { grantsAll, ruleAuthoritiesOf } from "../../../src/protocol/rule-authorities.ts";

const acl = (text: string) =>
  [...text.matchAll(/(\w+):(\S+):(\w+)/g)].map(([, scheme, id, letters]) => ({
    id: { scheme: scheme!, id: id! },
    perms: [...letters!].reduce((sum, letter) => sum | (1 << "rwcda".indexOf(letter)), 0),
  }));

test.each([
  ["sasl:a:r sasl:b:r", "sasl:b:ra", false],
  ["sasl:a:r", "sasl:a:r sasl:b:r", true],
  ["sasl:a:r", "x509:a:r", true],
  ["sasl:a:r", "sasl:b:wcd", false],
  ["sasl:a:r", "sasl:b:a", true],
  ["sasl:a:a", "sasl:a:a", false],
  ["sasl:a:a", "sasl:a:r", true],
  ["sasl:a:w sasl:a:r", "sasl:a:r", false],
  ["sasl:a:r world:anyone:w", "sasl:b:r", true],
  ["sasl:a:a world:anyone:r", "sasl:b:r", false],
  ["sasl:a:r", "", true],
  ["", "sasl:a:r", false],
])("a change from %j to %j exposes data: %s", (before, after, expected) => {
  expect(exposes(acl(before), acl(after))).toBe(expected);
});

test("only administrators gain the right to write, and nobody that to read", () => {
  expect(writableByAdmins(acl("sasl:a:a sasl:b:r sasl:c:ra"))).toEqual(
    acl("sasl:a:wcda sasl:b:r sasl:c:rwcda"),
  );
});

test.each([
  ["sasl:a:ra sasl:b:r sasl:a:wcd", ["sasl:a"], ["sasl:a"]],
  ["sasl:a:ra x509:a:wcd", [], ["sasl:a"]],
  ["digest:a:one:ra digest:a:two:wcda", [], ["digest:a"]],
  ["ip:192.0.2.1:rwcda world:anyone:rwcda", [], ["ip:192.0.2.1", "world:anyone"]],
])("the root ACL %j exempts %j from the rules, and lets %j change them", (text, exempt, managers) => {
  expect(ruleAuthoritiesOf(acl(text))).toEqual({ exempt, managers });
});

const OPEN = { perms: 31, id: { scheme: "world", id: "anyone" } };

test("only the single entry world:anyone:cdrwa is the open ACL", () => {
  const others = [
    null,
    [],
    [OPEN, OPEN],
    [{ ...OPEN, perms: 63 }],
    [{ ...OPEN, id: { scheme: "sasl", id: "anyone" } }],
    [{ ...OPEN, id: { scheme: "world", id: "a" } }],
  ];
  expect([[OPEN], ...others].filter(isOpenAcl)).toEqual([[OPEN]]);
});

test.each([
  [[31, 1], true],
  [[17, 15], true],
  [[15, 15, 1], false],
  [[], false],
])("the permissions %j grant all: %s", (all, expected) => {
  expect(grantsAll(all.map((perms) => ({ ...OPEN, perms })))).toBe(expected);
});
