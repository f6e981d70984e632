import { expect, test } from "vitest";
import { aclToText, maskAcl } from "../../../../src/core/auth/acl.ts";
import { identityNameOf, mergeIds } from "../../../../src/core/auth/auth-scheme.ts";
import { digestId } from "../../../../src/core/auth/digest-scheme.ts";
import { isDistinguishedName } from "../../../../src/core/auth/distinguished-name.ts";
import { IpScheme } from "../../../../src/core/auth/ip-scheme.ts";
import { KeyScheme } from "../../../../src/core/auth/key-scheme.ts";
import { permsToText } from "../../../../src/core/auth/perms.ts";
import { saslIds } from "../../../../src/core/auth/sasl-scheme.ts";
import type { ServerOptions } from "../../../../src/core/pipeline/server-options.ts";
import { bytes } from "../../../support/core/core-client.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import type { DeepPartial } from "../../../support/core/server-options.ts";
import { serverOptions } from "../../../support/core/server-options.ts";

const PEER = { peerAddress: "192.0.2.1", certificate: undefined };
const controlOf = (auth: DeepPartial<ServerOptions["auth"]> = {}) =>
  newContext({ server: serverOptions({ auth: { saslEnabled: true, x509Enabled: true, ...auth } }) })
    .accessControl;

test("the same name in two schemes is two identities", () => {
  const ids = ["sasl", "x509"].map((scheme) => ({ scheme, id: "CN=a:b" }));
  const acl = ids.map((id) => ({ perms: 0, id }));
  expect(mergeIds([], [...ids, ...ids])).toEqual(ids);
  expect(ids.map(identityNameOf)).toEqual(["sasl:CN=a:b", "x509:CN=a:b"]);
  expect(controlOf().fixUp(acl, [])).toEqual({ acl });
  expect(controlOf().fixUp([{ perms: 0, id: { scheme: "auth", id: "" } }], ids)).toEqual({ acl });
});

test("the hash of a user with an empty name stays hidden", () => {
  const id = { scheme: "digest", id: ":hash" };
  expect([controlOf().userName(id), aclToText(maskAcl([{ perms: 1, id }])), identityNameOf(id)]).toEqual([
    "",
    "digest::x:r",
    "digest:",
  ]);
});

test("each permission has its own letter", () => {
  expect([1, 2, 4, 8, 16, 32, -1].map(permsToText)).toEqual([..."rwcda", "", "cdrwa"]);
});

test("the settings reach their schemes", () => {
  const control = controlOf({
    letAnySaslUserDoX: "all",
    x509AlternativeName: { kind: 2, pick: /a/, extract: /a/, group: 0 },
    ensembleAuthEnabled: true,
    ensembleNames: ["east-1", "west-1"],
  });
  expect([control.scheme("sasl")!.matches("bob", "all"), control.scheme("x509")!.isValid("plain")]).toEqual([
    true,
    true,
  ]);
  expect(
    ["west-1", "west", "WEST-1"].map(
      (name) => control.scheme("ensemble")!.authenticate(bytes(name), PEER).outcome,
    ),
  ).toEqual(["accepted", "closed", "closed"]);
});

test.each([" a:b ", "a:b\n", "é:ü:x"])(
  "the credentials %j are hashed unchanged, however the algorithm is spelled",
  (secret) => {
    for (const digestAlgorithm of ["sha", "Sha-1", "oid.1.3.14.3.2.26"])
      expect(
        controlOf({ digestAlgorithm }).scheme("digest")!.authenticate(bytes(secret), PEER),
      ).toMatchObject({ ids: [{ id: digestId(secret, "sha1") }] });
  },
);

test.each(["CN=a\\, b", "CN=a\\+b\\;c", "CN=a\\\\,O=b"])("%s is a distinguished name", (name) => {
  expect(isDistinguishedName(name)).toBe(true);
});

test.each([
  ["fe80::1%eth0", "FE80::/10", true],
  ["fe80::1", "fe80::1%eth0", false],
  ["a00::", "10.0.0.0/8", false],
  ["10.0.0.1", "::/0", false],
  ["::ffff:1.2.3.4", "::ffff:102:304", true],
])("the address %s matches %s: %s", (address, range, expected) => {
  expect(new IpScheme().matches(address, range)).toBe(expected);
});

test("a key may be any 32-bit integer", () => {
  const scheme = new KeyScheme(() => bytes("1"));
  expect(
    [2 ** 31, 2 ** 31 - 1, -(2 ** 31), -(2 ** 31) - 1].map(
      (key) => scheme.authenticate(bytes(String(key))).outcome,
    ),
  ).toEqual(["failed", "accepted", "accepted", "failed"]);
});

test("every listed SASL user is a super user", () => {
  expect(["ann", "bob", "bo"].map((name) => saslIds(name, ["ann", "bob"])[0]!.scheme)).toEqual([
    "super",
    "super",
    "sasl",
  ]);
});
