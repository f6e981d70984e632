import { describe, expect, it } from "vitest";
import { AccessControl, aclToText, maskAcl } from "../../../../src/core/auth/acl.ts";
import { mergeIds } from "../../../../src/core/auth/auth-scheme.ts";
import { DigestScheme } from "../../../../src/core/auth/digest-scheme.ts";
import { IpScheme } from "../../../../src/core/auth/ip-scheme.ts";
import { Perms, permsToText } from "../../../../src/core/auth/perms.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import type { ACL } from "../../../../src/protocol/records/data.ts";

const schemes = [new IpScheme(), new DigestScheme({ algorithm: "SHA1", superDigest: undefined })];
const ca = new AccessControl(schemes, false);
const entry = (perms: number, scheme: string | null, id: string | null): ACL => ({
  perms,
  id: { scheme, id },
});
const BOB = { scheme: "digest", id: "bob:hash" };
const IP = { scheme: "ip", id: "10.0.0.1" };
const SUPER = { scheme: "super", id: "" };

describe("permission checks (client-protocol 6.2)", () => {
  const acl = [entry(Perms.READ, "world", "anyone"), entry(Perms.WRITE, "digest", "bob:hash")];

  it("one common permission bit is enough, within the entry's scheme", () => {
    expect(ca.allows(acl, Perms.READ, [])).toBe(true);
    expect(ca.allows(acl, Perms.WRITE, [IP])).toBe(false);
    expect(ca.allows(acl, Perms.WRITE, [IP, BOB])).toBe(true);
    expect(ca.allows(acl, Perms.READ | Perms.ADMIN, [])).toBe(true);
    expect(ca.allows(acl, Perms.ADMIN, [IP, BOB])).toBe(false);
    expect(ca.allows([entry(31, "ip", "10.0.0.0/8")], Perms.ADMIN, [IP])).toBe(true);
    expect(ca.allows([entry(31, "digest", "10.0.0.1")], Perms.ADMIN, [IP])).toBe(false);
  });

  it("an empty list allows access, but perms 0 and unknown schemes do not", () => {
    expect(ca.allows([], Perms.ADMIN, [])).toBe(true);
    expect(ca.allows(null, Perms.ADMIN, [])).toBe(true);
    expect(ca.allows([entry(0, "world", "anyone")], Perms.READ, [])).toBe(false);
    expect(ca.allows([entry(31, "x509", "CN=a")], Perms.READ, [{ scheme: "x509", id: "CN=a" }])).toBe(false);
    expect(ca.allows([entry(31, null, null)], Perms.READ, [BOB])).toBe(false);
  });

  it("super users and skipACL pass every check", () => {
    expect(ca.allows([entry(0, "world", "anyone")], Perms.ADMIN, [SUPER])).toBe(true);
    expect(new AccessControl(schemes, true).allows([entry(0, "world", "anyone")], Perms.ADMIN, [])).toBe(
      true,
    );
  });
});

