import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { launchChromium, NARROW, Tab, WIDE } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

/** The rule for PATH.schema.json in Chromium. All tests share one tab, which the first one signs in. */
let fixture: DashboardFixture;
let browser: Browser;
let zk: Client;
let tab: Tab;
let workers = 0;

const SCHEMA = { type: "object", properties: { fee: { type: "number" } }, required: ["fee"] };
const GOOD = '{\n  "currency": "EUR",\n  "fee": 3\n}';
const BAD = GOOD.replace("3", '"3"');
const REASON = "/fee must be a number, not a string";

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  zk = await fixture.client();
  await zk.createAll("/shop/config", { data: GOOD });
  await zk.create("/plain", { data: BAD });
  await zk.putJson("/shop/config.schema.json", SCHEMA);
  await zk.putJson("/shop/new.schema.json", SCHEMA);
  browser = await launchChromium();
  tab = await Tab.open(browser, fixture.urlOf(1));
  tab.page.on("worker", () => workers++);
}, 120_000);

// A content security policy violation counts as an error too.
afterEach(() => expect(tab.problems.splice(0)).toEqual([]));

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

const stored = async (path: string) => (await zk.getText(path)).value;
const dialog = () => tab.page.getByRole("dialog");
const editor = () => dialog().getByLabel("Data", { exact: true });
const closed = () => tab.page.locator("dialog").waitFor({ state: "detached" });
const marked = () =>
  expect.poll(
    () =>
      dialog()
        .locator(".cm-issue")
        .allInnerTexts()
        .then((parts) => parts.join("")),
    { timeout: 30_000 },
  );

async function save(text: string): Promise<void> {
  await tab.answer("Review", { Data: text });
  await tab.answer("Save");
  await closed();
}

test("without a schema, the validator is not loaded", async () => {
  await tab.go("tree/plain", "currency");
  await tab.press("Edit");
  await tab.answer("Edit without a password");
  await save(`${BAD}\n`);
  expect(workers).toBe(0);
});

test("the editor marks the field while the user types, and keeps the text after a refusal", async () => {
  await tab.go("tree/shop/config", "currency");
  await tab.press("Edit");
  await editor().fill(BAD);
  await tab.see(REASON);
  await marked().toBe('"fee": "3"');
  await tab.answer("Review");
  await tab.see(`Nothing was saved. /shop/config does not match /shop/config.schema.json: ${REASON}.`);
  expect(await editor().innerText()).toBe(BAD);
  expect(await stored("/shop/config")).toBe(GOOD);
  await tab.page.setViewportSize(NARROW);
  expect(await tab.violations()).toEqual([]);
  await tab.page.setViewportSize(WIDE);
  await editor().fill("{}");
  await tab.see("/fee must be present");
  await marked().toBe("{");
  await editor().fill('{"fee":4}');
  await tab.see("Valid JSON");
  await save('{"fee":4}');
  expect(await stored("/shop/config")).toBe('{"fee":4}');
});

test("a value that another client has broken is marked on its page, and on that of its schema", async () => {
  await zk.set("/shop/config", BAD);
  await tab.see(REASON, "Data");
  await tab.go("tree/shop/config.schema.json", "required");
  await tab.see(REASON, "Data");
  await zk.set("/shop/config", GOOD);
  await tab.page.getByText(REASON).waitFor({ state: "detached" });
});

test("a catastrophic pattern is ended, and the page stays usable", async () => {
  await tab.press("Edit");
  await editor().fill('{"type":"nubmer"}');
  await marked().toBe('"type":"nubmer"');
  await zk.putJson("/shop/config", { fee: 3, name: `${"a".repeat(60)}!` });
  await tab.answer("Review", { Data: '{"properties":{"name":{"pattern":"^([a-z0-9]+-?)+$"}}}' });
  await editor().fill("{");
  await tab.see("Line 1, column 2");
  await tab.see("was ended after 5 s");
  await save(JSON.stringify(SCHEMA, null, 1));
});

test("a new child, a copy and an import are checked too", async () => {
  await tab.go("tree/shop");
  await tab.press("New child");
  await tab.answer("Create", { Name: "new", Data: BAD });
  await tab.see(`Nothing was created. /shop/new does not match /shop/new.schema.json: ${REASON}.`);
  await tab.answer("Cancel");

  await tab.go("tree/plain");
  await tab.press("Copy to…");
  await tab.answer("Preview", { "New path": "/shop/new" });
  await tab.see("Nothing was copied. /shop/new does not match");
  await tab.answer("Cancel");

  await zk.set("/shop/config", BAD);
  await tab.go("tree/shop");
  await tab.press("Copy to…");
  await tab.answer("Preview");
  await tab.see("Nothing was copied. /shop-copy/config does not match");
  await tab.answer("Cancel");

  await tab.press("Import");
  const file = JSON.stringify({
    format: "menagerie-znodes/1",
    root: "/shop",
    znodes: ["/a", "/b", "/new"].map((path) => ({ path, data: BAD })),
  });
  await dialog()
    .getByLabel("Exported file")
    .setInputFiles({ name: "shop.json", mimeType: "application/json", buffer: Buffer.from(file) });
  await tab.answer("Preview");
  await tab.see("Nothing was imported. /shop/new does not match");
  expect([await zk.exists("/shop/new"), await zk.exists("/shop-copy")]).toEqual([null, null]);
});
