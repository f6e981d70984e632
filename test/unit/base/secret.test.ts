import { format, inspect } from "node:util";
import { expect, it } from "vitest";
import { Secret } from "../../../src/base/secret.ts";

const secret = new Secret("open sesame");
const holder = { password: secret, list: [secret] };

it.each([
  ["a template", `${secret}`],
  ["a sum", `the password is ${String(secret)}`],
  ["JSON", JSON.stringify(holder)],
  ["inspect", inspect(holder, { showHidden: true, depth: 9 })],
  ["console's formats", format("%s %o %O %j", secret, secret, holder, holder)],
  ["its own fields", JSON.stringify([Object.entries(secret), { ...secret }])],
  ["an error's cause", inspect(new Error("failed", { cause: holder }))],
])("does not appear in %s", (_where, text) => {
  expect(text).not.toContain("sesame");
});

it("is available to the code that needs it", () => {
  expect(secret.reveal()).toBe("open sesame");
  expect(JSON.stringify(holder)).toBe('{"password":"***","list":["***"]}');
});
