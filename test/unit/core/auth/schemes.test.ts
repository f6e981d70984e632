import { describe, expect, it } from "vitest";
import type { AuthPeer } from "../../../../src/core/auth/auth-scheme.ts";
import { DIGEST_ALGORITHMS, nodeDigestName } from "../../../../src/core/auth/digest-algorithm.ts";
import { DigestScheme, digestId } from "../../../../src/core/auth/digest-scheme.ts";
import { isDistinguishedName } from "../../../../src/core/auth/distinguished-name.ts";
import { EnsembleScheme } from "../../../../src/core/auth/ensemble-scheme.ts";
import { isInPrefix, parseIpAddress, parseIpPrefix } from "../../../../src/core/auth/ip-address.ts";
import { IpScheme } from "../../../../src/core/auth/ip-scheme.ts";
import { KeyScheme } from "../../../../src/core/auth/key-scheme.ts";
import { SaslScheme, saslIds } from "../../../../src/core/auth/sasl-scheme.ts";
import { X509Scheme } from "../../../../src/core/auth/x509-scheme.ts";

const PEER: AuthPeer = { peerAddress: "10.1.2.3", certificate: undefined };
const utf8 = (text: string) => new TextEncoder().encode(text);

describe("digest", () => {
  const scheme = new DigestScheme({
    algorithm: "SHA1",
    superDigest: "super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=",
  });

  it("matches the example of client-protocol 6.4", () => {
    expect(digestId("super:super", "sha1")).toBe("super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=");
  });

  it("hashes the whole text, and takes the user from before the first colon", () => {
    expect(digestId("x", "sha1")).toMatch(/^x:/);
    expect(digestId("a:b:c", "sha1")).toMatch(/^a:[^:]+$/);
    expect(digestId("a:b", "sha256")).toHaveLength(2 + 44);
    expect(digestId("bob:sécret", "sha1")).not.toBe(digestId("bob:secret", "sha1"));
  });

  it("authenticates the super user, who also keeps the digest id", () => {
    expect(scheme.authenticate(utf8("super:super"))).toEqual({
      outcome: "accepted",
      ids: [
        { scheme: "super", id: "" },
        { scheme: "digest", id: "super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=" },
      ],
    });
    expect(scheme.authenticate(utf8("super:wrong"))).toMatchObject({ ids: [{ scheme: "digest" }] });
    expect(scheme.authenticate(null).outcome).toBe("failed");
  });

  it("valid ids have two parts once trailing empty ones are dropped", () => {
    for (const id of ["a:b", ":b", "a:b:", "a:b::"]) expect(scheme.isValid(id), id).toBe(true);
    for (const id of ["abc", "a:", "a:b:c", "", ":", "::b", "a::b"])
      expect(scheme.isValid(id), id).toBe(false);
  });
});

