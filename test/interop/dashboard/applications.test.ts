// SCREENSHOTS names a folder that receives a picture of each page, and SCREENSHOTS_INVERTED swaps their themes.
import { once } from "node:events";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Client, parseAcl } from "../../../src/client/index.ts";
import { PATHS_MAX } from "../../../src/dashboard/shared/api.ts";
import { LockingQueue, PartitionWorker, WorkerQueue } from "../../../src/recipes/index.ts";
import { addDeadLetters, failJobs, QUIET, startBrokenShop } from "../../support/applications.ts";
import { launchChromium, NARROW, Tab, TIMEOUT_MS, WIDE } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

const URL_ERROR = `<img src=x> POST https://hooks.example.com/${"a1b2c3".repeat(30)} failed`;
let fixture: DashboardFixture;
let zk: Client;
let browser: Browser;
let tab: Tab;

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie", { config: { enforceQuota: true } });
  zk = await fixture.client({ name: "shop-1" });
  await startBrokenShop(zk, "/shop");
  await addDeadLetters(zk, "/shop/orders", 50);
  await addDeadLetters(zk, "/shop/orders", 1, URL_ERROR);
  await failJobs(zk, "/shop/hooks", ["<b>paid</b>"], "503", { backoff: { initialMs: 600_000 } });
  browser = await launchChromium();
  tab = await Tab.open(browser, fixture.urlOf(1));
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

async function checkPage(name: string, shown = tab): Promise<void> {
  for (const [size, colorScheme] of [
    [NARROW, process.env.SCREENSHOTS_INVERTED ? "light" : "dark"],
    [WIDE, process.env.SCREENSHOTS_INVERTED ? "dark" : "light"],
  ] as const) {
    await shown.page.setViewportSize(size);
    await shown.page.emulateMedia({ colorScheme });
    const { SCREENSHOTS } = process.env;
    if (SCREENSHOTS) await shown.page.screenshot({ path: `${SCREENSHOTS}/${name}-${size.width}.png` });
    expect([...(await shown.violations()), ...shown.problems]).toEqual([]);
    const isCut =
      "[...document.querySelectorAll('.scroller:has(.viewer)')].some((s) => s.scrollWidth > s.clientWidth)";
    expect(await shown.page.evaluate(isCut), "a column is out of view").toBe(false);
  }
}

const firstRowOf = (card: string) => tab.card(card).locator("tbody tr").first().innerText();

test("the first page leads to each problem, apart from the servers' health", async () => {
  await tab.go("overview", "4 of 9 applications have problems");
  for (const text of [
    "54 dead letters",
    "access denied",
    "No instances",
    "waiting for a retry",
    /without an owner|no such table/,
  ])
    await tab.see(text, "Applications");
  // The servers' own verdict depends on the machine's load, because a pause is a warning.
  expect(await tab.card("Health").innerText()).not.toMatch(/\/shop|dead letter|have problems/);
  await checkPage("overview");
  await tab.page.getByRole("link", { name: "See all applications" }).click();
  await tab.see("4 of 9 applications have problems", "Search");
  const states = await tab.card("Found").locator(".badge").allInnerTexts();
  expect(states.join(" ")).toBe("Problem Problem Problem Problem Warning OK OK OK OK");
  await checkPage("list");
});

test("a job that waits for a retry shows its attempt, and is not green", async () => {
  await tab.go("applications/shop/hooks", "Attempt 1 failed, waits for a retry");
  await tab.see("<b>paid</b>", "Queue");
  expect(await tab.card("Queue").locator(".good").count()).toBe(0);
});

test("a cancelled sign-in also cancels the repair that has asked for it", async () => {
  await using visitor = await Tab.open(browser, fixture.urlOf(1));
  const dialog = visitor.page.getByRole("dialog");
  await visitor.go("applications/shop/orders", "410 Gone");
  await visitor.press("Discard all");
  await visitor.answer("Cancel");
  await visitor.page.getByRole("banner").getByRole("button", { name: "Sign in" }).click();
  await dialog.getByRole("button", { name: /without a password/i }).click();
  await visitor.see("No password");
  await visitor.see("410 Gone");
  expect(await dialog.count()).toBe(0);
});

test("a queue is paused after a sign-in, shows by whom, and is resumed", async () => {
  await using visitor = await Tab.open(browser, fixture.urlOf(1));
  const pause = async () => (await zk.getText("/shop/hooks/taken")).value;
  await visitor.go("applications/shop/hooks", "Attempt 1 failed");
  await visitor.press("Pause");
  await visitor.page
    .getByRole("dialog")
    .getByRole("button", { name: /without a password/i })
    .click();
  await visitor.see("Pause this queue?");
  await checkPage("pause", visitor);
  await visitor.answer("Pause");
  await visitor.see("Paused by a user of the dashboard");
  expect(await pause()).toContain("pausedBy");
  await checkPage("paused", visitor);
  await visitor.press("Resume");
  const dialog = visitor.page.getByRole("dialog");
  await dialog.getByText("Paused by a user of the dashboard").waitFor();
  const queue = new WorkerQueue(zk, "/shop/hooks");
  await queue.resume();
  await queue.pause({ identifier: "Bob" });
  await dialog.getByRole("button", { name: "Resume" }).click();
  await dialog.getByText("Paused by Bob").waitFor();
  expect(await pause()).toContain("Bob");
  await checkPage("paused-again", visitor);
  await visitor.answer("Resume");
  await visitor.page.getByRole("button", { name: "Pause" }).waitFor();
  expect((await pause()).trim()).toBe("");
});