describe("normalization of a client's ACL (client-protocol 6.3)", () => {
  it("drops duplicate entries, and keeps the order and other bits", () => {
    const acl = [entry(33, "digest", "a:b"), entry(1, "world", "anyone"), entry(33, "digest", "a:b")];
    expect(ca.fixUp(acl, [])).toEqual({ acl: [acl[0], acl[1]] });
  });

  it.each([
    ["null", null, -114],
    ["empty", [], -114],
    ["a null scheme", [entry(1, null, "x")], -114],
    ["a null id", [entry(1, "digest", null)], -5],
    ["a null id of a scheme that does not exist", [entry(1, "nope", null)], -114],
    ["auth with a null id and without ids", [entry(1, "auth", null)], -114],
    ["repeated auth with a null id and without ids", [entry(1, "auth", ""), entry(1, "auth", null)], -114],
    ["world with another id", [entry(1, "world", "me")], -114],
    ["an invalid digest id", [entry(1, "digest", "abc")], -114],
    ["a scheme that does not exist", [entry(1, "nope", "x")], -114],
    ["super", [entry(1, "super", "x")], -114],
    ["sasl where it is not configured", [entry(1, "sasl", "bob")], -114],
    ["auth without ids", [entry(1, "auth", "")], -114],
    ["a bad entry after a good one", [entry(1, "world", "anyone"), entry(1, "digest", "abc")], -114],
  ])("%s", (_name, acl, err) => {
    expect(ca.fixUp(acl, [IP])).toEqual({ err });
  });

  it("auth expands to the authenticated ids, except ip and super, which has no provider", () => {
    const al = { scheme: "digest", id: "al:hash" };
    expect(ca.fixUp([entry(7, "auth", "whatever")], [IP, SUPER, BOB, al])).toEqual({
      acl: [
        { perms: 7, id: BOB },
        { perms: 7, id: al },
      ],
    });
    expect(ca.fixUp([entry(7, "auth", null)], [IP, BOB])).toEqual({ acl: [{ perms: 7, id: BOB }] });
    expect(ca.fixUp([entry(7, "auth", "")], [IP, SUPER])).toEqual({ err: -114 });
  });

  it("bounds the expansion of many auth entries with many ids", () => {
    const ids = Array.from({ length: 1000 }, (_, i) => ({ scheme: "digest", id: `u${i}:h` }));
    const acl = Array.from({ length: 1000 }, (_, i) => entry(i, "auth", ""));
    expect(ca.fixUp(acl, ids)).toEqual({ err: -114 });
  });

  it("processes a large list in linear time", () => {
    const acl = Array.from({ length: 80_000 }, (_, i) => entry(i + 1, "world", "anyone"));
    const fixed = ca.fixUp([...acl, ...acl.slice(0, 10)], []);
    expect("acl" in fixed && fixed.acl.length).toBe(80_000);
  });
});

describe("ACL display", () => {
  it("masks the hash of digest ids only", () => {
    const acl = [entry(1, "digest", "bob:hash:more"), entry(2, "ip", "1.2.3.4"), entry(3, "world", "anyone")];
    expect(maskAcl(acl).map(({ id }) => id.id)).toEqual(["bob:x", "1.2.3.4", "anyone"]);
  });

  it("formats an ACL as text for the audit log", () => {
    expect(permsToText(31)).toBe("cdrwa");
    expect(aclToText([entry(31, "world", "anyone"), entry(1, "ip", "::1")])).toBe(
      "world:anyone:cdrwaip:::1:r",
    );
  });

  it("user names", () => {
    expect(ca.userName(BOB)).toBe("bob");
    expect(ca.userName(SUPER)).toBe("");
  });
});

describe("identities", () => {
  it("form a set, and stay the same array when nothing is added", () => {
    const ids = mergeIds([], [IP, BOB, IP]);
    expect(ids).toEqual([IP, BOB]);
    expect(mergeIds(ids, [BOB])).toBe(ids);
  });
});

it("only a list of just world:anyone with all permissions becomes the open ACL", () => {
  const acl = [entry(Perms.ALL, "world", "anyone"), entry(Perms.READ, "digest", "bob:hash")];
  expect(ca.fixUp(acl, [])).toEqual({ acl });
  expect(ca.fixUp([entry(Perms.ALL, "world", "bob")], [])).toEqual({ err: ErrorCode.INVALIDACL });
});

it("a later entry can name a later identity of the same scheme, and grants only its own permissions", () => {
  const ids = [{ scheme: "digest", id: "ann:hash" }, BOB];
  const acl = [
    entry(Perms.ALL, "digest", "eve:hash"),
    entry(Perms.READ, "digest", BOB.id),
    entry(Perms.WRITE, "digest", BOB.id),
  ];
  expect([Perms.READ, Perms.WRITE, Perms.ADMIN].map((perms) => ca.allows(acl, perms, ids))).toEqual([
    true,
    true,
    false,
  ]);
});

it("auth without an identity is invalid behind a valid entry too", () => {
  const acl = [entry(Perms.READ, "world", "anyone"), entry(Perms.ALL, "auth", "")];
  expect(ca.fixUp(acl, [IP])).toEqual({ err: ErrorCode.INVALIDACL });
});
