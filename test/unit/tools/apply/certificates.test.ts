import { cpSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { EnsembleFiles } from "../../../../src/tools/apply/directory/ensemble-files.ts";
import { AUTHORITIES } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostCertificates } from "../../../../src/tools/apply/host-certificates.ts";
import { type HostState, parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { dropPrevious } from "../../../../src/tools/certs/ca-replacement.ts";
import { type Certified, certificatesIn } from "../../../../src/tools/certs/certified.ts";
import { newRevocationList, revokedSerialNumbers } from "../../../../src/tools/certs/revocation-list.ts";
import { keyEntryOf } from "../../../../src/transport/tls/key-entry.ts";
import { revocationListPem } from "../../../../src/transport/tls/revocation.ts";
import { RevocationList } from "../../../../src/transport/tls/revocation-status.ts";
import { partsOf, readAsn1 } from "../../../../src/transport/tls/stores/asn1.ts";
import { sequence } from "../../../../src/transport/tls/stores/asn1-write.ts";
import { pemBlocks } from "../../../../src/transport/tls/stores/pem.ts";
import { changeRecord } from "../../../support/apply/deployments.ts";
import { plans } from "../../../support/apply/plans.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

const NO_FILES = new EnsembleFiles(plans()());
const certificateOf = ({ live }: HostState) => certificatesIn(live["tls/keystore.pem"])[0]!;

function accepts({ live }: HostState, peer: HostState): boolean {
  const certificate = certificateOf(peer);
  const ca = certificatesIn(live["tls/truststore.pem"]).find((each) => certificate.verify(each.publicKey));
  const list =
    ca && pemBlocks(live["tls/crl.pem"]!, "X509 CRL").find((pem) => new RevocationList(pem).isSignedBy(ca));
  return list !== undefined && !revokedSerialNumbers(list).includes(certificate.serialNumber);
}

function twoHosts() {
  const directory = temporaryDirectory("certificates");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const certificates = new HostCertificates(directory, AUTHORITIES[0]);
  const { folders } = certificates;
  folders.makeCa("first", 100);
  const hosts = ["a", "b"].map((name, at): HostState => {
    folders.make(name, "server", [name], 10);
    return {
      ...parseHostState({ id: at + 1, name }, []),
      live: {
        "zoo.cfg": "",
        ...Object.fromEntries(
          Object.entries(folders.serverFiles(name)).map(([file, text]) => [`tls/${file}`, text]),
        ),
      },
    };
  });
  /** Gives each host its next files. The hosts must accept each other after every one. */
  const step = (mayRetire = true): void => {
    for (const [at, host] of hosts.entries()) {
      hosts[at] = {
        ...host,
        live: { ...host.live, ...certificates.next(host, hosts, NO_FILES, mayRetire) },
      };
      expect([accepts(hosts[0]!, hosts[1]!), accepts(hosts[1]!, hosts[0]!)]).toEqual([true, true]);
    }
  };
  const path = (name: string): string => join(folders.directory, name);
  /** The part of a run that concerns certificates. */
  const apply = (mayRetire = true): void => {
    certificates.continueReplacement();
    certificates.catchUp(hosts);
    const change = changeRecord(certificates.record(hosts));
    for (const [at, host] of hosts.entries()) hosts[at] = { ...host, change };
    for (let round = 0; round < (mayRetire && folders.previous() ? 3 : 1); round++) step(mayRetire);
    if (mayRetire && folders.previous() !== undefined) dropPrevious(folders);
  };
  return { apply, certificates, folders, hosts, step, path, old: hosts[1]! };
}

test.each([true, false])(
  "members accept each other while their CA is replaced (with its key: %s)",
  (hasKey) => {
    const { certificates, folders, hosts, step, path, old } = twoHosts();
    if (!hasKey) rmSync(path("authority/key.pem"));
    certificates.beginReplacement(hosts);
    certificates.continueReplacement();
    expect([folders.previous()!.hasKey, certificates.isUnknownTo(hosts)]).toEqual([hasKey, false]);
    const issued = folders.serverFiles("a");
    expect(certificatesIn(issued["truststore.pem"])).toHaveLength(2);
    certificates.beginReplacement(hosts);
    certificates.continueReplacement();
    expect(folders.serverFiles("a")).toEqual(issued);

    for (let round = 0; round < 3; round++) step();
    expect(hosts.map((host) => accepts(host, old))).toEqual([false, false]);
    expect(certificateOf(hosts[1]!).publicKey.equals(certificateOf(old).publicKey)).toBe(false);
    expect(folders.find("b")).toMatchObject({ use: "server", hosts: ["b"] });
    dropPrevious(folders);
    expect([folders.previous(), certificatesIn(folders.serverFiles("a")["truststore.pem"]).length]).toEqual([
      undefined,
      1,
    ]);
  },
);

test("until the old CA may be retired, members keep its keys, and it still revokes", () => {
  const { certificates, folders, hosts, step, old } = twoHosts();
  const [early, late] = ["early", "late"].map(
    (name) => folders.make(name, "client", [], 10).certificate.serialNumber,
  );
  folders.revoke(["early"]);
  certificates.beginReplacement(hosts);
  certificates.continueReplacement();
  step(false);
  step(false);
  expect(certificateOf(hosts[1]!).serialNumber).toBe(certificateOf(old).serialNumber);
  expect(folders.find("early").certificate.serialNumber).toBe(early);
  folders.revoke(["late"]);
  expect(revokedSerialNumbers(folders.previous()!.lists)).toEqual(expect.arrayContaining([early, late]));
});

test("a revocation covers what any copy has issued under the name, also when it is used again or the CA changes", () => {
  const { apply, certificates, folders, hosts, path, old } = twoHosts();
  const holders = [] as HostState[];
  const copy = `${folders.directory}.copy`;
  const keep = ({ certificate }: Certified) =>
    holders.push({ ...old, live: { "tls/keystore.pem": `${certificate}` } });
  for (const replacesCa of [false, true]) {
    keep(folders.make("app", "client", [], 10));
    cpSync(folders.directory, copy, { recursive: true });
    keep(folders.renew("app"));
    apply();
    expect(holders.filter((holder) => accepts(hosts[0]!, holder))).toHaveLength(2);
    rmSync(folders.directory, { recursive: true });
    renameSync(copy, folders.directory);
    if (replacesCa) certificates.beginReplacement(hosts);
    certificates.continueReplacement();
    folders.revoke(["app"]);
    apply(false);
    for (const host of hosts) expect(holders.filter((holder) => accepts(host, holder))).toEqual([]);
    rmSync(path("app"), { recursive: true });
  }
});

test("a host from an old image offers no retired CA as an edit, however many runs and CAs have followed", () => {
  const { apply, certificates, hosts } = twoHosts();
  const images: HostState[] = [];
  for (const replacesCa of [true, false, false, true, false]) {
    images.push(hosts[1]!);
    if (replacesCa) certificates.beginReplacement(hosts);
    apply();
    for (const image of images) expect(certificates.editsOf(image, NO_FILES, [hosts[0]!, image])).toEqual([]);
  }
});

test("a member's revocation is distributed only after its new key", () => {
  const { folders, hosts, step, path, old } = twoHosts();
  folders.renew("b");
  folders.revoke(["b"]);
  expect(step).toThrow("The certificate of b is revoked");
  rmSync(path("b"), { recursive: true });
  folders.make("b", "server", ["b"], 10);
  step();
  step();
  expect(hosts.map((host) => accepts(host, old))).toEqual([false, false]);
});

test("a directory from an old copy learns the revocations of the hosts", () => {
  const { certificates, folders, hosts, step, path, old } = twoHosts();
  const { certificate } = folders.make("app", "client", [], 10);
  rmSync(path("app"), { recursive: true });
  folders.revoke(["app"]);
  step();
  rmSync(path("authority/revoked"));
  writeFileSync(path("authority/crl.pem"), old.live["tls/crl.pem"]!);
  certificates.catchUp([old]);
  expect(folders.trustFiles().lists).toBe(old.live["tls/crl.pem"]);
  certificates.catchUp([old, hosts[0]!]);
  expect(folders.register.isRevoked(certificate)).toBe(true);
});

test("a host keeps another copy's list until the revocations or the expiry differ", () => {
  const { folders, hosts, step, old } = twoHosts();
  const isReplacedAfter = (change: () => unknown): boolean => {
    const before = hosts[0]!.live["tls/crl.pem"];
    change();
    step();
    return hosts[0]!.live["tls/crl.pem"] !== before;
  };
  rmSync(join(folders.directory, "authority/crl.pem"));
  expect(isReplacedAfter(() => folders.revoke([]))).toBe(false);
  expect(folders.trustFiles().lists).not.toBe(old.live["tls/crl.pem"]);
  expect(isReplacedAfter(() => folders.revoke([], ["11", "22"]))).toBe(true);
  const revokeInAnotherOrder = () => {
    for (const name of ["crl.pem", "revoked"]) rmSync(join(folders.directory, "authority", name));
    folders.revoke([], ["22", "11"]);
  };
  expect(isReplacedAfter(revokeInAnotherOrder)).toBe(false);
  expect(isReplacedAfter(() => folders.renew("authority", 200))).toBe(true);
});

test("a host's list is replaced if it has another signer, is not yet valid or is damaged", () => {
  const { certificates, folders, old } = twoHosts();
  const { folders: foreign } = twoHosts();
  const validToMs = Date.parse(folders.currentCa()!.validTo);
  const signedBy = (signer: typeof folders, validFromMs: number) =>
    newRevocationList({ serialNumbers: [], validFromMs, validToMs }, signer.find("authority"));
  const after = (list: string) => {
    const host = { ...old, live: { ...old.live, "tls/crl.pem": list } };
    return certificates.next(host, [host], NO_FILES, true)["tls/crl.pem"];
  };
  const usable = signedBy(folders, 0);
  expect(after(usable)).toBe(usable);
  for (const list of [signedBy(foreign, 0), signedBy(folders, validToMs - 1), usable.slice(0, 150)])
    expect(after(list)).toBe(folders.trustFiles().lists);
});

/** Damage that leaves the signed part readable. */
const DAMAGES: [string, (list: string) => string][] = [
  ["a stray character", (list) => list.replace("\n", "\n#")],
  ["a trailing byte", (list) => revocationListPem(Buffer.concat([derOf(list), Buffer.of(0)]))],
];
const derOf = (list: string) => Buffer.from(list.replace(/-----[^-]+-----/g, ""), "base64");
const withList = (host: HostState, list: string) => ({
  ...host,
  live: { ...host.live, "tls/crl.pem": list },
});

test.each(DAMAGES)("a host's list with %s is repaired, and its revocations are kept", (_, damage) => {
  const { certificates, folders, old, path } = twoHosts();
  folders.revoke([], ["11"]);
  const intact = folders.trustFiles().lists;
  const host = withList(old, damage(intact));
  rmSync(path("authority/revoked"));
  writeFileSync(path("authority/crl.pem"), old.live["tls/crl.pem"]!);
  certificates.catchUp([host]);
  const list = certificates.next(host, [host], NO_FILES, true)["tls/crl.pem"]!;
  expect([list, folders.register.revoked()]).toEqual([intact, ["11"]]);
});

test.each(DAMAGES)("the replacement of a CA without its key repairs the latest list with %s", (_, damage) => {
  const { certificates, folders, hosts, old, path } = twoHosts();
  folders.revoke([], ["11"]);
  const latest = folders.trustFiles().lists;
  rmSync(path("authority/key.pem"));
  certificates.beginReplacement([old, withList(hosts[0]!, damage(latest))]);
  expect(folders.previous()!.lists).toBe(latest);
});

test("a directory that has lost the old CA's key keeps what another copy has revoked since", () => {
  const { apply, certificates, folders, hosts, path } = twoHosts();
  const validToMs = Date.parse(folders.currentCa()!.validTo);
  const later = newRevocationList(
    { serialNumbers: ["11"], validFromMs: 0, validToMs },
    folders.find("authority"),
  );
  rmSync(path("authority/key.pem"));
  certificates.beginReplacement(hosts);
  hosts[0] = withList(hosts[0]!, later);
  apply(false);
  for (const { live } of hosts)
    expect(pemBlocks(live["tls/crl.pem"]!, "X509 CRL").map(revokedSerialNumbers)).toEqual([["11"], ["11"]]);
});

test("a directory that has lost the old CA's key adopts no list that is worse in any respect", () => {
  const { certificates, folders, hosts, old, path } = twoHosts();
  const ca = folders.find("authority");
  const toMs = Date.parse(folders.currentCa()!.validTo);
  const hostWith = (serialNumbers: string[], validFromMs = 0, validToMs = toMs) =>
    withList(old, newRevocationList({ serialNumbers, validFromMs, validToMs }, ca));
  rmSync(path("authority/key.pem"));
  certificates.beginReplacement([hostWith(["11"])]);
  certificates.continueReplacement();
  const { lists } = folders.previous()!;
  const more = ["11", "22"];
  const worse = [hostWith(["11"]), hostWith(["22", "33"]), hostWith(more, toMs - 1), hostWith(more, 0, 1000)];
  certificates.catchUp([...hosts, ...worse]);
  expect(folders.previous()!.lists).toBe(lists);
});

test.each([true, false])("a damaged list of the old CA reaches no host (with its key: %s)", (hasKey) => {
  const { apply, certificates, folders, hosts, path } = twoHosts();
  folders.revoke([], ["11"]);
  apply();
  if (!hasKey) rmSync(path("authority/key.pem"));
  certificates.beginReplacement(hosts);
  apply(false);
  truncateSync(path("authority/previous/crl.pem"), 150);
  apply(false);
  for (const { live } of hosts)
    expect(pemBlocks(live["tls/crl.pem"]!, "X509 CRL").map(revokedSerialNumbers)).toEqual([["11"], ["11"]]);
});

test("a replacement prefers a valid list to an expired or postdated one with the same entries", () => {
  const { certificates, folders, old } = twoHosts();
  const ca = folders.find("authority");
  const toMs = Date.parse(folders.currentCa()!.validTo);
  const listOf = (validFromMs: number, validToMs: number) =>
    newRevocationList({ serialNumbers: ["11"], validFromMs, validToMs }, ca);
  const lists = [listOf(0, 1000), listOf(toMs - 1, toMs), listOf(0, toMs)];
  certificates.beginReplacement(lists.map((list) => withList(old, list)));
  expect(folders.previous()!.lists).toBe(lists[2]);
});

test("a file with several lists keeps all revocations of its CA", () => {
  const { certificates, folders, hosts, path } = twoHosts();
  const other = twoHosts();
  other.certificates.beginReplacement(other.hosts);
  other.certificates.continueReplacement();
  const listAfter = (signer: typeof folders, serialNumber: string) =>
    readFileSync(signer.revoke([], [serialNumber]), "utf8");
  const lists = [listAfter(folders, "11"), listAfter(folders, "22"), listAfter(other.folders, "33")];
  writeFileSync(path("authority/crl.pem"), lists.join(""));
  certificates.catchUp(hosts);
  // With a retired CA's list, a host would seem not to have retired that CA.
  expect(pemBlocks(folders.trustFiles().lists, "X509 CRL").map(revokedSerialNumbers)).toEqual([["11", "22"]]);
  writeFileSync(path("authority/crl.pem"), lists.slice(1).join("").replace(/.*\n/, ""));
  expect(() => folders.revoke([])).toThrow("is damaged");
});

test("text before the list stops neither a run nor a replacement", () => {
  const { apply, certificates, folders, hosts, path } = twoHosts();
  folders.revoke([], ["11"]);
  writeFileSync(path("authority/crl.pem"), `From the first host\n${folders.trustFiles().lists}`);
  apply();
  certificates.beginReplacement(hosts);
  apply(false);
  expect(folders.register.revoked()).toEqual(["11"]);
});

test.each([[[]], [["11"]]])("a list of version 1 that revokes %j is read like ours", (revoked) => {
  const lists = readFileSync(twoHosts().folders.revoke([], revoked), "utf8");
  const [signed, ...signature] = partsOf(readAsn1(derOf(lists)));
  const fields = partsOf(signed).map(({ bytes }) => bytes);
  const version1 = sequence(sequence(...fields.slice(1, -1)), ...signature.map(({ bytes }) => bytes));
  expect(revokedSerialNumbers(revocationListPem(version1))).toEqual(revoked);
});

test("a directory signs its own list again if that is not yet valid, but needs no key to apply it", () => {
  const { apply, certificates, folders, hosts, path } = twoHosts();
  const validToMs = Date.parse(folders.currentCa()!.validTo);
  const content = { serialNumbers: ["11"], validFromMs: validToMs - 1, validToMs };
  writeFileSync(path("authority/crl.pem"), newRevocationList(content, folders.find("authority")));
  renameSync(path("authority/key.pem"), path("key"));
  expect(certificates.catchUp(hosts)).toEqual([]);
  renameSync(path("key"), path("authority/key.pem"));
  apply();
  const list = hosts[0]!.live["tls/crl.pem"]!;
  expect([new RevocationList(list).fromMs <= Date.now(), revokedSerialNumbers(list)]).toEqual([true, ["11"]]);
});

test("the files of another CA are edits, but those of a renewed CA are not", () => {
  const { certificates, folders, old } = twoHosts();
  const { old: foreign } = twoHosts();
  folders.renew("authority");
  expect(certificates.editsOf(old, NO_FILES)).toEqual([]);
  expect(certificates.editsOf(foreign, NO_FILES).map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    "addition tls/truststore.pem",
    "addition tls/crl.pem",
    "file tls/keystore.pem",
  ]);
  expect([[], [foreign], [foreign, old]].map((hosts) => certificates.isUnknownTo(hosts))).toEqual([
    false,
    true,
    false,
  ]);
  expect(() => certificates.beginReplacement([])).toThrow("No host is installed");
});

