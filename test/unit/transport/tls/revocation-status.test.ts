import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { RevocationList, revocationCode } from "../../../../src/transport/tls/revocation-status.ts";
import { TestCa, validDays } from "../../../support/security/test-ca.ts";

const [ca, twin] = [new TestCa(), new TestCa()];
const store = ca.issue("alice");
const LISTS = {
  current: ca.revocationList([]),
  expired: ca.revocationList([], validDays(-9, -2)),
  future: ca.revocationList([], validDays(2, 9)),
  revoking: ca.revocationList([ca.issue("bob"), store], validDays(-9, -2)),
  foreign: twin.revocationList([store]),
};

test.each([
  ["current", "expired", undefined],
  ["current", "future", undefined],
  ["current", "foreign", undefined],
  ["current", "revoking", "CERT_REVOKED"],
  ["expired", "future", "CRL_HAS_EXPIRED"],
  ["future", "foreign", "CRL_NOT_YET_VALID"],
  ["foreign", "foreign", "UNABLE_TO_GET_CRL"],
] as const)("the lists %s and %s give %s in either order", (one, other, code) => {
  const lists = [one, other].map((name) => new RevocationList(LISTS[name]));
  for (const ordered of [lists, lists.toReversed()])
    expect(revocationCode(new X509Certificate(store), new X509Certificate(ca.pem), ordered, Date.now())).toBe(
      code,
    );
});
