import { describe, expect, test } from "vitest";
import { extension } from "../../../../src/tools/certs/new-certificate.ts";
import { runtimeAnchors } from "../../../../src/transport/dialling/runtime-anchors.ts";
import { chainRejection } from "../../../../src/transport/tls/chain-validation.ts";
import * as onNode from "../../../../src/transport/tls/runtime-checks.ts";
import * as der from "../../../../src/transport/tls/stores/asn1-write.ts";
import { hasStrictFields, hasStrictStructure } from "../../../../src/transport/tls/strict-encoding.ts";
import {
  type Built,
  build,
  buildCa,
  type CertificateSpec,
  EXPIRED,
  EXTENSIONS,
} from "../../../support/security/certificate-builder.ts";
import { idleTlsSocket } from "../../../support/transport/transport-parts.ts";

/** The module detects its runtime when it is loaded. The query yields a second instance. */
async function loadAsOnDeno(): Promise<typeof onNode> {
  const path = "../../../../src/transport/tls/runtime-checks.ts?deno";
  process.versions.deno = "2.9.5";
  try {
    return await import(path);
  } finally {
    delete process.versions.deno;
  }
}

const onDeno = await loadAsOnDeno();
const root = buildCa("root");
const having = (...extensions: Buffer[]) => ({ extensions });
const usage = (bits: number) => having(extension(15, der.bitString(Buffer.of(bits))));
const certificates = (all: Built[]) => all.map(({ certificate }) => certificate);
const use = () => ({ role: "server", decrypts: false, nowMs: Date.now() }) as const;
const codeOn = async (runtime: typeof onNode, chain: Built[], anchors: Built[], followsJava = false) =>
  (
    await runtime.acceptedChainRejection(certificates(chain), {
      ...use(),
      anchors: certificates(anchors),
      followsJava,
    })
  )?.code ?? "ok";
const codeInJava = (chain: Built[], anchors: Built[], decrypts = false) =>
  chainRejection(
    certificates(chain),
    { anchors: certificates(anchors), revocationLists: [], allowsWeakCertificates: false },
    { ...use(), decrypts },
  )?.code ?? "ok";

test.each<["leaf" | "middle" | "root", string, CertificateSpec, string, string?]>([
  ["leaf", "any usage", having(EXTENSIONS.anyUsage), "ok"],
  ["leaf", "code signing", having(EXTENSIONS.codeSigning), "INVALID_PURPOSE"],
  ["leaf", "a signing key", usage(0x80), "ok"],
  ["leaf", "key agreement", usage(0x08), "ok", "INVALID_PURPOSE"],
  ["leaf", "key encipherment", usage(0x20), "ok", "INVALID_PURPOSE"],
  ["leaf", "list signing", usage(0x02), "INVALID_PURPOSE"],
  [
    "leaf",
    "a client's Netscape type",
    having(
      der.sequence(der.oidValue("2.16.840.1.113730.1.1"), der.octetString(der.bitString(Buffer.of(0x80)))),
    ),
    "ok",
    "INVALID_PURPOSE",
  ],
  ["leaf", "an explicitly uncritical extension", having(extension(99, der.NULL, Buffer.of(1, 1, 0))), "ok"],
  [
    "leaf",
    "a critical extension",
    having(EXTENSIONS.unknownCritical),
    "UNHANDLED_CRITICAL_EXTENSION",
    "UNSUPPORTED_EXTENSION",
  ],
  ["leaf", "SHA-1", { hash: "sha1" }, "TOO_WEAK"],
  ["leaf", "P-224", { curve: "P-224" }, "ok", "TOO_WEAK"],
  ["leaf", "secp256k1", { curve: "secp256k1" }, "TOO_WEAK"],
  ["leaf", "1024 bits", { rsaBits: 1024 }, "ok", "TOO_WEAK"],
  ["leaf", "a future date", { days: [2, 9] }, "CERT_NOT_YET_VALID"],
  ["middle", "a past date", { days: EXPIRED }, "CERT_HAS_EXPIRED"],
  ["middle", "SHA-1", { hash: "sha1" }, "TOO_WEAK"],
  ["middle", "P-521", { curve: "P-521" }, "ok"],
  ["middle", "version 1", { version: 1 }, "INVALID_CA"],
  ["middle", "list signing", usage(0x02), "INVALID_CA"],
  ["middle", "code signing", having(EXTENSIONS.codeSigning), "INVALID_PURPOSE"],
  ["root", "SHA-1", { hash: "sha1" }, "ok"],
  ["root", "version 1", { version: 1 }, "ok"],
  ["root", "a past date", { days: EXPIRED }, "CERT_HAS_EXPIRED", "ok"],
  [
    "root",
    "name constraints",
    having(EXTENSIONS.onlyExampleNames),
    "NAME_CONSTRAINT_VIOLATION",
    "UNSUPPORTED_EXTENSION",
  ],
])("a chain whose %s has %s", async (place, _, spec, deno, java = deno) => {
  const anchor = buildCa("root", place === "root" ? spec : {});
  const middle = buildCa("middle", { issuer: anchor, ...(place === "middle" && spec) });
  const leaf = build("leaf", { issuer: middle, ...(place === "leaf" && spec) });
  const unordered = [leaf, root, anchor, middle];
  expect(await codeOn(onDeno, unordered, [anchor])).toBe(deno);
  expect(await codeOn(onDeno, unordered, [anchor], true)).toBe(java === "ok" ? java : deno);
  expect(await codeOn(onNode, unordered, [anchor])).toBe(deno === "TOO_WEAK" ? deno : "ok");
  expect(codeInJava([leaf, middle], [anchor])).toBe(java);
});

