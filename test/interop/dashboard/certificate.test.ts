import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { chromium, chromiumOptions, NARROW, Tab } from "../../support/dashboard/browser.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";

/** Imports the files that the installation guide names into Chromium's own store, and returns a profile. */
function importCertificate(home: string, folder: string, origin: string): string {
  const store = join(home, ".pki/nssdb");
  const profile = join(home, "profile");
  for (const directory of [store, join(profile, "Default")]) mkdirSync(directory, { recursive: true });
  const nss = (program: string, ...args: string[]) =>
    execFileSync(program, ["-d", `sql:${store}`, ...args], { cwd: folder, stdio: "pipe" });
  nss("certutil", "-N", "--empty-password");
  nss("certutil", "-A", "-n", "ZooKeeper", "-t", "C,,", "-i", "truststore.pem");
  nss("pk12util", "-i", "keystore.p12", "-w", "password");
  // A headless browser has no dialog in which to select the certificate.
  const exceptions = { auto_select_certificate: { [`${origin},*`]: { setting: { filters: [{}] } } } };
  writeFileSync(
    join(profile, "Default/Preferences"),
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
  return profile;
}

it("the administrator of an ensemble from init signs in with the imported certificate", async () => {
  await using ensemble = await EnsembleProcesses.create("init");
  await ensemble.startAll();
  const { production } = ensemble;
  await production.asAdmin("create", "/private", "for the administrator");
  await production.asAdmin("acl", "set", "/private", "x509:CN=admin:cdrwa");
  const home = join(production.directory, "home");
  const origin = `https://127.0.0.1:${production.adminPort}`;
  const profile = importCertificate(home, join(production.directory, "certs/admin"), origin);
  await using browser = await chromium.launchPersistentContext(profile, {
    ...chromiumOptions(),
    env: { PATH: process.env.PATH!, HOME: home },
  });
  const page = await browser.newPage();
  await page.goto(origin);
  const tab = new Tab(page, page.url().split("#")[0]!);
  await tab.see("Sign in to use your certificate");
  await tab.press("Sign in");
  await tab.answer("Sign in");
  await tab.see("CN=admin");
  await tab.see("Healthy");
  await tab.see(/^Last backup\s*\d+ (s|min) ago$/);
  await tab.see(/^Next expiry: \w+ certificate\s*in 364 days$/);
  await page.setViewportSize(NARROW);
  await tab.go("tree/private", "for the administrator");
  expect(await page.getByRole("button", { name: "Export" }).count()).toBe(0);
  await tab.press("More");
  await tab.see("Export");
  expect(tab.problems).toEqual([]);
});