describe("the hash algorithm of the digest scheme", () => {
  // Generated with Java 17: MessageDigest.getInstance(name) over "ann:pw".
  it.each([
    ["MD5", "QqoriKTAQDI0kAbkL102vg=="],
    ["md5", "QqoriKTAQDI0kAbkL102vg=="],
    ["SHA", "RYbu6l5aZwqon8VWmkcGvezdzfc="],
    ["SHA1", "RYbu6l5aZwqon8VWmkcGvezdzfc="],
    ["sha-1", "RYbu6l5aZwqon8VWmkcGvezdzfc="],
    ["1.3.14.3.2.26", "RYbu6l5aZwqon8VWmkcGvezdzfc="],
    ["SHA-224", "P63JHJNib1M2WwZh2zcEEPECGJxFbUcy6HBU5g=="],
    ["SHA256", "lh/UWcNZdWum7ZlLKb8d+B5iAz+4cYtt89t5HkHobpM="],
    ["Sha-256", "lh/UWcNZdWum7ZlLKb8d+B5iAz+4cYtt89t5HkHobpM="],
    ["OID.2.16.840.1.101.3.4.2.1", "lh/UWcNZdWum7ZlLKb8d+B5iAz+4cYtt89t5HkHobpM="],
    ["SHA384", "+/qQyXp4pbjn33DhJPIzlo+Ap0Vnu1IDvDGJKlApS8L20bqgP7f7uovOPmmqybPQ"],
    ["SHA-512", "d5rdSdK9gH0HIvm54r9w2iMNYvor0k9H9eeA+vEVuNKqEseWMajVrBP7RiYZQZ4aKZ5rP9Er4dYWeiEJ5b1XUQ=="],
    ["SHA-512/256", "w9/D1utDAn8dXC/09Eojg0F41GMeqAusi1zd/MO0mLw="],
    ["SHA512/256", "w9/D1utDAn8dXC/09Eojg0F41GMeqAusi1zd/MO0mLw="],
    ["SHA3-256", "VgGOM0YBVfGzpAPl0eN3BIoS1Bf5JNzGPPw+WQBdOtk="],
  ])("%s matches Java's result", (algorithm, hash) => {
    const scheme = new DigestScheme({ algorithm, superDigest: undefined });
    expect(scheme.authenticate(utf8("ann:pw"))).toMatchObject({
      ids: [{ scheme: "digest", id: `ann:${hash}` }],
    });
  });

  it("every listed algorithm is available in this Node", () => {
    expect(DIGEST_ALGORITHMS).toHaveLength(12);
    for (const name of DIGEST_ALGORITHMS) expect(nodeDigestName(name), name).toBeDefined();
  });

  it("algorithms of additional Java providers map to Node's names, and unknown ones to undefined", () => {
    expect(nodeDigestName("RIPEMD160")).toBe("ripemd160");
    for (const name of ["", "FOO", "MD2", "SHA_256", "SHA1 "])
      expect(nodeDigestName(name), name).toBeUndefined();
  });
});

describe("ip", () => {
  const scheme = new IpScheme();

  it("parses IPv4 and IPv6", () => {
    expect(parseIpAddress("1.2.3.255")).toEqual(Uint8Array.of(1, 2, 3, 255));
    expect(parseIpAddress("::")).toEqual(new Uint8Array(16));
    expect(parseIpAddress("2001:db8:0:0:0:0:0:1")).toEqual(parseIpAddress("2001:db8::1"));
    expect(parseIpAddress("::ffff:1.2.3.4")).toEqual(
      Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 1, 2, 3, 4),
    );
    expect(parseIpAddress("fe80::1%eth0")).toEqual(parseIpAddress("fe80:0:0:0:0:0:0:1"));
    expect(parseIpAddress("1::")).toEqual(parseIpAddress("1:0:0:0:0:0:0:0"));
  });

  it.each([
    "",
    "1.2.3",
    "1.2.3.4.5",
    "1.2.3.256",
    "1.2.3.-1",
    "1.2.3.x",
    "1.2.3.",
    " 1.2.3.4",
    ":",
    ":::",
    "1:2:3:4:5:6:7",
    "1:2:3:4:5:6:7:8:9",
    "1::2::3",
    "12345::",
    "g::",
    "1:2:3:4:5:6:7::8",
    "::1.2.3",
    "1.2.3.4::",
    "localhost",
  ])("%j is not an address", (text) => {
    expect(parseIpAddress(text)).toBeUndefined();
  });

  it("validates the prefix length", () => {
    for (const good of ["1.2.3.4/0", "1.2.3.4/32", "::1/128", "::/0", "10.0.0.0/8"]) {
      expect(scheme.isValid(good), good).toBe(true);
    }
    for (const bad of ["1.2.3.4/33", "::1/129", "1.2.3.4/", "1.2.3.4/-1", "1.2.3.4/a", "1.2.3.4/8/8", "/8"]) {
      expect(scheme.isValid(bad), bad).toBe(false);
    }
  });

  it("compares as many bits as the prefix has, within one family", () => {
    expect(scheme.matches("10.1.2.3", "10.1.2.3")).toBe(true);
    expect(scheme.matches("10.1.2.4", "10.1.2.3")).toBe(false);
    expect(scheme.matches("10.1.2.3", "10.0.0.0/8")).toBe(true);
    expect(scheme.matches("11.1.2.3", "10.0.0.0/8")).toBe(false);
    expect(scheme.matches("10.1.2.3", "10.1.2.0/30")).toBe(true);
    expect(scheme.matches("10.1.2.4", "10.1.2.0/30")).toBe(false);
    expect(scheme.matches("2001:db8:0:0:0:0:0:1", "2001:db8::/32")).toBe(true);
    expect(scheme.matches("2001:db9:0:0:0:0:0:1", "2001:db8::/32")).toBe(false);
    expect(scheme.matches("10.1.2.3", "::/0")).toBe(false);
    expect(scheme.matches("anything", "0.0.0.0/0")).toBe(false);
  });

  it("agrees with 32-bit arithmetic for every prefix length", () => {
    const address = 0xdeadbeef;
    const toBytes = (value: number) => Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);
    for (let bits = 0; bits <= 32; bits++) {
      for (let flip = 0; flip < 32; flip++) {
        const other = (address ^ (1 << (31 - flip))) >>> 0;
        expect(isInPrefix(toBytes(other), { bytes: toBytes(address), bits })).toBe(flip >= bits);
      }
    }
    expect(parseIpPrefix("1.2.3.4")!.bits).toBe(32);
  });

  it("gives every connection its address as an id, on connect and on request", () => {
    const ids = [{ scheme: "ip", id: "10.1.2.3" }];
    expect(scheme.idsAtAccept(PEER)).toEqual(ids);
    expect(scheme.authenticate(utf8("x"), PEER)).toEqual({ outcome: "accepted", ids });
  });
});