test("a key that decrypts needs key encipherment", () => {
  expect(
    [0x20, 0x80].map((bits) => codeInJava([build("leaf", { issuer: root, ...usage(bits) })], [root], true)),
  ).toEqual(["ok", "INVALID_PURPOSE"]);
});

test.each([
  ["last", "ok"],
  ["other", "PATH_LENGTH_EXCEEDED"],
])("a path length exempts only a self-issued CA: %s", (name, code) => {
  const last = build("last", having(EXTENSIONS.lastCa));
  const middle = buildCa(name, { issuer: last });
  expect(codeInJava([build("leaf", { issuer: middle }), middle], [last])).toBe(code);
});

test("a faulty path does not hide a good one", async () => {
  const good = buildCa("middle", { issuer: root });
  const bad = buildCa("middle", { issuer: root, keyOf: good, hash: "sha1", ...usage(2) });
  const leaf = build("leaf", { issuer: good });
  expect(await codeOn(onNode, [leaf, bad, good], [root])).toBe("ok");
  expect(codeInJava([leaf], [bad, good])).toBe("ok");
});

test("only a trusted self-signed peer is exempt from the check of its signature", async () => {
  const leaf = build("leaf", { hash: "sha1" });
  expect([await codeOn(onNode, [leaf], []), await codeOn(onNode, [leaf], [leaf])]).toEqual([
    "TOO_WEAK",
    "ok",
  ]);
});

test("Deno's default CAs count only for a chain that it has verified", async () => {
  const leaf = build("leaf", { issuer: root });
  expect(await codeOn(onDeno, [leaf], [])).toBe("ok");
  for (const code of [
    codeOn(onDeno, [leaf], [], true),
    codeOn(onDeno, [leaf], [buildCa("root")]),
    codeOn(onDeno, [leaf, build("old", { version: 1 })], []),
    codeOn(onDeno, Array(10).fill(leaf), []),
  ])
    expect(await code).toBe("UNABLE_TO_VERIFY_LEAF_SIGNATURE");
});

test.each([
  [undefined, true],
  ["a:own", true],
  ["ECDHE-RSA-AES128-SHA:b", true],
  ["ECDHE-RSA-AES128-SHA256", false],
])("the suites %s include the agreed one: %s", (ciphers, expected) => {
  const socket = idleTlsSocket({
    getCipher: () => ({ name: "own", standardName: "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA" }),
  });
  expect(onDeno.cipherRejection(socket, ciphers) === undefined).toBe(expected);
});

test("the anchors are the intact CAs", () => {
  const ca = [root.pem.replace("MII", "AAA") + buildCa("a").pem, Buffer.from(buildCa("b").pem)];
  expect(runtimeAnchors({ ca }).map(({ subject }) => subject)).toEqual(["CN=a", "CN=b"]);
});

describe("strict encoding", () => {
  const field = (at: number, value: Buffer): CertificateSpec => ({
    edit: (fields) => fields.with(at, value),
  });
  const until = (tag: number, text: string) =>
    field(4, der.sequence(der.time(0), der.encoded(tag, Buffer.from(text))));
  const pathLength = (limit: number) => having(extension(19, der.sequence(der.TRUE, der.integer(limit))));

  test.each<[string, CertificateSpec, boolean, boolean]>([
    ["no extensions", { edit: (fields) => fields.slice(0, -1) }, true, true],
    ["the year 2049", until(0x17, "491231235959Z"), true, true],
    ["the year 2050", until(0x18, "20500101000000Z"), true, true],
    ["the year 1950", until(0x17, "500101000000Z"), true, false],
    ["February 30", until(0x17, "300230000000Z"), true, false],
    ["a path length of 255", pathLength(255), true, true],
    ["a path length of 256", pathLength(256), true, false],
    ["an empty list of usages", having(extension(37, der.sequence())), true, false],
    ["version 1", { version: 1 }, false, false],
    ["version 2", { version: 2 }, false, false],
    ["a padded length", field(1, Buffer.of(2, 0x81, 1, 5)), false, false],
    ["1 for true", having(extension(99, der.NULL, Buffer.of(1, 1, 1))), false, false],
    ["a key usage of another type", having(extension(15, der.NULL)), false, false],
    ["64 KiB", having(extension(99, der.octetString(Buffer.alloc(0xffff)))), false, false],
  ])("a certificate with %s", (_, spec, structure, fields) => {
    const { certificate } = build("leaf", spec);
    expect([hasStrictStructure(certificate.raw), hasStrictFields(certificate)]).toEqual([structure, fields]);
    expect(onDeno.encodingRejection(certificate.raw, 0) === undefined).toBe(structure);
  });

  test("a signature has no unused bits", () => {
    const raw = Buffer.from(build("leaf", { rsaBits: 1024 }).certificate.raw);
    raw[raw.length - 129] = 1;
    expect(hasStrictStructure(raw)).toBe(false);
  });
});
