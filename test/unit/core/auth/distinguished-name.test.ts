import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { isDistinguishedName } from "../../../../src/core/auth/distinguished-name.ts";

it.each([
  ["CN=_<", false],
  ["CN=a_<", false],
  ['_CN_=_"a"_<', false],
  ['_CN_=_"a"_', true],
])("checks the x509 id %s without stalling when each _ is a long run of spaces", (pattern, isValid) => {
  const check = () => isDistinguishedName(pattern.replaceAll("_", " ".repeat(250_000)));

  // This takes milliseconds. The timeout only stops a regular expression that would otherwise hang the test run.
  expect(runInNewContext("check()", { check }, { timeout: 5_000 })).toBe(isValid);
});