describe("x509", () => {
  const subject = "CN=bob,OU=x\\,y,O=Example";
  const peer: AuthPeer = { peerAddress: "::1", certificate: { subject, alternativeNames: [] } };

  it("uses the subject of the certificate", () => {
    const scheme = new X509Scheme(undefined);
    expect(scheme.idsAtAccept(peer)).toEqual([{ scheme: "x509", id: subject }]);
    expect(scheme.idsAtAccept(PEER)).toEqual([]);
    expect(scheme.authenticate(null, PEER).outcome).toBe("failed");
    expect(scheme.authenticate(null, peer).outcome).toBe("accepted");
  });

  it("recognises its super user", () => {
    const scheme = new X509Scheme(subject);
    expect(scheme.idsAtAccept(peer)).toEqual([
      { scheme: "super", id: subject },
      { scheme: "x509", id: subject },
    ]);
    expect(scheme.matches(subject, "CN=other")).toBe(true);
    expect(scheme.matches("CN=other", subject)).toBe(false);
  });

  it("uses an alternative name if one is configured", () => {
    const alternativeNames = [
      { kind: 2, text: "alice.zoo.test" },
      { kind: 6, text: "spiffe://zoo/user/alice" },
      { kind: 6, text: "https://zoo.test" },
    ];
    const owner: AuthPeer = { peerAddress: "::1", certificate: { subject, alternativeNames } };
    const idBy = (pick: RegExp, extract: RegExp, group: number, kind = 6) =>
      new X509Scheme(undefined, { kind, pick, extract, group }).idsAtAccept(owner)[0]?.id;
    expect(idBy(/^spiffe:/, /user\/(.+)/, 1)).toBe("alice");
    expect(idBy(/^spiffe:/, /.*/, 0)).toBe("spiffe://zoo/user/alice");
    expect(idBy(/.*/, /.*/, 0, 2)).toBe("alice.zoo.test");
    // With no match, several matches, or nothing to extract, it falls back to the subject.
    for (const [pick, extract] of [
      [/nobody/, /.*/],
      [/.*/, /.*/],
      [/^spiffe:/, /bob/],
    ] as const)
      expect(idBy(pick, extract, 0)).toBe(subject);
    const scheme = new X509Scheme("alice", { kind: 6, pick: /^spiffe:/, extract: /user\/(.+)/, group: 1 });
    expect(scheme.idsAtAccept(owner)[0]).toEqual({ scheme: "super", id: "alice" });
    expect([scheme.isValid("alice"), scheme.isValid("")]).toEqual([true, false]);
  });

  it("checks that an ACL id is a distinguished name", () => {
    for (const good of [
      "CN=a",
      "CN=a,O=b",
      "cn = a + ou = b; c = d",
      'CN="a, b"',
      "2.5.4.3=x",
      "CN=#04024869",
      "",
      "CN=",
    ]) {
      expect(isDistinguishedName(good), good).toBe(true);
    }
    for (const bad of ["bob", "=x", "CN=a,", "CN=a,b", "CN=<x>", "1.=x", 'CN="a']) {
      expect(isDistinguishedName(bad), bad).toBe(false);
    }
  });
});

