import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import { describe, expect, test, vi } from "vitest";
import { extension } from "../../../../src/tools/certs/new-certificate.ts";
import { openClientTls } from "../../../../src/transport/dialling/client-tls.ts";
import { RSA_PSS, signatureHashOf } from "../../../../src/transport/tls/certificate-fields.ts";
import { keyWeakness } from "../../../../src/transport/tls/certificate-strength.ts";
import { chainRejection } from "../../../../src/transport/tls/chain-validation.ts";
import { certificateNames } from "../../../../src/transport/tls/client-certificate.ts";
import { listExpiries } from "../../../../src/transport/tls/expiries.ts";
import { keyEntryOf, keyIdOf } from "../../../../src/transport/tls/key-entry.ts";
import { keepsNameConstraints } from "../../../../src/transport/tls/name-constraints.ts";
import { OpenPeers } from "../../../../src/transport/tls/open-peers.ts";
import { type PeerRules, peerVerdict } from "../../../../src/transport/tls/peer-verdict.ts";
import { retiredCas } from "../../../../src/transport/tls/retired-cas.ts";
import { revocationListPem } from "../../../../src/transport/tls/revocation.ts";
import { RevocationList } from "../../../../src/transport/tls/revocation-status.ts";
import { readAsn1 } from "../../../../src/transport/tls/stores/asn1.ts";
import * as der from "../../../../src/transport/tls/stores/asn1-write.ts";
import { materialOf } from "../../../../src/transport/tls/tls-material.ts";
import { override } from "../../../support/override.ts";
import { replace } from "../../../support/replace.ts";
import { type Built, build, buildCa } from "../../../support/security/certificate-builder.ts";
import { EMPTY_STORES, idleTlsSocket } from "../../../support/transport/transport-parts.ts";

const root = buildCa("root");
const middle = buildCa("middle", { issuer: root });
const leaf = build("leaf", { issuer: root });
const below = build("below", { issuer: middle });
const usage = (bits: number) => [extension(15, der.bitString(Buffer.of(bits)))];
const trustOf = (anchors: Built[], ...lists: string[]) => ({
  anchors: anchors.map(({ certificate }) => certificate),
  revocationLists: lists.map((pem) => new RevocationList(pem)),
  allowsWeakCertificates: false,
});

/** A list of version 1 without a next update, unless `more` has one. */
function listOf({ name, key }: Built, serial?: string, ...more: Buffer[]): string {
  const isEc = key.asymmetricKeyType === "ec";
  const algorithm = der.sequence(der.oidValue(isEc ? "1.2.840.10045.4.3.2" : "1.3.101.112"));
  const entries = serial
    ? [der.sequence(der.sequence(der.integer(Buffer.from(serial, "hex")), der.time(0)))]
    : [];
  const signed = der.sequence(algorithm, name, der.time(0), ...entries, ...more);
  return revocationListPem(
    der.sequence(signed, algorithm, der.bitString(sign(isEc ? "sha256" : null, signed, key))),
  );
}

const keyEntry = keyEntryOf(keyIdOf(leaf.certificate));
const noListSigner = buildCa("root", { keyOf: root, extensions: usage(4) });
const DISPUTED = "CERT_HAS_EXPIRED";

test.each<[string, Built | undefined, string, Partial<PeerRules>, string?]>([
  ["a valid certificate", leaf, "", {}],
  ["a certificate of version 1", build("old", { issuer: root, version: 1 }), "", {}],
  ["no certificate", undefined, "", {}, "NO_CERTIFICATE"],
  ["another host", leaf, "", { expected: { host: "other.test" } }, "WRONG_HOST"],
  [
    "another spelling of its address",
    leaf,
    "",
    { expected: { address: "::1" }, resolve: async () => ["0::01"] },
  ],
  ["a revoked key", leaf, "", { trust: trustOf([root], listOf(root, keyEntry)) }, "CERT_REVOKED"],
  [
    "a key on the list of another CA",
    leaf,
    "",
    { ...trustOf([], listOf(middle, keyEntry)), trust: undefined },
  ],
  ["a revocation that only OpenSSL sees", leaf, "CERT_REVOKED", {}, "CERT_REVOKED"],
  ["an unknown root", build("self"), "DEPTH_ZERO_SELF_SIGNED_CERT", {}, "DEPTH_ZERO_SELF_SIGNED_CERT"],
  [
    "a weakness that cannot be allowed",
    build("weak", { issuer: root, curve: "secp256k1" }),
    "",
    { trust: { ...trustOf([root]), allowsWeakCertificates: true } },
    "TOO_WEAK",
  ],
  [
    "a signing key in an RSA exchange",
    build("signer", { issuer: root, extensions: usage(0x80) }),
    DISPUTED,
    {},
  ],
  ["a list that never expires", leaf, DISPUTED, { trust: trustOf([root], listOf(root)) }],
  [
    "a trusted but revoked certificate",
    leaf,
    DISPUTED,
    { trust: trustOf([leaf, root], listOf(root, keyEntry)) },
    "CERT_REVOKED",
  ],
  [
    "a trusted but revoked CA",
    below,
    DISPUTED,
    { trust: trustOf([middle], listOf(middle), listOf(root, middle.certificate.serialNumber)) },
    "CERT_REVOKED",
  ],
  [
    "a CA that may not sign lists",
    leaf,
    DISPUTED,
    { trust: trustOf([noListSigner], listOf(root)) },
    "UNABLE_TO_GET_CRL",
  ],
])("a client with %s", async (_, peer, error, rules, code = undefined) => {
  const socket = idleTlsSocket({
    getProtocol: () => "TLSv1.2",
    getCipher: () => ({ standardName: "TLS_RSA_WITH_AES_128_CBC_SHA" }),
    getPeerCertificate: () => ({ raw: peer?.certificate.raw }),
  });
  replace(Reflect.get(socket, "ssl"), "verifyError", () => error);
  const verified = vi.fn();
  const verdict = await peerVerdict(socket, {
    needsCertificate: true,
    expected: undefined,
    role: "client",
    trust: trustOf([root]),
    nowMs: Date.now(),
    verified,
    ...rules,
  });
  expect(verdict).toMatchObject(code ? { code } : { certificate: { issuer: "CN=root" } });
  expect(verified).toHaveBeenCalledTimes(code ? 0 : 1);
});

