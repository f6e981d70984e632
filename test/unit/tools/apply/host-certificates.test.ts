import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { EnsembleFiles } from "../../../../src/tools/apply/directory/ensemble-files.ts";
import { AUTHORITIES } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostCertificates } from "../../../../src/tools/apply/host-certificates.ts";
import { parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { CertificateFolders } from "../../../../src/tools/certs/certificate-folders.ts";
import { changeRecord } from "../../../support/apply/deployments.ts";
import { HOSTS, plans } from "../../../support/apply/plans.ts";

const planWith = plans();
const [{ name: NAME }] = HOSTS;
const [KEYS, TRUST, LISTS] = ["tls/keystore.pem", "tls/truststore.pem", "tls/crl.pem"] as const;

/** A host as a run from these folders leaves it. */
function hostFrom(folders: CertificateFolders) {
  const live = Object.fromEntries([
    ["zoo.cfg", ""],
    ...Object.entries(folders.serverFiles(NAME)).map(([file, text]) => [`tls/${file}`, text]),
  ]);
  const record = new HostCertificates(join(folders.directory, ".."), AUTHORITIES[0]).record([]);
  return {
    ...parseHostState(HOSTS[0], []),
    live,
    change: changeRecord(record),
  };
}

function installed() {
  const plan = planWith();
  const certificates = new HostCertificates(plan.directory, AUTHORITIES[0]);
  const { folders } = certificates;
  folders.makeCa("first", 100);
  folders.make(NAME, "server", [NAME], 10);
  const copy = (laterMs: number) => {
    const other = new CertificateFolders(join(planWith().directory, "certs"), folders.nowMs + laterMs);
    cpSync(folders.directory, other.directory, { recursive: true });
    return other;
  };
  return { certificates, folders, copy, files: new EnsembleFiles(plan), host: hostFrom(folders) };
}

test.each([
  ["authority", 5000, true],
  ["authority", -5000, false],
  [NAME, 5000, true],
  [NAME, 0, true],
  [NAME, -5000, false],
])("another copy's renewal of %s, %i ms later, is adopted: %s", (name, laterMs, isAdopted) => {
  const { certificates, folders, copy } = installed();
  const other = copy(laterMs);
  const { certificate } = other.renew(name);
  if (name !== NAME) other.renew(NAME);
  certificates.catchUp([hostFrom(other)]);
  expect(folders.find(name).certificate.raw.equals(certificate.raw)).toBe(isAdopted);
});

test("a renewal is not adopted without its key or its record", () => {
  const { certificates, folders, copy, host } = installed();
  const other = copy(5000);
  const { certificate } = other.renew(NAME);
  certificates.catchUp([
    { ...hostFrom(other), change: host.change },
    { ...hostFrom(other), live: { [KEYS]: `${certificate}` } },
  ]);
  expect(hostFrom(folders).live[KEYS]).toBe(host.live[KEYS]);
});

test("a missing folder is restored only from a certificate that this copy has not known", () => {
  const { certificates, folders, copy, host } = installed();
  const other = copy(0);
  other.renew(NAME);
  rmSync(join(folders.directory, NAME), { recursive: true });
  certificates.catchUp([host]);
  expect(folders.has(NAME)).toBe(false);
  certificates.catchUp([hostFrom(other)]);
  expect(hostFrom(folders).live[KEYS]).toBe(hostFrom(other).live[KEYS]);
});

test("the operator's CAs and lists add up, and a host's own key store wins", () => {
  const { certificates, files, host } = installed();
  const [shared, own] = [installed().host.live, installed().host.live];
  for (const name of [KEYS, TRUST, LISTS]) {
    files.put(`files/${name}`, shared[name].trimEnd());
    files.put(`files/${NAME}/${name}`, own[name]);
  }
  const all = (name: string) => host.live[name] + shared[name] + own[name];
  const live = certificates.next(host, [host], files, true);
  expect(live).toEqual({ [KEYS]: own[KEYS], [TRUST]: all(TRUST), [LISTS]: all(LISTS) });
  expect(certificates.editsOf({ ...host, live }, files)).toEqual([]);
});

test("a host keeps its old key until it has the new CA's list, and never gets a retired CA back", () => {
  const { certificates, folders, files, host } = installed();
  const next = (mayRetire = true) => certificates.next(host, [host], files, mayRetire);
  certificates.beginReplacement([host]);
  certificates.continueReplacement();
  host.live[TRUST] = next()[TRUST];
  expect(next()[KEYS]).toBe(host.live[KEYS]);
  for (let round = 0; round < 3; round++) Object.assign(host.live, next());
  expect(next(false)[TRUST]).toBe(folders.trustFiles().certificates);
});

test("a host gets no new list while another member still has a revoked key", () => {
  const { certificates, folders, files, host } = installed();
  const { certificate } = folders.make("other", "server", ["other"], 10);
  folders.revoke(["other"]);
  const other = { ...host, live: { ...host.live, [KEYS]: `${certificate}` } };
  expect([[host, other], [host]].map((hosts) => certificates.next(host, hosts, files, true)[LISTS])).toEqual([
    host.live[LISTS],
    folders.trustFiles().lists,
  ]);
});
