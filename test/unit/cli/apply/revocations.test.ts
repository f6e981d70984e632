import { cpSync, readFileSync, rmSync } from "node:fs";
import { expect, test } from "vitest";
import { certificatesIn } from "../../../../src/tools/certs/certificate-folders.ts";
import { revokedSerialNumbers } from "../../../../src/tools/certs/revocation-list.ts";
import { FakeSite } from "../../../support/cli/fake-site.ts";
import { fromCiTier } from "../../../support/suites/tiers.ts";

const STEPS = ["certs client app", "certs revoke app", "apply --yes"];

test.each([STEPS[1], ...fromCiTier(STEPS[0], STEPS[2])])(
  "a copy from after `%s` revokes a later certificate of that name only when it is told to",
  async (lastSeen) => {
    const site = await FakeSite.start();
    for (const line of STEPS) {
      await site.menagerie("ensemble", line);
      if (line !== lastSeen) continue;
      for (const copy of ["idle", "revoking"])
        cpSync(site.path("ensemble"), site.path(copy), { recursive: true });
    }
    rmSync(site.path("ensemble/certs/app"), { recursive: true });
    for (const line of ["certs client app", "apply --yes"]) await site.menagerie("ensemble", line);
    const [replacement] = certificatesIn(readFileSync(site.path("ensemble/certs/app/keystore.pem"), "utf8"));
    const members = site.hosts.filter(({ live }) => "zoo.cfg" in live);
    const rejecting = () =>
      members.filter(({ live }) =>
        revokedSerialNumbers(live["tls/crl.pem"]!).includes(replacement!.serialNumber),
      );

    expect(await site.menagerie("idle", "apply --yes")).not.toContain("Also revoked");
    expect(rejecting()).toHaveLength(0);
    await site.menagerie("revoking", "certs revoke app");
    expect((await site.menagerie("revoking", "apply --yes")).match(/Also revoked[^,]*/g)).toEqual([
      `Also revoked: certs/app with the serial number ${replacement!.serialNumber}`,
    ]);
    expect(rejecting()).toHaveLength(3);
  },
);
