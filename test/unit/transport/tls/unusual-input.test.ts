import { X509Certificate } from "node:crypto";
import { TLSSocket } from "node:tls";
import { expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../../../src/client/index.ts";
import { partsOf, readAsn1 } from "../../../../src/transport/tls/stores/asn1.ts";
import { sequence } from "../../../../src/transport/tls/stores/asn1-write.ts";
import { expiryWarnings, readStores } from "../../../../src/transport/tls/stores/read-store.ts";
import { readTlsFiles } from "../../../../src/transport/tls/tls-material.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { firstFailure, secureServer, testCa, tlsAs } from "../../../support/security/secure-server.ts";
import { TestCa, validDays } from "../../../support/security/test-ca.ts";

// The leak is in native memory, which a test cannot measure reliably. So this watches the call that causes it.
it("accepts and rejects peers without the call that leaks their certificate chains", async () => {
  const leakingCall = vi.spyOn(TLSSocket.prototype, "getPeerX509Certificate");
  onTestFinished(() => leakingCall.mockRestore());
  const { secure } = await secureServer({ "ssl.clientAuth": "want" });

  await using alice = await connect(secure, { tls: tlsAs(testCa.issue("alice")) });
  await using nobody = await connect(secure, { tls: tlsAs() });
  const rejection = await firstFailure(secure, tlsAs(new TestCa("Other").issue("alice")));

  expect(await alice.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=alice" });
  expect(await nobody.whoAmI()).toEqual([{ scheme: "ip", user: "127.0.0.1" }]);
  expect(rejection).toContain("unknown CA");
  expect(leakingCall).toHaveBeenCalledTimes(0);
});

it("names an expired certificate without a subject by its alternative names", () => {
  const SUBJECT_AT = 5;
  const certificate = readAsn1(new X509Certificate(testCa.issue("old", validDays(-3, -1))).raw);
  const [signed, ...signature] = partsOf(certificate);
  const fields = partsOf(signed).map(({ bytes }, at) => (at === SUBJECT_AT ? sequence() : bytes));
  const cert = new X509Certificate(
    sequence(sequence(...fields), ...signature.map(({ bytes }) => bytes)),
  ).toString();

  expect(expiryWarnings({ cert }, Date.now()).join()).toMatch(
    /^the certificate of DNS:localhost.* expired on/,
  );
});

it.each([" ", ""])("reads a PEM file whose line endings have become %j", async (lineEnd) => {
  const read = (text: string) => readStores({ keyStore: { name: "a.pem", bytes: Buffer.from(text) } });
  const pem = testCa.issue("server");

  expect(await read(pem.replaceAll("\n", lineEnd))).toEqual(await read(pem));
});

it("warns of a trust store whose last certificate is truncated", async () => {
  const cut = testCa.pem + new TestCa("Next").pem.slice(0, 200);
  const { lines } = await secureServer({}, { "ssl.trustStore.location": cut });

  expect(lines.filter((line) => line.includes("is cut off"))).toEqual([
    expect.stringContaining("trustStore"),
  ]);
});

it.each(["\r", "\n\n", "\r\n  \r\n"])(
  "drops %j after a store's password, but not its spaces",
  async (end) => {
    const settings = { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "store", keyStorePasswordPath: "password" };
    const { keyStore } = await readTlsFiles(settings, async () => Buffer.from(` a b ${end}`));

    expect(keyStore?.password).toBe(" a b ");
  },
);
