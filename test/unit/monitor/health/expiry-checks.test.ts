import { rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { RESOURCE_CHECKS } from "../../../../src/monitor/health/resource-checks.ts";
import { CertificateFolders } from "../../../../src/tools/certs/certificate-folders.ts";
import { CERTIFICATE_CHECKS } from "../../../../src/tools/doctor/config/certificate-checks.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

const DAY_MS = 86_400_000;
const END_MS = 20_000 * DAY_MS;

function stagesOf<F>(checks: readonly { id: string; find(facts: F): unknown }[], facts: F): string[] {
  return ["expiring", "expired"].filter((stage) =>
    [checks.find(({ id }) => id === `certificate-${stage}`)!.find(facts)].flat().some(Boolean),
  );
}

test.each([
  [30 * DAY_MS, undefined, []],
  [30 * DAY_MS - 1, undefined, ["expiring"]],
  [1001, 1000, []],
  [1000, 1000, ["expiring"]],
  [0, 1000, ["expiring"]],
  [0, -1000, []],
  [-1, -1000, ["expired"]],
])("gauges with %i ms left and a notice of %s ms report %j", (leftMs, noticeMs, stages) => {
  const numbers = {
    certificate_expiry_time: END_MS / 1000,
    ...(noticeMs !== undefined && { certificate_warning_time: (END_MS - noticeMs) / 1000 }),
  };
  expect(stagesOf(RESOURCE_CHECKS, { numbers, time: END_MS - leftMs })).toEqual(stages);
});

test("a key store's certificate goes from expiring to expired without a gap", () => {
  const directory = temporaryDirectory("expiry");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { certificate } = new CertificateFolders(directory, END_MS - 365 * DAY_MS).makeCa("ca", 365);
  const stages = [31 * DAY_MS, 0, -1].map((leftMs) =>
    stagesOf(CERTIFICATE_CHECKS, {
      name: "the key store",
      allowsWeakCertificates: false,
      isForQuorum: false,
      hosts: [],
      chain: [certificate],
      trustedCas: [],
      nowMs: END_MS - leftMs,
    }),
  );
  expect(stages).toEqual([[], ["expiring"], ["expired"]]);
});
