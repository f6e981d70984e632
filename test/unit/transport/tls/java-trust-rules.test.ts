import { once } from "node:events";
import { connect as connectTls } from "node:tls";
import { describe, expect, it } from "vitest";
import { newRevocationList } from "../../../../src/tools/certs/revocation-list.ts";
import { clientTlsOf } from "../../../../src/transport/dialling/dialer-tls.ts";
import { peerVerdict } from "../../../../src/transport/tls/peer-verdict.ts";
import type { TlsSettings } from "../../../../src/transport/tls/tls-settings.ts";
import {
  type Built,
  build,
  buildCa,
  EXPIRED,
  EXTENSIONS,
} from "../../../support/security/certificate-builder.ts";
import { validDays } from "../../../support/security/test-ca.ts";
import { handshake, outcome, side, socketPair, testCa } from "../../../support/security/tls-sides.ts";

describe("Java's trust rules", () => {
  const { anyUsage, codeSigning, lastCa, onlyCrlSign, onlyExampleNames, serverAuth, unknownCritical } =
    EXTENSIONS;
  const root = buildCa("Root");
  const old = buildCa("Old", { days: EXPIRED });
  const twins = [1, 2].map(() => buildCa("Twin"));
  const rsaTwins = [1, 2].map(() => buildCa("RSA Twin", { rsaBits: 2048 }));
  const short = build("Short", { days: EXPIRED, extensions: [lastCa] });
  const constrained = buildCa("Constrained", { days: EXPIRED, extensions: [onlyExampleNames] });
  const trusted = {
    expired: build("pinned", { days: EXPIRED }),
    "same subject": build("pinned"),
    "only serverAuth": build("pinned", { extensions: [serverAuth] }),
  };
  const anchors = [root, old, ...twins, ...rsaTwins, short, constrained, ...Object.values(trusted)];
  const trust = anchors.map(({ pem }) => pem).join("");
  const under = (issuer: Built, spec: Parameters<typeof build>[1] = {}) => build("peer", { issuer, ...spec });
  const weak = { allowsWeakCertificates: true };

  /** The verdicts on `peer` as a client and as a server. */
  async function verdicts(peer: Built, settings: Partial<TlsSettings> = {}, files = {}) {
    const verifier = await side(settings, { trust, ...files });
    const other = await side(weak, { key: peer.store });
    return [(await handshake(verifier, other)).atServer, (await handshake(other, verifier)).atClient];
  }
  const twice = (message: RegExp) => [expect.stringMatching(message), expect.stringMatching(message)];

  describe.each(["TLSv1.2", "TLSv1.3"])("%s", (protocol) => {
    it.each(
      Object.entries({
        ...trusted,
        "an expired root": under(old),
        "an intermediate of an expired root": under(buildCa("Middle", { issuer: old })),
        "the first authority of a name": under(twins[0]!),
        "the second authority of a name": under(twins[1]!),
        "the first RSA authority of a name": under(rsaTwins[0]!),
        "the second RSA authority of a name": under(rsaTwins[1]!),
        anyExtendedKeyUsage: under(root, { extensions: [anyUsage] }),
      }),
    )("accepts: %s", async (_, peer) => {
      expect(await verdicts(peer, { protocol })).toEqual(twice(/^ok CN=p/));
    });
  });

  it.each<[string, Built, RegExp]>([
    ["an expired leaf", under(old, { days: EXPIRED }), /\(CN=peer\) has expired/],
    ["a future leaf", under(twins[1]!, { days: [1, 2] }), /is not valid yet/],
    [
      "an expired intermediate",
      under(buildCa("Middle", { issuer: old, days: EXPIRED })),
      /\(CN=Middle\) has expired/,
    ],
    ["a third authority of the name", under(buildCa("Twin")), /unknown CA.*another key/],
    ["a copy of a trusted name", build("pinned", { days: EXPIRED }), /unknown CA/],
    ["an issuer that is a leaf", under(build("Leaf", { issuer: old })), /is not a CA/],
    ["an issuer that is a trusted leaf", under(trusted.expired), /is not a CA/],
    [
      "an issuer that may not sign",
      under(buildCa("Middle", { issuer: old, extensions: [onlyCrlSign] })),
      /\bCA\b/,
    ],
    ["a path that is too long", under(buildCa("Middle", { issuer: short })), /path length/],
    ["another usage", under(old, { extensions: [codeSigning] }), /not issued for this use/],
    ["an unknown critical extension", under(old, { extensions: [unknownCritical] }), /critical extension/],
    ["a name outside the root's constraints", under(constrained), /name constraints|subtree/],
    [
      "a name outside an intermediate's constraints",
      under(buildCa("Middle", { issuer: old, extensions: [onlyExampleNames] })),
      /name constraints|subtree/,
    ],
    ["MD5", under(rsaTwins[0]!, { hash: "md5" }), /signed with MD5/],
    ["a tiny key of an issuer", under(buildCa("Tiny", { issuer: root, rsaBits: 768 })), /only 768 bits/],
  ])("rejects %s, also with allowWeakCertificates", async (_, peer, message) => {
    expect(await verdicts(peer)).toEqual(twice(message));
    expect(await verdicts(peer, weak)).toEqual(twice(message));
  });

  it("rejects an expired client when trusted CAs have signed each other", async () => {
    const a = buildCa("A");
    const b = buildCa("B");
    const crossed = [buildCa("A", { issuer: b, keyOf: a }), buildCa("B", { issuer: a, keyOf: b })];
    const server = await side({}, { trust: [...crossed, a, b].map(({ pem }) => pem).join("") });
    const verdict = async (peer: Built) =>
      (await handshake(server, await side({}, { key: peer.store }))).atServer;
    expect(await verdict(under(a))).toMatch(/^ok/);
    expect(await verdict(under(a, { days: EXPIRED }))).toMatch(/has expired/);
  });

  it("still checks the host name", async () => {
    expect(await verdicts(under(old, { host: "there.test" }), { verifiesClientName: true })).toEqual(
      twice(/another host/),
    );
  });

  it.each([old, twins[1]!])("still checks revocation (%#)", async (issuer) => {
    const kept = under(issuer);
    const stolen = under(issuer);
    const listOf = (signer: Built, validity = validDays(-1, 1)) =>
      newRevocationList({ serialNumbers: [stolen.certificate.serialNumber], ...validity }, signer);
    const check = (peer: Built, crl: string) => verdicts(peer, { crlLocation: "crl" }, { crl });
    expect(await check(kept, listOf(twins[0]!) + listOf(issuer))).toEqual(twice(/^ok/));
    expect(await check(stolen, listOf(issuer))).toEqual(twice(/revoked/));
    expect(await check(kept, listOf(issuer, validDays(-2, -1)))).toEqual(twice(/list has expired/));
    expect(await check(kept, listOf({ ...issuer, key: root.key }))).toEqual(twice(/list is missing/));
  });

  it("accepts SHA-1 and RSA keys of 1024 bits only with allowWeakCertificates", async () => {
    for (const peer of [under(root, { hash: "sha1" }), under(old, { rsaBits: 1024 })]) {
      expect((await verdicts(peer))[0]).toMatch(/(SHA-1|1024 bits).*allowWeakCertificates=true/);
      expect(await verdicts(peer, weak)).toEqual(twice(/^ok/));
      expect(await verdicts(peer, { ...weak, cipherSuites: ["TLS_AES_128_GCM_SHA256"] })).toEqual(
        twice(/^ok/),
      );
    }
  });

  it("warns of an expired anchor", async () => {
    expect((await side({}, { trust: root.pem + old.pem })).lines).toEqual([
      expect.stringMatching(/CN=Old expired on.*stays trusted/),
    ]);
  });

  it.each(rsaTwins)(
    "accepts either CA of a name when the handshake arrives in pieces (%#)",
    async (issuer) => {
      const server = await side({}, { trust });
      const outer = await socketPair();
      const inner = await socketPair();
      inner.dialed.pipe(outer.accepted);
      const forward = async () => {
        for await (const bytes of outer.accepted)
          for (let at = 0; at < bytes.length; at += 64) {
            inner.dialed.write(bytes.subarray(at, at + 64));
            await new Promise(setImmediate);
          }
      };
      forward().catch(() => {});
      const { store } = under(issuer);
      connectTls({
        socket: outer.dialed,
        key: store,
        cert: store,
        ca: testCa.pem,
        servername: "localhost",
      }).on("error", () => {});
      expect(await outcome((observer) => server.endpoint.accept(inner.accepted, observer))).toMatch(
        /^ok CN=peer/,
      );
    },
  );

  it.each<[Built, RegExp]>([
    [under(root, { rsaBits: 2048 }), /did not prove that it has the private key/],
    [under(rsaTwins[1]!, { rsaBits: 2048 }), /^(?!ok)/],
    [trusted.expired, /did not prove that it has the private key/],
  ])("rejects a client whose proof of its key is damaged (%#)", async ({ store }, expected) => {
    const server = await side({ protocol: "TLSv1.2" }, { trust });
    const outer = await socketPair();
    const inner = await socketPair();
    inner.dialed.pipe(outer.accepted);
    outer.accepted
      .resume()
      .on("end", () => inner.dialed.end())
      .on("error", () => inner.dialed.end());
    outer.accepted.on("data", (bytes: Buffer) => {
      // In TLS 1.2, CertificateVerify (15) is an unencrypted handshake record (22) that ends with the signature.
      for (let at = 0, end = 0; at + 5 < bytes.length; at = end) {
        end = at + 5 + bytes.readUInt16BE(at + 3);
        if (bytes[at] === 22 && bytes[at + 5] === 15) bytes[end - 1]! ^= 1;
      }
      inner.dialed.write(bytes);
    });
    connectTls({
      socket: outer.dialed,
      key: store,
      cert: store,
      ca: testCa.pem,
      servername: "localhost",
    }).on("error", () => outer.dialed.destroy());
    expect(await outcome((observer) => server.endpoint.accept(inner.accepted, observer))).toMatch(expected);
  });

  it.each<[Built, RegExp]>([
    [under(old), /"subject":"CN=peer"/],
    [under(twins[1]!), /"subject":"CN=peer"/],
    [under(old, { days: EXPIRED }), /has expired/],
  ])("apply to a client's trustStore (%#)", async (peer, expected) => {
    const server = await side({ clientAuth: "none" }, { key: peer.store });
    const { dialed, accepted } = await socketPair();
    const tls = await clientTlsOf({ trustStore: Buffer.from(trust) });
    server.endpoint.accept(accepted, { succeeded() {}, failed() {} });
    const socket = connectTls({ socket: dialed, secureContext: tls.context, rejectUnauthorized: false });
    await once(socket, "secureConnect");
    const rules = {
      needsCertificate: true,
      expected: undefined,
      role: "server",
      trust: tls.trust,
      nowMs: Date.now(),
    } as const;
    expect(JSON.stringify(await peerVerdict(socket, rules))).toMatch(expected);
  });
});
