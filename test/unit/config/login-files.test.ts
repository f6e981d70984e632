import { expect, test } from "vitest";
import { parseJaas } from "../../../src/config/jaas.ts";
import { jaasFilePath } from "../../../src/config/java-properties.ts";
import { defaultRealmIn } from "../../../src/config/kerberos-realm.ts";
import { readLoginSection, userIdentityOf } from "../../../src/config/login-section.ts";
import { parsePasswordFile, withoutPassword } from "../../../src/config/password-file.ts";
import { readJaasSection } from "../../../src/config/resolve/resolve-login.ts";
import { GBK_COMMENT } from "../../support/repository/saved-text.ts";

const section = (text: string) => parseJaas(`S { ${text}; };`).get("S")!;

test("a JAAS flag has any case, a value may be empty, and only quotes have escapes", () => {
  expect(section('M REQUIRED a="" b=c\\new; /comment\nN Optional')).toEqual([
    {
      module: "M",
      flag: "required",
      options: new Map([
        ["a", ""],
        ["b", "c\\new"],
      ]),
    },
    { module: "N", flag: "optional", options: new Map() },
  ]);
});

test.each(["\n", "\r\n", "\r"])("a repeated section is reported in the line of its name, after %j", (end) => {
  expect(() => parseJaas(["S {};", "S", "{};"].join(end))).toThrow(expect.objectContaining({ line: 2 }));
});

test("an empty password is a login", () => {
  expect(
    readLoginSection(section('DigestLoginModule required username=a password=""')).own?.password.reveal(),
  ).toBe("");
});

test.each([
  ["TRUE", "/cache"],
  ["false", undefined],
])("useTicketCache=%s selects the cache %s", (use, cache) => {
  const { kerberos } = readLoginSection(
    section(`Krb5LoginModule required useTicketCache=${use} ticketCache="FILE:/cache"`),
  );
  expect(userIdentityOf(kerberos!).ticketCache).toBe(cache);
});

test("the path of a JAAS file has all its properties expanded, and keeps an inner =", () => {
  expect(
    jaasFilePath(
      `/\${a}\${/}x=y\${empty}`,
      new Map([
        ["a", "b"],
        ["empty", ""],
      ]),
    ),
  ).toBe("/b/x=y");
});

test("the search for a realm continues after an include without one", () => {
  expect(
    defaultRealmIn(["none", "main"], (path) =>
      path === "main" ? Buffer.from("include none\ndefault_realm = R") : undefined,
    ),
  ).toBe("R");
});

test("a password entry may be indented or in upper case, and is removed by its exact user and realm", () => {
  const [entry, others] = [`  a:r:${"F".repeat(32)}\n`, "a:r2:0\nba:r:0\n"];
  expect(parsePasswordFile(Buffer.from(entry))).toEqual([{ user: "a", realm: "r", secret: "f".repeat(32) }]);
  expect(String(withoutPassword(Buffer.from(entry + others), "a", "r"))).toBe(others);
});

const JAAS = 'S { M required user_a="é"; };';

test("a JAAS file may have a byte order mark, and a comment in any encoding", () => {
  const bytes = Buffer.concat([Buffer.from(`\ufeff${JAAS}\n//`), GBK_COMMENT]);
  expect(
    readJaasSection("f", "S", () => bytes)
      ?.users.get("a")
      ?.reveal(),
  ).toBe("é");
});

test.each(["latin1", "utf16le"] as const)("a JAAS file with a password in %s is refused", (encoding) => {
  expect(() => readJaasSection("f", "S", () => Buffer.from(JAAS, encoding))).toThrow(/^f line 1: .*as UTF-8/);
});

test("removing a user keeps the bytes of a comment", () => {
  const bytes = Buffer.concat([Buffer.from(`\ufeffa:r:${"0".repeat(32)}\n`), GBK_COMMENT]);
  expect(withoutPassword(bytes, "a", "r")).toEqual(GBK_COMMENT);
});
