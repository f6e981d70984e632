// A wrong clock on the operator's machine does no harm once it is corrected.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { EnsembleFiles } from "../../../../src/tools/apply/directory/ensemble-files.ts";
import { AUTHORITIES } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostCertificates } from "../../../../src/tools/apply/host-certificates.ts";
import { type HostState, parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { CertificateFolders } from "../../../../src/tools/certs/certificate-folders.ts";
import { certificatesIn } from "../../../../src/tools/certs/certified.ts";
import { usableToMs } from "../../../../src/tools/certs/revocation-list.ts";
import { isValid } from "../../../../src/transport/tls/stores/read-store.ts";
import { changeRecord } from "../../../support/apply/deployments.ts";
import { plans } from "../../../support/apply/plans.ts";
import { installedHosts } from "../../../support/cli/fake-hosts.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

const YEAR_MS = 365 * 86_400_000;
const NOW = Date.UTC(2030, 0, 1);
const YEAR_2000 = Date.UTC(2000, 0, 1);
const NO_FILES = new EnsembleFiles(plans()());

/** A CA with one installed host. Each command runs at the time of the last `setClock`. */
function site() {
  const directory = temporaryDirectory("wrong-clock");
  const clock = vi.spyOn(Date, "now").mockReturnValue(NOW);
  onTestFinished(() => {
    clock.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const folders = new CertificateFolders(join(directory, AUTHORITIES[0].source), NOW);
  folders.makeCa("CA", 3650);
  folders.make("zk1", "server", ["zk1"], 365);
  folders.make("app", "client", [], 365);
  let host: HostState = { ...parseHostState({ id: 1, name: "zk1" }, []), live: { "zoo.cfg": "" } };
  const apply = (hostMs = Date.now()): void => {
    const certificates = new HostCertificates(directory, AUTHORITIES[0]);
    host = { ...host, wallMs: hostMs };
    certificates.catchUp([host]);
    const live = { ...host.live, ...certificates.next(host, [host], NO_FILES, true) };
    host = { ...host, live, change: changeRecord(certificates.record([host])) };
  };
  apply();
  const certs = (...args: string[]) => runMenagerie(["certs", ...args, "--dir", folders.directory]);
  return {
    apply,
    certs,
    folders,
    setClock: (ms: number) => void clock.mockReturnValue(ms),
    states: async () =>
      (await certs("list", "--json")).out
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line).state),
    hostWorksAt: (ms: number): boolean =>
      certificatesIn(host.live["tls/keystore.pem"]! + host.live["tls/truststore.pem"]).every((each) =>
        isValid(each, ms),
      ) && usableToMs(host.live["tls/crl.pem"]!, ms) > 0,
  };
}

test.each([
  ["a year ahead", NOW + YEAR_MS, "not yet valid"],
  ["beyond the end of the CA", NOW + 20 * YEAR_MS, "not yet valid"],
  ["in 2000", YEAR_2000, "expired"],
])("a renewal with a clock %s is repaired by renew and apply", async (_, wrongMs, state) => {
  const { apply, certs, hostWorksAt, setClock, states } = site();
  setClock(wrongMs);
  await certs("renew", "zk1");
  apply();
  setClock(NOW + 1000);
  if (wrongMs > NOW) expect(hostWorksAt(NOW + 1000)).toBe(false);
  if (wrongMs > NOW) expect(await states()).toEqual(["valid", "valid", state]);
  expect((await certs("renew")).code).toBe(0);
  apply();
  expect(await states()).toEqual(["valid", "valid", "valid"]);
  expect([hostWorksAt(NOW + 1000), hostWorksAt(NOW + YEAR_MS / 2)]).toEqual([true, true]);
  expect((await certs("renew")).out).toBe("No certificate is due.\n");
});

test("a CA that was renewed a year ahead is renewed only by name, and apply keeps that", async () => {
  const { apply, certs, hostWorksAt, setClock, states } = site();
  setClock(NOW + YEAR_MS);
  await certs("renew", "authority");
  apply();
  setClock(NOW + 1000);
  expect(await certs("renew")).toMatchObject({
    code: 2,
    err: expect.stringContaining("certs renew authority"),
  });
  await certs("renew", "authority");
  apply();
  expect([await states(), hostWorksAt(NOW + 1000)]).toEqual([["valid", "valid", "valid"], true]);
});

test("a clock in 2000 renews nothing by itself, and does not discredit the host's certificate", async () => {
  const { apply, certs, hostWorksAt, setClock, states } = site();
  setClock(YEAR_2000);
  expect((await certs("renew")).code).toBe(2);
  await certs("renew", "zk1");
  apply(NOW);
  setClock(NOW);
  expect([await states(), hostWorksAt(NOW)]).toEqual([["valid", "valid", "valid"], true]);
});

test("renew signs a revocation list again that is dated a year ahead", async () => {
  const { certs, folders, setClock, states } = site();
  setClock(NOW + YEAR_MS);
  await certs("revoke", "app");
  setClock(NOW);
  expect(usableToMs(folders.trustFiles().lists, NOW)).toBe(0);
  expect((await certs("renew")).out).toContain("is signed again");
  expect(usableToMs(folders.trustFiles().lists, NOW)).toBeGreaterThan(NOW);
  expect(await states()).toEqual(["valid", "revoked", "valid"]);
});

test("apply installs no certificate that is not valid yet, and works after a run in the future", async () => {
  const { apply, expectStop, menagerie } = await installedHosts();
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + YEAR_MS);
  await menagerie("certs", "renew");
  expect((await apply()).code).toBe(0);
  clock.mockRestore();
  await expectStop("menagerie certs renew");
  await menagerie("certs", "renew");
  expect((await apply()).code).toBe(0);
});
