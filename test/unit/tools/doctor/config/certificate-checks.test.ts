import { expect, test } from "vitest";
import { runChecks } from "../../../../../src/monitor/health/check.ts";
import { certify, newKey } from "../../../../../src/tools/certs/certified.ts";
import { CERTIFICATE_CHECKS } from "../../../../../src/tools/doctor/config/certificate-checks.ts";
import type { CertificateFacts } from "../../../../../src/tools/doctor/config/read-certificates.ts";

const NOW_MS = Date.UTC(2030, 0);
const root = { name: "root", use: "authority", hosts: [], key: newKey() } as const;
const ca = certify({ ...root, days: 1000 }, NOW_MS);
const expiredCa = certify({ ...root, days: 1 }, Date.UTC(2020, 0));
const issue = (use: "server" | "client") =>
  certify({ name: "zk1", use, hosts: ["zk1"], key: newKey(), days: 365 }, NOW_MS, {
    ...root,
    certificate: ca,
  });
const [server, client] = [issue("server"), issue("client")];

test.each<[string, Partial<CertificateFacts>, string[]]>([
  ["a trusted issuer", {}, []],
  ["no trust store", { trustedCas: [] }, []],
  ["a pinned certificate", { trustedCas: [server] }, []],
  ["another pinned certificate", { trustedCas: [client] }, ["certificate-untrusted"]],
  ["an expired anchor", { chain: [server, expiredCa], trustedCas: [expiredCa] }, ["authority-expiring"]],
  ["an expired issuer below the anchor", { chain: [server, expiredCa] }, ["certificate-expired"]],
  ["a client certificate for dialling", { chain: [client], usage: "clientAuth" }, []],
  [
    "a client certificate for accepting",
    { chain: [client], usage: "serverAuth" },
    ["certificate-wrong-usage"],
  ],
  ["a client certificate for both", { chain: [client] }, ["certificate-wrong-usage"]],
  ["a second host", { hosts: ["zk1", "zk2"] }, ["certificate-wrong-host"]],
])("a quorum key store with %s", (_, changes, ids) => {
  const facts = {
    name: "store",
    chain: [server],
    trustedCas: [ca],
    allowsWeakCertificates: false,
    isForQuorum: true,
    hosts: ["zk1"],
    nowMs: NOW_MS,
    ...changes,
  };
  expect(runChecks(CERTIFICATE_CHECKS, facts).map(({ id }) => id)).toEqual(ids);
});
