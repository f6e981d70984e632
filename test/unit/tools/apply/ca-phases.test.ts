import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { missingCas, requireOneEnsemble } from "../../../../src/tools/apply/ca-review.ts";
import type { CaRecord } from "../../../../src/tools/apply/change-record.ts";
import { EnsembleFiles } from "../../../../src/tools/apply/directory/ensemble-files.ts";
import { AUTHORITIES } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostCertificates } from "../../../../src/tools/apply/host-certificates.ts";
import { type HostState, parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { dropPrevious } from "../../../../src/tools/certs/ca-replacement.ts";
import { changeRecord, newDeployment } from "../../../support/apply/deployments.ts";
import { HOSTS, plans } from "../../../support/apply/plans.ts";
import { override } from "../../../support/override.ts";

const planWith = plans();
const [HOST] = HOSTS;
const EMPTY = parseHostState(HOST, []);
const [KEYS, TRUST, LISTS] = ["tls/keystore.pem", "tls/truststore.pem", "tls/crl.pem"] as const;
const recording = (host: HostState, certs: CaRecord) => ({
  ...host,
  change: changeRecord(certs),
});
/** The four states of a host during the replacement of a CA. */
function replacement() {
  const plan = planWith();
  const files = new EnsembleFiles(plan);
  const certificates = new HostCertificates(plan.directory, AUTHORITIES[0]);
  certificates.folders.makeCa("first", 100);
  certificates.folders.make(HOST.name, "server", [HOST.name], 10);
  const next = (host: HostState, ...others: HostState[]): HostState => ({
    ...host,
    live: { "zoo.cfg": "", ...certificates.next(host, [host, ...others], files, true) },
  });
  const old = next(EMPTY);
  const oldRecord = certificates.record([]);
  certificates.beginReplacement([old]);
  certificates.continueReplacement();
  const trusting = next(old);
  const switched = next(trusting);
  return { plan, files, certificates, next, old, oldRecord, trusting, switched, retired: next(switched) };
}

test("each phase waits for the slowest installed host", () => {
  const { certificates, next, old, trusting, switched, retired } = replacement();
  expect(next(trusting, old)).toEqual(trusting);
  expect(next(trusting, EMPTY)).toEqual(switched);
  expect(next(switched, trusting)).toEqual(switched);
  expect(certificates.isRetiring([switched, retired])).toBe(true);
  expect(
    certificates.isRetiring([{ ...retired, live: { ...retired.live, [LISTS]: switched.live[LISTS]! } }]),
  ).toBe(false);
});

test("a revoked key does not wait for the retirement, nor does its revocation", () => {
  const { certificates, files, trusting } = replacement();
  const { folders } = certificates;
  folders.revoke([HOST.name]);
  rmSync(`${folders.directory}/${HOST.name}`, { recursive: true });
  folders.make(HOST.name, "server", [HOST.name], 10);
  expect(certificates.next(trusting, [trusting], files, false)).toMatchObject({
    [KEYS]: folders.serverFiles(HOST.name)["keystore.pem"],
    [LISTS]: folders.trustFiles().lists + folders.previous()!.lists,
  });
});

test("a host from before a finished replacement is neither foreign nor edited, and its CA stays retired", () => {
  const { plan, certificates, files, next, old, oldRecord, trusting, retired } = replacement();
  const record = certificates.record([]);
  files.put(`files/${TRUST}`, old.live[TRUST]!);
  expect(() => next(recording(trusting, record))).not.toThrow();
  dropPrevious(certificates.folders);
  expect(() => next(recording(retired, record))).toThrow("is retired");
  const later = new HostCertificates(plan.directory, AUTHORITIES[0], record);
  expect([
    later.isForeign(old),
    later.isOutdated([recording(old, oldRecord)]),
    later.isUnknownTo([old, retired]),
  ]).toEqual([false, false, false]);
  expect([certificates.isForeign(old), certificates.isForeign(recording(old, record))]).toEqual([
    true,
    false,
  ]);
  expect(later.editsOf(old, new EnsembleFiles(plan))).toEqual([]);
  later.beginReplacement([old, retired]);
  expect(later.folders.previous()!.certificates).toBe(retired.live[TRUST]);
});

test("one outdated CA stops a run, but a host is foreign only by both", () => {
  const [first, second] = HOSTS.map((host) =>
    recording({ ...EMPTY, ...host, live: { "zoo.cfg": "" } }, { current: "ca", replaced: [], issued: [] }),
  );
  const deployment = (other: HostState | undefined, ...differs: boolean[]) => {
    const real = override(newDeployment(planWith()), { hosts: [first, other] });
    for (const [at, each] of differs.entries())
      override(real.certificates[at]!, {
        isOutdated: () => each,
        isForeign: (host) => each && host === first,
      });
    return real;
  };
  expect(missingCas(deployment(second, false, true))).toContain("another directory");
  expect(() => requireOneEnsemble(deployment(second, true, true))).toThrow("another ensemble");
  expect(() => requireOneEnsemble(deployment(second, false, true))).not.toThrow();
  expect(() => requireOneEnsemble(deployment(EMPTY, true, true))).not.toThrow();
});