test("Pause is on a phone's first screen, and follows the banner without the tables", async () => {
  await using visitor = await Tab.open(browser, fixture.urlOf(1));
  await visitor.page.setViewportSize(NARROW);
  await visitor.go("applications/shop/orders", "410 Gone");
  const box = await visitor.page.getByRole("button", { name: "Pause" }).boundingBox();
  expect(box!.y + box!.height).toBeLessThan(NARROW.height);
  await visitor.page.route(/applicationsAt/, () => {});
  const queue = new WorkerQueue(zk, "/shop/orders");
  await queue.pause({ identifier: "Ann" });
  await visitor.see("Paused by Ann");
  expect(await visitor.page.getByRole("button", { name: "Resume" }).count()).toBe(1);
  await queue.resume();
});

test("a job is found by its key and rescheduled, and another is listed and cancelled", async () => {
  const queue = new WorkerQueue(zk, "/reminders");
  const key = "order 17";
  await queue.put({ text: "<b>pay</b>" }, { key, delayMs: 3_600_000 });
  for (let job = 0; job < 21; job++) await queue.put(`reminder ${job}`);
  await using visitor = await Tab.open(browser, fixture.urlOf(1));
  const card = visitor.card("Find jobs");
  const find = async (text: string): Promise<void> => {
    await card.getByRole("searchbox").fill(text);
    await card.getByRole("button", { name: "Find", exact: true }).click();
  };
  await visitor.go("applications/reminders", "Find jobs");
  await find("order 18");
  await visitor.see("knows no job with this key");
  await find(key);
  await visitor.see("<b>pay</b>", "Find jobs");
  await checkPage("job", visitor);
  await card.getByRole("button", { name: "Reschedule" }).click();
  const dialog = visitor.page.getByRole("dialog");
  await dialog.getByRole("button", { name: /without a password/i }).click();
  await dialog.getByLabel("Delay from now").fill("48h");
  await checkPage("reschedule", visitor);
  await visitor.answer("Reschedule");
  await visitor.see("Rescheduled the job");
  const dueAtMs = expect.toSatisfy((ms) => ms > Date.now() + 47 * 3_600_000);
  expect(await queue.find({ key })).toMatchObject({ value: { text: "<b>pay</b>" }, dueAtMs });
  await card.getByRole("button", { name: "Waiting" }).click();
  await card.getByRole("button", { name: "Later jobs" }).click();
  await visitor.see("reminder 20", "Find jobs");
  expect((await card.getByText("reminder 20").boundingBox())!.y, "the new page is in view").toBeGreaterThan(
    0,
  );
  await checkPage("jobs", visitor);
  await card.getByRole("button", { name: /^Cancel job/ }).click();
  await visitor.answer("Remove job");
  await visitor.see("No such jobs");
  expect(await queue.size()).toBe(21);
  await zk.deleteAll(queue.path);
});

test("dead letters come newest first, and discarding all spares a later one", async () => {
  await tab.go("tree/shop/orders", URL_ERROR);
  expect(await firstRowOf("Dead letters")).toContain(URL_ERROR);
  await checkPage("tree-queue");
  await tab.go("applications/shop/orders", "Open in the tree");
  await tab.press("Next");
  await tab.see("51–54 of 54");
  await tab.press("Previous");
  await tab.see(URL_ERROR);
  await checkPage("queue");
  await tab
    .card("Dead letters")
    .getByRole("button", { name: /^Retry entry/ })
    .first()
    .click();
  await tab.page
    .getByRole("dialog")
    .getByRole("button", { name: /without a password/i })
    .click();
  await tab.see("Retry 1 dead letter?");
  await tab.answer("Retry");
  await tab.see("Retried 1 dead letter.");
  await tab.see("0 taken, 1 waiting", "Queue");
  await zk.deleteAll("/shop/orders/entries");
  await tab.press("Discard all");
  await tab.see("Discard 53 dead letters?");
  await checkPage("discard");
  await addDeadLetters(zk, "/shop/orders", 1, "a later failure");
  await tab.answer("Discard");
  await tab.see("Discarded 53 dead letters.");
  await tab.see("a later failure");
  expect((await zk.children("/shop/orders/dead")).children).toHaveLength(1);
});

