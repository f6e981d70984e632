import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { chainRejection } from "../../../../src/transport/tls/chain-validation.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

it("a certificate needs the signature of a trusted CA, not only its name", () => {
  const trusted = new TestCa("Same Name");
  const other = new TestCa("Same Name");
  const trust = {
    anchors: [new X509Certificate(trusted.pem)],
    revocationLists: [],
    allowsWeakCertificates: false,
  };
  const use = { role: "client", decrypts: false, nowMs: Date.now() } as const;
  const isValid = (...chain: (string | Buffer)[]): boolean =>
    chainRejection(
      chain.map((each) => new X509Certificate(each)),
      trust,
      use,
    ) === undefined;

  expect(isValid(trusted.issue("alice"))).toBe(true);
  expect(isValid(other.issue("alice"))).toBe(false);
  expect(isValid(other.issue("alice"), other.pem)).toBe(false);

  // The key identifiers still match, so only the signature reveals the change.
  const altered = Buffer.from(new X509Certificate(trusted.issue("alice")).raw);
  altered.write("admin", altered.indexOf("alice"));
  expect(isValid(altered)).toBe(false);
  expect(isValid(altered, trusted.pem)).toBe(false);
});
