import type { Browser, Locator } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { addDeadLetters } from "../../support/applications.ts";
import { launchChromium, NARROW, Tab, TIMEOUT_MS } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

/** While the applications change, the page's figures stay true, and the focus and the view keep their place. */
let fixture: DashboardFixture;
let zk: Client;
let browser: Browser;
const WAIT = { timeout: TIMEOUT_MS };

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  zk = await fixture.client();
  browser = await launchChromium();
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

/** The tag and the text of the element that has the focus. */
const focusOf = (tab: Tab) =>
  tab.page.evaluate<string>("document.activeElement.tagName + ' ' + document.activeElement.innerText");

async function isInView(locator: Locator): Promise<boolean> {
  const { y, height } = (await locator.boundingBox())!;
  return y >= 0 && y + height <= locator.page().viewportSize()!.height;
}

const skipPassword = (tab: Tab) =>
  tab.page
    .getByRole("dialog")
    .getByRole("button", { name: /without a password/i })
    .click();

test("the Kafka card follows its brokers, and names a migration", async () => {
  await zk.ensurePath("/kafka/brokers/topics/orders");
  const brokers = await fixture.client();
  for (const id of [1, 2]) await brokers.createAll(`/kafka/brokers/ids/${id}`, { mode: "ephemeral" });
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("applications", "2 brokers, 1 topic");
  await brokers.close();
  await tab.see("0 brokers, 1 topic");
  await zk.put("/kafka/controller", JSON.stringify({ brokerid: 3000, kraftControllerEpoch: 4 }));
  await zk.put("/kafka/brokers/topics/orders", JSON.stringify({ partitions: { 0: [1] } }));
  await zk.put("/kafka/brokers/topics/orders/partitions/0/state", JSON.stringify({ leader: 1, isr: [1] }));
  await tab.see("Migration to KRaft, 0 brokers in ZooKeeper mode, 1 topic");
  expect(await tab.violations()).toEqual([]);
  await tab.go("tree/kafka/brokers", "Brokers in KRaft mode do not register here");
  await tab.see("In sync", "Kafka topics");
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});

test("a focused link stays with its application, and its removal focuses no other link", async () => {
  const run = (name: string, outcome: string) =>
    zk.put(
      `/jobs/${name}/last-run`,
      JSON.stringify({ claims: [], run: { dueMs: 1, identifier: "h", outcome } }),
    );
  for (const name of ["a", "b", "c"]) await run(name, "failed");
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("applications/jobs", "3 of 3 applications");
  await tab.page.getByRole("link", { name: "/jobs/a" }).focus();
  await run("a", "succeeded");
  await tab.see("2 of 3 applications");
  expect(await focusOf(tab)).toBe("A /jobs/a");
  await tab.page.getByRole("link", { name: "/jobs/b" }).focus();
  await zk.deleteAll("/jobs/b");
  await tab.see("1 of 2 applications");
  expect(await focusOf(tab)).toMatch(/^TR Problem\s+\/jobs\/c/);
});

test("a focused link stays with its znode while a session's list changes", async () => {
  await using owner = await fixture.client();
  for (const name of ["a", "b", "c"]) await new Lock(owner, `/held/${name}`).acquire();
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go(`sessions/${owner.session!.id}`, "/held/c");
  const links = tab.card("Ephemerals").getByRole("link");
  const [first, second] = await links.allInnerTexts();
  await links.nth(1).focus();
  await zk.delete(first!);
  await expect.poll(() => links.count(), WAIT).toBe(2);
  expect(await focusOf(tab)).toBe(`A ${second}`);
});

test("on a phone, a repair shows its result and moves the focus on, and a new page starts at its top", async () => {
  await addDeadLetters(zk, "/orders", 60, "410 Gone\n    at send (hooks.js:7)");
  await using tab = await Tab.open(browser, fixture.urlOf(1), { viewport: NARROW });
  await tab.go("applications/orders", "1–50 of 60");
  const rows = tab.card("Dead letters").locator("tbody tr");
  const ids = await rows.getByRole("link").allInnerTexts();
  expect(await rows.first().innerText()).toContain("410 Gone\n    at send");
  // The first repair includes the sign-in, which builds the page anew.
  for (const at of [30, 31]) {
    await tab.press(`Discard ${ids[at]}`);
    if (at === 30) await skipPassword(tab);
    await tab.see("Discard 1 dead letter?");
    expect(await tab.page.getByRole("dialog").innerText()).toMatch(
      new RegExp(`${ids[at]}[^]*"n"[^]*410 Gone`),
    );
    expect(await tab.violations()).toEqual([]);
    await tab.answer("Discard");
    await tab.see(`1–50 of ${89 - at}`);
    await expect.poll(() => focusOf(tab), WAIT).toMatch(new RegExp(`^TR ${ids[at + 1]}`));
    expect(await isInView(tab.page.getByText("Discarded 1 dead letter."))).toBe(true);
  }
  expect(await tab.violations()).toEqual([]);
  await tab.press("Next");
  await tab.see("51–58 of 58");
  expect(await isInView(rows.first())).toBe(true);
  await tab.press("Discard all");
  await tab.answer("Discard");
  await tab.see("No dead letters");
  await expect.poll(() => focusOf(tab), WAIT).toBe("DIV Discarded 58 dead letters.");
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});

test("dead letters that were retried without a reply are not said to have been missing", async () => {
  await addDeadLetters(zk, "/mails", 3);
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.page.route("**/repair", (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await tab.go("applications/mails", "410 Gone");
  await tab.press("Retry all");
  await skipPassword(tab);
  await tab.see("Retry 3 dead letters?");
  await tab.answer("Retry");
  await tab.see("Check what was done");
  await tab.answer("Retry");
  await tab.see("Retried 3 dead letters. For 3 of them the reply was lost");
});

test("dead letters that an interrupted request has retried are counted once", async () => {
  await addDeadLetters(zk, "/texts", 3);
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  const failure = { code: "UNAVAILABLE", message: "The connection was lost." };
  await tab.page.route(
    "**/repair",
    async (route) => {
      const request = route.request().postDataJSON();
      await route.fetch({ postData: { ...request, ids: request.ids.slice(0, 2) } });
      await route.fulfill({ json: { value: { done: 2, missing: 0, failure } } });
    },
    { times: 1 },
  );
  await tab.go("applications/texts", "410 Gone");
  await tab.press("Retry all");
  await skipPassword(tab);
  await tab.see("Retry 3 dead letters?");
  await tab.answer("Retry");
  await tab.see("The connection was lost");
  await tab.answer("Retry");
  await tab.see(/^Retried 3 dead letters\.$/);
});

test("a search below an invalid path says what is wrong with it", async () => {
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("applications");
  await tab.page.getByLabel("Search below a path").fill("/shop/../x");
  await tab.press("Search");
  await tab.see("This path is invalid: relative path segment");
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});