test("valid later links do not make up for a broken first link", () => {
  const lower = buildCa("lower", { issuer: middle });
  const chain = [build("forged", { issuer: buildCa("lower") }), lower, middle].map(
    ({ certificate }) => certificate,
  );
  expect(
    chainRejection(chain, trustOf([root]), { role: "client", decrypts: false, nowMs: Date.now() }),
  ).toBeDefined();
});

describe("a revocation list", () => {
  test("may end after 2049, or never", async () => {
    const lists = [listOf(root), listOf(root, undefined, der.time(Date.UTC(2051)))];
    expect(listExpiries("file", lists)).toMatchObject([{ startMs: 0, endMs: Date.UTC(2051) }]);
    expect(
      (await openClientTls({ crl: lists.join(""), minVersion: "TLSv1.3" })).revocationLists,
    ).toHaveLength(2);
  });

  test.each([
    [20, [], true],
    [27, [], false],
    [28, [], false],
    [99, [der.TRUE], false],
  ])("with the extension %i", (number, critical, isComplete) => {
    const list = new RevocationList(
      listOf(root, "8A", der.tagged(0, der.sequence(extension(number, der.NULL, ...critical)))),
    );
    expect([list.isComplete, list.hasSerialNumber("8A")]).toEqual([isComplete, true]);
  });

  test("may be signed with Ed25519, which is a strong key", () => {
    const pair = generateKeyPairSync("ed25519");
    const list = new RevocationList(listOf({ ...root, key: pair.privateKey }));
    const certificate = override(new X509Certificate(root.pem), { publicKey: pair.publicKey });
    expect(list.isSignedBy(certificate)).toBe(true);
    expect(list.isSignedBy(root.certificate)).toBe(false);
    expect(keyWeakness(certificate)).toBeUndefined();
  });

  test("of an intermediate CA closes open connections", () => {
    const [peers, socket] = [new OpenPeers(), idleTlsSocket()];
    peers.add(socket, below.certificate.toLegacyObject(), trustOf([root]));
    peers.closeRevoked(trustOf([root], listOf(middle, below.certificate.serialNumber)));
    expect(socket.destroyed).toBe(true);
  });
});

test.each([
  [true, 1],
  [false, 0],
])("the CA of the own key retires only on a client port (%s)", (isClientPort, count) => {
  const material = { ...materialOf(EMPTY_STORES), trust: trustOf([middle]), chain: [leaf.certificate] };
  for (const own of [root, leaf])
    expect(retiredCas(trustOf([own, middle]), material, isClientPort)).toHaveLength(count);
});

test.each([
  ["sha1", []],
  ["sha384", [der.tagged(0, der.sequence(der.oidValue("2.16.840.1.101.3.4.2.2")))]],
])("RSA-PSS with %s is recognised", (hash, parameters) => {
  expect(signatureHashOf(readAsn1(der.sequence(der.oidValue(RSA_PSS), der.sequence(...parameters))))).toBe(
    hash,
  );
});

test("every special character of a subject is escaped", () => {
  expect(certificateNames(build("  a\0\0,, b  ").certificate).subject).toBe(
    String.raw`CN=\ \ a\00\00\,\, b\ \ `,
  );
});

test.each([
  [2, "", true],
  [2, "good.test", true],
  [2, "other.test", false],
  [7, "\0".repeat(32), false],
])("the constraint %i %j applies to the peer's common name and address", (kind, base, expected) => {
  const ca = buildCa("ca", {
    extensions: [
      extension(30, der.sequence(der.tagged(0, der.sequence(der.taggedBytes(kind, Buffer.from(base)))))),
    ],
  });
  const path = ["a.good.test", "ca.other.test"].map((name) => build(name, { host: Buffer.of(127, 0, 0, 1) }));
  expect(keepsNameConstraints([...path, ca].map(({ certificate }) => certificate))).toBe(expected);
});