describe("sasl", () => {
  const scheme = new SaslScheme("everybody");

  it("valid ids", () => {
    for (const good of ["bob", "bob/host", "bob@REALM", "bob/host@REALM"])
      expect(scheme.isValid(good)).toBe(true);
    for (const bad of ["a@b@c", "a/b/c@d"]) expect(scheme.isValid(bad)).toBe(false);
  });

  it("matches", () => {
    expect(scheme.matches("bob", "bob")).toBe(true);
    expect(scheme.matches("bob", "al")).toBe(false);
    expect(scheme.matches("super", "al")).toBe(true);
    expect(scheme.matches("bob", "everybody")).toBe(true);
    expect(new SaslScheme(undefined).matches("a", "b")).toBe(false);
  });

  it("does not accept auth packets, and creates ids from authenticated names", () => {
    expect(scheme.authenticate().outcome).toBe("failed");
    expect(saslIds("bob", ["admin"])).toEqual([{ scheme: "sasl", id: "bob" }]);
    expect(saslIds("admin", ["admin"]).map((id) => id.scheme)).toEqual(["super", "sasl"]);
  });
});

describe("ensemble", () => {
  const counters = () => ({ ensemble_auth_success: 0, ensemble_auth_fail: 0, ensemble_auth_skip: 0 });

  it("closes the connection of a client that names another ensemble", () => {
    const counts = counters();
    const scheme = new EnsembleScheme(["blue", "green"], counts);
    expect(scheme.authenticate(utf8("green")).outcome).toBe("accepted");
    expect(scheme.authenticate(utf8("red")).outcome).toBe("closed");
    expect(scheme.authenticate(utf8("")).outcome).toBe("accepted");
    expect(scheme.authenticate(null).outcome).toBe("accepted");
    expect(counts).toEqual({ ensemble_auth_success: 1, ensemble_auth_fail: 1, ensemble_auth_skip: 2 });
    expect(scheme.isValid()).toBe(false);
    expect(scheme.matches()).toBe(false);
  });

  it("accepts every name when none is configured", () => {
    expect(new EnsembleScheme([], counters()).authenticate(utf8("red")).outcome).toBe("accepted");
  });
});

describe("key", () => {
  const outcome = (key: string | null, sent: string | null) =>
    new KeyScheme(() => (key === null ? null : utf8(key))).authenticate(sent === null ? null : utf8(sent))
      .outcome;

  it("accepts the multiples of the number in the tree, and maps them to one identity", () => {
    const scheme = new KeyScheme(() => utf8("3"));
    expect(scheme.authenticate(utf8("6"))).toEqual({ outcome: "accepted", ids: [{ scheme: "key", id: "" }] });
    for (const sent of ["0", "-6", "+6", "2147483646"]) expect(outcome("3", sent), sent).toBe("accepted");
    for (const sent of ["7", "6.0", " 6", "", "2147483649"]) expect(outcome("3", sent), sent).toBe("failed");
    expect([outcome("0", "7"), outcome("0", "x"), outcome("x", "7"), outcome("", "7")]).toEqual([
      "accepted",
      "failed",
      "failed",
      "failed",
    ]);
  });

  it("accepts any key while there is no number", () => {
    expect([outcome(null, "x"), outcome(null, ""), outcome(null, null)]).toEqual([
      "accepted",
      "accepted",
      "failed",
    ]);
  });
});