test("a damaged key or list is reported with its cause", () => {
  const { certificates, folders, old, path } = twoHosts();
  for (const name of ["a/keystore.pem", "authority/crl.pem"]) writeFileSync(path(name), "nonsense");
  for (const read of [() => folders.find("a"), () => folders.register.isRevoked(certificateOf(old))])
    expect(read).toThrow(expect.objectContaining({ cause: expect.any(Error) }));
  expect(() => certificates.catchUp([old])).toThrow(`${path("authority/crl.pem")} is damaged`);
});

test("revocations outlast their list, and a line that is no serial number is an error", () => {
  const { folders, path } = twoHosts();
  folders.revoke([], ["11"]);
  rmSync(path("authority/crl.pem"));
  expect(revokedSerialNumbers(folders.trustFiles().lists)).toEqual(["11"]);
  writeFileSync(path("authority/revoked"), "\uFEFF2a \r\n\r\n33");
  folders.revoke([], ["44"]);
  expect(folders.register.revoked().sort()).toEqual(["11", "2A", "33", "44"]);
  writeFileSync(path("authority/revoked"), "billing\n");
  expect(() => folders.register.revoked()).toThrow("revoked is damaged");
});

test("a revocation that arrives after a replacement has begun covers the holder's new key", () => {
  const { certificates, folders, hosts } = twoHosts();
  const { serialNumber } = folders.make("app", "client", [], 10).certificate;
  certificates.beginReplacement(hosts);
  certificates.continueReplacement();
  const { certificate } = folders.renew("app");
  folders.register.addRevoked([serialNumber]);
  expect(folders.register.isRevoked(certificate)).toBe(true);
});

