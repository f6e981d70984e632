import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { addDeadLetters, BROKEN_SHOP, startBrokenShop } from "../../support/applications.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { ALICE, createSampleTree, type SampleClients } from "../../support/dashboard/sample-tree.ts";

/** `menagerie dashboard` in Chromium, in front of three of Apache's servers. */
let fixture: DashboardFixture;
let browser: Browser;
let sample: SampleClients;

beforeAll(async () => {
  fixture = await DashboardFixture.start("apache-3.9", {
    config: { "ssl.keyStore.password": "not-for-visitors" },
    systemProperties: { "zookeeper.snapCount": "54321" },
  });
  sample = await createSampleTree(fixture);
  browser = await launchChromium();
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

test.each(["AdminServers", "four-letter words"])("each page works through %s", async (way) => {
  const hasAdmin = way === "AdminServers";
  const url = await fixture.standalone(hasAdmin ? undefined : "none");
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:/);
  await using tab = await Tab.open(browser, url);
  await tab.go("overview", "Healthy");
  await tab.see("Apache 3.9");
  await tab.see("Leads, with 2 followers in sync");
  await tab.see(hasAdmin ? `Follows ${(await fixture.ensemble.leader()).address}` : "Follows a leader");
  await tab.go("tree/locks/billing", "1 holding, 2 waiting");
  await tab.see("127.0.0.1", "Lock or election");
  await tab.go("sessions", "Blocking 2");
  await tab.go(`sessions/${sample.workers[1]!.session!.id}`);
  await tab.see("/locks/billing", "Waiting for");
  await tab.see("lock-0000000000", "Watches");
  await tab.go("live", "Waiting for changes");
  await sample.alice.create(`/seen through ${way}`);
  await tab.see(`/seen through ${way}`, "Changes");
  await tab.go("configuration", "one client that leaks connections");
  if (hasAdmin) {
    const options = (await tab.card("Options").innerText()).replace(/\s+/g, " ");
    expect(options).toContain("snapCount 54321 100000 file or -D flag");
    expect(options).toContain("tickTime 500 3000 file");
    expect(options).toContain("ssl.keyStore.password ***");
  }
  await tab.go("metrics");
  await tab.see(/\d MiB/, "Heap");
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});

test("finds broken applications, and lists and retries dead letters", async () => {
  const zk = await fixture.client();
  await startBrokenShop(zk, "/store");
  await addDeadLetters(zk, "/store/orders", 1, "the newest failure");
  const { address } = await fixture.ensemble.leader();
  const lines = async (): Promise<string[]> =>
    JSON.parse((await runMenagerie(["apps", "/store", "--json", "--server", address])).out).applications.map(
      ({ state, kind, path }: Record<string, string>) => `${state} ${kind} ${path!.slice("/store".length)}`,
    );
  await expect.poll(lines, { timeout: 30_000 }).toEqual(BROKEN_SHOP);
  await using tab = await Tab.open(browser, await fixture.standalone());
  await tab.go("applications/store/orders", "410 Gone");
  expect(await tab.card("Dead letters").locator("tbody tr").first().innerText()).toContain(
    "the newest failure",
  );
  // Only the ACL of this znode confirms the password.
  await tab.go("tree/vault", "Permission denied");
  await tab.signIn(ALICE);
  await tab.go("applications/store/orders", "410 Gone");
  await tab.press("Retry all");
  await tab.answer("Retry");
  await tab.see("0 taken, 4 waiting", "Queue");
  expect(tab.problems).toEqual([]);
  await zk.close();
});

test("an operator edits, sets a quota, and sees the loss of the leader and then of the quorum", async () => {
  await using tab = await Tab.open(browser, await fixture.standalone());
  await tab.go("tree/vault", "Permission denied");
  await tab.signIn(ALICE);
  await tab.see("Signed in");
  await tab.press("Edit");
  await tab.answer("Review", { Data: "edited on Apache" });
  await tab.answer("Save");
  await tab.see("edited on Apache", "Content");
  await tab.press("Set quota");
  await tab.answer("Save", { "Bytes, soft limit": "100" });
  await tab.see("16 B of 100 B", "Quota");

  await tab.go("overview", "Healthy");
  const leader = await fixture.ensemble.leader();
  await leader.kill();
  await tab.see(`${leader.address} is unreachable`, "Health");
  await tab.see("Elected leader of epoch", "Timeline");
  await tab.see("Only 2 of 3 voting servers are in sync", "Health");
  await (await fixture.ensemble.leader()).kill();
  await tab.see("No quorum", "Health");
  expect(tab.problems).toEqual([]);
});
