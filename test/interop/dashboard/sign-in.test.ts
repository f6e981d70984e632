// A browser signs in by SASL, and its login expires. `certificate.test.ts` has the sign-in by a certificate.

import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { parseAcl } from "../../../src/client/index.ts";
import builtPages from "../../../src/dashboard/built-pages.ts";
import { LIMITS } from "../../../src/dashboard/limits.ts";
import { Visitors } from "../../../src/dashboard/login/visitors.ts";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { launchChromium, Tab, TIMEOUT_MS } from "../../support/dashboard/browser.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { replace, replaceUntilRestored } from "../../support/replace.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

const ANN = { User: "ann", Password: "ann-s3cr3t" };

let browser: Browser;
beforeAll(async () => {
  browser = await launchChromium();
});
afterAll(() => browser?.close());

/** A server that serves only SASL users. It runs in this process, so that a test can change the lifetime of a login. */
async function start() {
  const pages = createRequire(import.meta.url)(join(REPOSITORY, "dist/vendor/dashboard-pages.cjs"));
  for (const [name, text] of Object.entries(pages)) replace(builtPages, name, text);
  const hash = createHash("md5").update(`${ANN.User}:zk-sasl-md5:${ANN.Password}`).digest("hex");
  const passwords = `${ANN.User}:zk-sasl-md5:${hash}`;
  const file = join(directoryWith({ passwords }), "passwords");
  const disk = new VirtualDisk({ rng: createPrng(1) });
  disk.put(file, Buffer.from(passwords));
  const entries = {
    "admin.trustLocalCallers": "false",
    "sasl.passwordFile": file,
    "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    sessionRequireClientSASLAuth: "true",
  };
  const server = await startWithDashboard(entries, { disk });
  const zk = await server.client({
    sasl: { mechanism: "DIGEST-MD5", username: ANN.User, password: ANN.Password },
  });
  await zk.create("/private", { data: "only for ann", acl: parseAcl("sasl:ann:cdrwa") });
  const tab = await Tab.open(browser, `http://127.0.0.1:${server.port}/`);
  await tab.go("tree/private", "Permission denied");
  return {
    tab,
    stored: async () => (await zk.getText("/private")).value,
    async [Symbol.asyncDispose](): Promise<void> {
      await tab[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

async function signInBySasl(tab: Tab, fields: Record<string, string>): Promise<void> {
  const dialog = tab.page.getByRole("dialog", { name: "Sign in" });
  await dialog.getByText("SASL", { exact: true }).click();
  for (const [label, text] of Object.entries(fields))
    await dialog.getByLabel(label, { exact: true }).fill(text);
  await dialog.getByRole("button", { name: "Sign in", exact: true }).click();
}

test("a SASL user signs in with the right password only, edits, and signs out", async () => {
  await using world = await start();
  const { tab } = world;
  await tab.press("Sign in to read");
  await signInBySasl(tab, { ...ANN, Password: "wrong" });
  await tab.see("The user or the password is wrong");
  await signInBySasl(tab, ANN);
  await tab.see("only for ann");
  await tab.press("Edit");
  await tab.answer("Review", { Data: "edited" });
  await tab.answer("Save");
  await tab.press("Sign out");
  await tab.see("Permission denied");
  expect(await tab.page.getByText("edited").count()).toBe(0);
  expect([await world.stored(), tab.problems]).toEqual(["edited", []]);
});

test("an expired login can neither read nor write, and its draft is saved after a new sign-in", async () => {
  await using world = await start();
  const { tab } = world;
  await tab.press("Sign in to read");
  await signInBySasl(tab, ANN);
  await tab.press("Edit");
  await tab.answer("Review", { Data: "typed" });
  const restoreLifetime = replaceUntilRestored(LIMITS, "signInLifetimeMs", 0);
  try {
    await tab.answer("Save");
    await tab.see("Sign in to make changes");
    await tab.see("Your sign-in has ended");
    await tab.see("Permission denied");
  } finally {
    restoreLifetime();
  }
  expect(await world.stored()).toBe("only for ann");
  await tab.answer("Sign in again");
  await signInBySasl(tab, ANN);
  await tab.page.getByRole("dialog", { name: "Sign in" }).waitFor({ state: "detached" });
  await tab.page.getByText("Sign in to make changes").waitFor({ state: "detached" });
  await tab.answer("Save");
  await tab.page.locator("dialog").waitFor({ state: "detached" });
  expect(await world.stored()).toBe("typed");
});

test("a login ends while its browser sends nothing, and the page says so when it continues", async () => {
  await using world = await start();
  const { tab } = world;
  await tab.press("Sign in to read");
  // As on a sleeping laptop, no request with the new token reaches the server.
  const awake = Promise.withResolvers<void>();
  await tab.page.route("**/api/*", async (route) => {
    if (route.request().headers()[TOKEN_HEADER] !== "-") await awake.promise;
    await route.continue();
  });
  const admit = vi.spyOn(Visitors.prototype, "admit");
  onTestFinished(() => admit.mockRestore());
  const restoreIdleTime = replaceUntilRestored(LIMITS, "operatorIdleMs", 1);
  try {
    await signInBySasl(tab, ANN);
    await expect.poll(() => admit.mock.lastCall?.[2].state, { timeout: TIMEOUT_MS }).toBe("closed");
  } finally {
    restoreIdleTime();
    awake.resolve();
  }
  await tab.see("Your sign-in has ended");
  expect(await tab.page.getByText("only for ann").count()).toBe(0);
  await tab.press("Sign in again");
  await signInBySasl(tab, ANN);
  await tab.see("only for ann");
});