test("a list of 0.5.0 gains its revoked keys, but not before the CA's key is at hand", () => {
  const { certificates, folders, hosts, path } = twoHosts();
  const { certificate } = folders.make("app", "client", [], 10);
  const validToMs = Date.parse(folders.currentCa()!.validTo);
  const content = { serialNumbers: [certificate.serialNumber], validFromMs: 0, validToMs };
  writeFileSync(path("authority/crl.pem"), newRevocationList(content, folders.find("authority")));
  const listsKeyAfter = (from: string, to: string): boolean => {
    renameSync(path(from), path(to));
    certificates.catchUp(hosts);
    return new RevocationList(folders.trustFiles().lists).listsKeyOf(certificate);
  };
  expect(listsKeyAfter("authority/key.pem", "key")).toBe(false);
  expect(listsKeyAfter("key", "authority/key.pem")).toBe(true);
});

test("a revocation needs the CA's key if only the hosts' list names some revoked key", () => {
  const { apply, folders, hosts, path } = twoHosts();
  const { certificate } = folders.make("app", "client", [], 10);
  const validToMs = Date.parse(folders.currentCa()!.validTo);
  const content = { serialNumbers: [keyEntryOf("ab".repeat(32))], validFromMs: 0, validToMs };
  const list = newRevocationList(content, folders.find("authority"));
  hosts[0] = { ...hosts[0]!, live: { ...hosts[0]!.live, "tls/crl.pem": list } };
  folders.revoke(["app"]);
  renameSync(path("authority/key.pem"), path("key"));
  expect(() => apply()).toThrow("Put the CA's key back");
  renameSync(path("key"), path("authority/key.pem"));
  apply();
  expect(revokedSerialNumbers(hosts[0]!.live["tls/crl.pem"]!)).toContain(certificate.serialNumber);
});

test("a folder name with a space is one field of the register", () => {
  const { apply, certificates, folders, hosts, path } = twoHosts();
  cpSync(path("a"), path("a copy"), { recursive: true });
  folders.register.reserveSerialNumbers(["a copy"]);
  certificates.beginReplacement(hosts);
  apply(false);
  for (const line of folders.register.issued()) expect(line).toMatch(/^\S+ [\dA-F]+( [\da-f]{64})?$/);
  expect(folders.register.issuedTo("a copy")).not.toEqual([]);
});