test("a repair keeps the lines of an error, and names the znode whose quota refuses it", async () => {
  const error = "TypeError: no customer\n    at send (mail.js:7)";
  await addDeadLetters(zk, "/traces", 1, error);
  await zk.ensurePath("/traces/entries");
  await zk.createAll("/zookeeper/quota/traces/entries/zookeeper_limits", {
    data: "count=-1,bytes=-1=;countHardLimit=1",
  });
  await zk.create("/zookeeper/quota/traces/entries/zookeeper_stats", { data: "count=0,bytes=0" });
  await using operator = await Tab.open(browser, fixture.urlOf(1));
  const dialog = operator.page.getByRole("dialog");
  await operator.go("applications/traces", "no customer");
  await operator.page.getByRole("button", { name: /^Retry entry/ }).click();
  await dialog.getByRole("button", { name: /without a password/i }).click();
  expect(await dialog.getByText("no customer").innerText()).toBe(error);
  await operator.answer("Retry");
  await operator.see("/traces/entries would exceed a hard quota");
  await checkPage("retry-refused", operator);
  await zk.deleteAll("/zookeeper/quota/traces");
  await zk.deleteAll("/traces");
});

test("a queue's banner says that its pause is ignored, and goes with the queue", async () => {
  const items = new LockingQueue(zk, "/items");
  await items.put("1");
  await new WorkerQueue(zk, "/items").pause({ identifier: "Ann" });
  await using _ = await items.take();
  await tab.go("applications/items", "but a consumer has taken a job since");
  await checkPage("pause-ignored");
  await zk.deleteAll("/items");
  await tab.see("Znode not found");
  expect(await tab.page.locator("main").innerText()).not.toMatch(/Paused|Resume|Find jobs/);
  await checkPage("deleted");
});

test("a table is sorted over all its rows, and says when the workers have gone", async () => {
  const client = await fixture.client({ name: "shop-2" });
  const partitions = Array.from({ length: 64 }, (_, n) => `tenant-${n}`);
  const handler = (_: string, { signal }: { signal: AbortSignal }) => once(signal, "abort");
  await new PartitionWorker(client, "/shop/shards", { partitions, handler, ...QUIET }).start();
  await tab.go("applications/shop/shards", "64 partitions, 0 without an owner");
  for (const _ of [1, 2]) await tab.press("Partition");
  await expect.poll(() => firstRowOf("Partitions"), { timeout: TIMEOUT_MS }).toContain("tenant-63");
  await client.close();
  await tab.see("No workers", "Workers");
  await checkPage("no-workers");
});

test("a registry lists its services, and a denied search is not green", async () => {
  await tab.go("tree/shop/directory");
  await tab.see("No instances", "Services");
  await zk.ensurePath("/other/secret");
  await zk.setAcl("/other/secret", parseAcl("world:anyone:a"));
  await tab.go("applications/other", "The search is incomplete");
  await tab.see("denied for /other/secret");
  expect(await tab.page.locator("main .good").count()).toBe(0);
});

test("a denied dead letter does not keep the later batches from being retried", async () => {
  await addDeadLetters(zk, "/many", 1);
  const [denied] = (await zk.children("/many/dead")).children;
  await zk.setAcl(`/many/dead/${denied}`, parseAcl("world:anyone:w"));
  await addDeadLetters(zk, "/many", PATHS_MAX + 1);
  await using operator = await Tab.open(browser, fixture.urlOf(1));
  const dialog = operator.page.getByRole("dialog");
  await operator.go("applications/many", "410 Gone");
  await operator.press("Retry all");
  await dialog.getByRole("button", { name: /without a password/i }).click();
  await operator.see(`Retry ${PATHS_MAX + 2} dead letters?`);
  await dialog.getByRole("button", { name: "Retry" }).click();
  await operator.see(new RegExp(`The ACLs do not allow.*Retried ${PATHS_MAX + 1} dead letters`));
  await operator.see(`${PATHS_MAX + 1} done so far`);
  await zk.sync("/many");
  expect((await zk.children("/many/dead")).children).toEqual([denied]);
  expect((await zk.children("/many/entries")).children).toHaveLength(PATHS_MAX + 1);
});

test("a threshold that is set in the dialog outlasts a reload, and its warnings are all on the first page", async () => {
  const run = { dueMs: 1, identifier: "shop-1", outcome: "succeeded" };
  for (let n = 0; n < 10; n++) await zk.put(`/stopped/${n}/last-run`, JSON.stringify({ claims: [], run }));
  await tab.go("applications/stopped", "No problems in 10 applications");
  await tab.press("Thresholds");
  const field = tab.page.getByLabel("A scheduled job does not start");
  await field.fill("daily");
  await tab.answer("Save");
  await tab.see("Write an age");
  await checkPage("thresholds");
  await field.fill("/stopped=26h");
  await tab.answer("Save");
  await tab.see("but warnings in 10");
  await tab.page.reload();
  await tab.go("overview", "/stopped/9");
  expect(await tab.card("Applications").getByText("No run has started").count()).toBe(10);
  await tab.go("applications/stopped", "but warnings in 10");
  await tab.press("Thresholds");
  await field.fill("/stopped/misspelt=26h");
  await tab.answer("Save");
  await tab.see("The threshold for /stopped/misspelt matches no scheduled job");
  await tab.see("Found 10 applications, but none for 1 threshold");
});
