import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { certificatesIn } from "../../../../src/tools/certs/certified.ts";
import { revokedSerialNumbers } from "../../../../src/tools/certs/revocation-list.ts";
import { FakeSite } from "../../../support/cli/fake-site.ts";

const STEPS = ["certs client app", "certs revoke app", "apply --yes"];

test.each([STEPS[1], STEPS[0], STEPS[2]])(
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

/** The copy `older` does not know that `app` is revoked. */
async function revokedElsewhere() {
  const site = await FakeSite.start();
  for (const line of ["certs client app", "apply --yes"]) await site.menagerie("ensemble", line);
  cpSync(site.path("ensemble"), site.path("older"), { recursive: true });
  for (const line of ["certs revoke app", "apply --yes"]) await site.menagerie("ensemble", line);
  return {
    site,
    isAdmitted: (copy: string) =>
      site.admits("tls", readFileSync(site.path(`${copy}/certs/app/keystore.pem`), "utf8")),
    async replaceKey(copy: string): Promise<void> {
      rmSync(site.path(`${copy}/certs/app`), { recursive: true });
      await site.menagerie(copy, "certs client app");
    },
  };
}

/** Leaves the records as 0.5.0 writes them. */
function forgetKeys(site: FakeSite, copy: string): void {
  const issued = site.path(`${copy}/certs/authority/issued`);
  writeFileSync(issued, readFileSync(issued, "utf8").replace(/^.* .* .*\n/gm, ""));
}

test("a renewal whose key is not recorded is revoked although the copy knows the revocation already", async () => {
  const { site, isAdmitted } = await revokedElsewhere();
  expect(await site.menagerie("older", "certs renew app")).toContain("first run menagerie apply");
  for (const file of ["issued", "crl.pem"])
    cpSync(site.path(`ensemble/certs/authority/${file}`), site.path(`older/certs/authority/${file}`));
  expect(await site.menagerie("older", "certs renew app", 2)).toContain("is revoked");
  expect(await site.menagerie("older", "apply --yes")).toContain("Also revoked");
  expect(isAdmitted("older")).toBe(false);
  expect(await site.menagerie("older", "certs revoke")).toContain("nothing was revoked");
});

test.each([true, false])(
  "an older copy's renewal is revoked, and the replacement is not (recorded keys: %s)",
  async (hasKeys) => {
    const { site, isAdmitted, replaceKey } = await revokedElsewhere();
    await replaceKey("ensemble");
    // The key of the first renewal is then in no folder.
    for (let count = 0; count < 2; count++) await site.menagerie("older", "certs renew app");
    if (!hasKeys) forgetKeys(site, "older");
    expect(await site.menagerie("older", "apply --dry-run")).toContain("Also revoked: certs/app");
    for (const copy of ["ensemble", "older"]) await site.menagerie(copy, "apply --yes");
    expect(["older", "ensemble"].map(isAdmitted)).toEqual([false, true]);
    expect(await site.menagerie("older", "certs renew app", 2)).toContain("is revoked");
  },
);

test("an older copy may give a revoked name a new key", async () => {
  const { site, isAdmitted, replaceKey } = await revokedElsewhere();
  await replaceKey("older");
  expect(await site.menagerie("older", "apply --yes")).toContain("has a new key");
  expect(["older", "ensemble"].map(isAdmitted)).toEqual([true, false]);
});

test("new CAs from an older copy certify no revoked client, but a member that has a new key", async () => {
  const { site, isAdmitted } = await revokedElsewhere();
  await site.menagerie("ensemble", "certs revoke zk1.invalid");
  for (const ca of ["certs", "quorum-certs"])
    rmSync(site.path(`ensemble/${ca}/zk1.invalid`), { recursive: true });
  await site.menagerie("ensemble", "apply --yes");
  await site.menagerie("older", "apply --yes --replace-cas");
  expect(isAdmitted("older")).toBe(false);
  expect(site.admits("quorum-tls", site.hosts[0]!.live["quorum-tls/keystore.pem"]!)).toBe(true);
});

test("an unreadable key store does not prevent the revocation of another name", async () => {
  const site = await FakeSite.start();
  await site.menagerie("ensemble", "certs client app");
  // Permissions would not stop root from reading a file.
  mkdirSync(site.path("ensemble/certs/other/keystore.pem"), { recursive: true });
  for (const line of ["certs revoke app", "apply --yes"]) await site.menagerie("ensemble", line);
  expect(site.admits("tls", readFileSync(site.path("ensemble/certs/app/keystore.pem"), "utf8"))).toBe(false);
});

test("a name whose key store is unreadable is revoked as far as it is recorded", async () => {
  const site = await FakeSite.start();
  await site.menagerie("ensemble", "certs client old");
  forgetKeys(site, "ensemble");
  await site.menagerie("ensemble", "certs client app");
  const pathOf = (name: string): string => site.path(`ensemble/certs/${name}/keystore.pem`);
  const keyStores = ["old", "app"].map((name) => readFileSync(pathOf(name), "utf8"));
  writeFileSync(pathOf("old"), "damaged");
  rmSync(pathOf("app"));
  for (const name of ["app", "unrecorded"]) mkdirSync(pathOf(name), { recursive: true });

  expect(await site.menagerie("ensemble", "certs revoke unrecorded", 2)).toContain("Correct the permissions");
  const revoking = await site.menagerie("ensemble", "certs revoke old app", 2);
  expect(revoking.match(/\w+: revoked/g)).toEqual(["app: revoked"]);
  for (const output of [revoking, await site.menagerie("ensemble", "apply --yes")])
    expect(output.match(/\w+ cannot be read/g)).toEqual(["old cannot be read"]);
  expect(keyStores.map((each) => site.admits("tls", each))).toEqual([false, false]);
});

test("apply warns if a flag leaves keys valid that the operator may take for withdrawn", async () => {
  const site = await FakeSite.start();
  const apply = (flags: string) => site.menagerie("ensemble", `apply --yes ${flags}`);
  expect(await apply("--retire-cas")).toContain("none to retire");
  expect(await apply("--skip 3")).toContain("no settings or revocations");
  expect(await apply("--replace-cas")).not.toContain("Warning");
  expect(await apply("--replace-cas --dry-run")).toContain("creates no CAs");
  expect(await apply("--retire-cas --dry-run")).not.toContain("Warning");
});

test("revoke warns of a deleted folder whose key is not recorded", async () => {
  const site = await FakeSite.start();
  await site.menagerie("ensemble", "certs client old");
  forgetKeys(site, "ensemble");
  await site.menagerie("ensemble", "certs client app");
  for (const name of ["old", "app"]) rmSync(site.path(`ensemble/certs/${name}`), { recursive: true });
  const output = await site.menagerie("ensemble", "certs revoke old app");
  expect(output.match(/\w+ is not recorded/g)).toEqual(["old is not recorded"]);
});

test("revoke fails, and revokes what it can, for an inaccessible folder whose key is not recorded", async () => {
  const site = await FakeSite.start();
  await site.menagerie("ensemble", "certs client old");
  forgetKeys(site, "ensemble");
  const path = site.path("ensemble/certs/old/keystore.pem");
  const keyStore = readFileSync(path, "utf8");
  // Permissions do not stop root, but a link to itself makes both stat and open fail for every user.
  rmSync(path);
  symlinkSync(path, path);
  expect(await site.menagerie("ensemble", "certs revoke old", 2)).toContain("old cannot be read");
  await site.menagerie("ensemble", "apply --yes");
  expect(site.admits("tls", keyStore)).toBe(false);
});

test("a revoked key in the folder files stops apply, because it would hold back all revocations", async () => {
  const site = await FakeSite.start();
  for (const line of ["certs client app", "certs server public.invalid zk1.invalid"])
    await site.menagerie("ensemble", line);
  const pathOf = (name: string): string => site.path(`ensemble/certs/${name}/keystore.pem`);
  const own = site.path("ensemble/files/zk1.invalid/tls/keystore.pem");
  cpSync(pathOf("public.invalid"), own);
  for (const line of ["apply --yes", "certs revoke public.invalid app"])
    await site.menagerie("ensemble", line);
  expect(await site.menagerie("ensemble", "apply --yes", 1)).toContain("replace its tls/keystore.pem");
  cpSync(pathOf("zk1.invalid"), own);
  await site.menagerie("ensemble", "apply --yes");
  for (const name of ["public.invalid", "app"])
    expect(site.admits("tls", readFileSync(pathOf(name), "utf8"))).toBe(false);
});

test("revoke names another folder that has the revoked key", async () => {
  const site = await FakeSite.start();
  for (const name of ["app", "other"]) await site.menagerie("ensemble", `certs client ${name}`);
  cpSync(site.path("ensemble/certs/app"), site.path("ensemble/certs/app.old"), { recursive: true });
  await site.menagerie("ensemble", "certs renew app");
  const output = await site.menagerie("ensemble", "certs revoke app.old");
  expect(output.match(/(?<=Also revoked: )[^,]+/g)).toEqual([site.path("ensemble/certs/app")]);
});
