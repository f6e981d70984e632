import { describe, expect, it } from "vitest";
import { aclNameOf, PrincipalRules } from "../../../../src/core/sasl/principal-name.ts";

interface Naming {
  readonly rules?: string;
  readonly removesHost?: boolean;
  readonly removesRealm?: boolean;
}

function named(name: string, { rules = "DEFAULT", removesHost = false, removesRealm = false }: Naming = {}) {
  return aclNameOf(name, {
    rules: new PrincipalRules(rules),
    defaultRealm: "ZOO",
    removesHost,
    removesRealm,
  });
}

describe("names for ACLs", () => {
  it.each([
    ["bob", "bob"],
    ["bob/host", "bob/host"],
    ["bob@ZOO", "bob@ZOO"],
    ["bob/host@ZOO", "bob/host@ZOO"],
    ["bob/host@OTHER", "bob/host@OTHER"],
    ["", ""],
  ])("%j is %j", (name, expected) => {
    expect(named(name)).toBe(expected);
  });

  it.each(["a/b/c@ZOO", "a@b@c"])("%j is not a principal, and gets no name", (name) => {
    expect(named(name)).toBeUndefined();
  });

  it("omit the parts that the options remove", () => {
    expect(named("bob/host@ZOO", { removesHost: true })).toBe("bob@ZOO");
    expect(named("bob/host@ZOO", { removesRealm: true })).toBe("bob/host");
    expect(named("bob/host@ZOO", { removesHost: true, removesRealm: true })).toBe("bob");
  });

  it("stay unchanged if no rule matches the realm, regardless of the options", () => {
    expect(named("bob/host@OTHER", { removesHost: true, removesRealm: true })).toBe("bob/host@OTHER");
  });

  it.each([
    ["RULE:[1:$1]", "bob@OTHER", "bob"],
    ["RULE:[1:$1](ann) RULE:[1:$1]s/b/B/ DEFAULT", "bob@ZOO", "Bob"],
    ["RULE:[2:$1-$2]\nDEFAULT", "bob/host@OTHER", "bob-host"],
    ["RULE:[2:$1-$2]\nDEFAULT", "bob@ZOO", "bob"],
    ["RULE:[1:$1@$0](.*@OTHER)s/@.*//", "bob@OTHER", "bob"],
    ["RULE:[1:$1@$0](.*@OTHER)s/@.*//", "bob@ELSE", "bob@ELSE"],
    ["RULE:[1:$1@$0](b.b@OTHER)s/b(.)b@.*/$1/", "bob@OTHER", "o"],
    ["RULE:[1:$1]s/b/B/", "bob@OTHER", "Bob"],
    ["RULE:[1:$1]s/b/B/g DEFAULT", "bob@OTHER", "BoB"],
    ["RULE:[1:$1](bo)", "bob@OTHER", "bob@OTHER"],
    ["RULE:[1:$1@$0]", "bob@OTHER", "bob@OTHER"],
    [String.raw`RULE:[2:$1@$0](.*@\QA.COM\E$)s/@\QA.COM\E$//`, "bob/host@A.COM", "bob"],
    [String.raw`RULE:[2:$1@$0](.*@\QA.COM\E$)s/@\QA.COM\E$//`, "bob/host@AxCOM", "bob/host@AxCOM"],
    [String.raw`RULE:[1:$1](\p{Lower}+)s/(?i)O/$0\$/`, "bob@OTHER", "bo$b"],
    ["RULE:[1:$1$2] RULE:[1:$1]", "bob@OTHER", "bob@OTHER"],
  ])("by %j: %s is %s", (rules, name, expected) => {
    expect(named(name, { rules, removesHost: true, removesRealm: true })).toBe(expected);
  });

  it.each([
    "x",
    "RULE:[1:$1",
    "RULE:1:$1",
    "DEFAULTS",
    "RULE:[1:$1](()",
    "DEFAULT x",
    "RULE:[1:$1](a++)",
    "RULE:[1:$1]s/a/$1/",
  ])("%j is not a valid rule", (rules) => {
    expect(() => new PrincipalRules(rules)).toThrow();
  });
});

it.each([
  ["RULE:[1:one] RULE:[2:two]", "two"],
  ["RULE:[2:$1-$2-$0]", "bob-host-ZOO"],
  ["RULE:[2:$1/$2] DEFAULT", "bob/host@ZOO"],
  ["RULE:[2:$1@$0] DEFAULT", "bob/host@ZOO"],
])("%s maps a principal with a host to %s", (rules, name) => {
  expect(named("bob/host@ZOO", { rules, removesHost: true, removesRealm: true })).toBe(name);
});
