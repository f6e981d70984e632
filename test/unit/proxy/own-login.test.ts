import { Buffer } from "node:buffer";
import { expect, it } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { ownLoginOf } from "../../../src/proxy/own-login.ts";

const TOKENS = {
  GSSAPI: Buffer.from([5, 4, 0, 255]),
  "DIGEST-MD5": Buffer.from('username="app",response=00'),
};

it.each([
  ["app@EXAMPLE.COM", "GSSAPI", true],
  ["app/host@EXAMPLE.COM", "GSSAPI", false],
  ["apple@EXAMPLE.COM", "GSSAPI", false],
  ["app", "DIGEST-MD5", false],
] as const)("the Kerberos principal app matches %s by %s: %s", (user, mechanism, matches) => {
  const login = ownLoginOf({ sasl: { mechanism: "GSSAPI", principal: "app" } }, createPrng(1));
  expect(login.matches(user, TOKENS[mechanism])).toBe(matches);
});
