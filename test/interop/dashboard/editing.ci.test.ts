import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type Client, digestAcl, formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { HTML } from "../../support/dashboard/sample-tree.ts";

/** Editing, browsing and restoring in Chromium. All tests share one tab, which the first one signs in. */
let fixture: DashboardFixture;
let browser: Browser;
let zk: Client;
let tab: Tab;

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  zk = await fixture.client();
  browser = await launchChromium();
  tab = await Tab.open(browser, fixture.urlOf(1));
}, 240_000);

// A content security policy violation counts as an error too.
afterEach(() => expect(tab.problems.splice(0)).toEqual([]));

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

const stored = async (path: string): Promise<string> => Buffer.from((await zk.get(path)).data!).toString();
const closed = () => tab.page.locator("dialog").waitFor({ state: "detached" });
const names = () => tab.card("Children").locator("td:first-child a").allInnerTexts();
const POLL = { timeout: 30_000 };

async function keys(...presses: string[]): Promise<void> {
  for (const key of presses) await tab.page.keyboard.press(key);
}

/** Reaches a control with the Tab key alone, and presses a key on it. */
async function tabTo(role: "button" | "checkbox" | "link", name: string, key = "Enter"): Promise<void> {
  const scope = (await tab.page.locator("dialog").count()) > 0 ? tab.page.getByRole("dialog") : tab.page;
  const control = scope.getByRole(role, { name, exact: true }).first();
  await control.waitFor();
  for (let presses = 0; (await control.and(tab.page.locator(":focus")).count()) === 0; presses++) {
    expect(presses, `Tab reaches ${name}`).toBeLessThan(80);
    await keys("Tab");
  }
  await keys(key);
}

test("a newcomer edits JSON with the keyboard and without a password", async () => {
  await zk.create("/app", { data: '{"id":9007199254740993,"pool":10}\r\n' });
  const scripts: string[] = [];
  tab.page.on("request", (request) => request.url().endsWith(".js") && scripts.push(request.url()));
  await tab.go("tree/app", "9007199254740993");
  expect(scripts).toEqual([`${fixture.urlOf(1)}dashboard.js`]);
  await tab.press("Edit");
  await tab.see("Edit without a password");
  await tabTo("button", "Edit without a password");
  await tab.see("Valid JSON");
  await keys("End", "ArrowLeft", ",");
  await tab.see("Line 1, column 34: Expected a key in double quotes");
  expect(await tab.violations()).toEqual([]);
  await tabTo("button", "Go to error");
  await keys("Backspace", "0");
  await tab.see("Valid JSON");
  await tabTo("button", "Format");
  await tabTo("button", "Review");
  await tab.see("100", "Your change to version 0: fields table");
  expect(await tab.violations()).toEqual([]);
  await tabTo("button", "Save");
  await closed();
  expect(await stored("/app")).toBe('{\r\n  "id": 9007199254740993,\r\n  "pool": 100\r\n}\r\n');
});

test("typing replaces highlighted text even if the editor has not yet seen the selection", async () => {
  await zk.create("/typed", { data: "a=1\nb=1\n" });
  await tab.go("tree/typed");
  await tab.page.getByRole("heading", { name: "typed" }).waitFor();
  await tab.press("Edit");
  await tab.see("Valid properties");
  // The browser reports a new selection in a later task, which input can overtake.
  await tab.page.evaluate(`window.hide = (event) => event.stopPropagation();
    addEventListener("selectionchange", hide, true)`);
  await tab.answer("Review", { Data: "a=mine\nb=1\n" });
  await tab.page.evaluate(`removeEventListener("selectionchange", hide, true)`);
  await tab.answer("Save");
  await closed();
  expect(await stored("/typed")).toBe("a=mine\nb=1\n");
});

test.each([
  ["YAML", `a:\n      b:   010 # ${HTML}\n`, `a:\n  b: 010 # ${HTML}\n`],
  ["XML", "<a><b> \u202e\u00a0</b></a>", "<a>\n  <b> \u202e\u00a0</b>\n</a>"],
  ["properties", "a = 1 \n", "a=1 \n"],
])("the editor recognises and formats %s", async (name, data, expected) => {
  const { path } = await zk.create(`/${name}`, { data });
  await tab.go(`tree${path}`);
  await tab.page.getByRole("heading", { name }).waitFor();
  await tab.press("Edit");
  await tab.see(`Valid ${name}`);
  await tab.answer("Format");
  await tab.answer("Review");
  await tab.see("No field differs");
  await tab.answer("Save");
  await closed();
  expect(await stored(path)).toBe(expected);
});

test("an ACL is applied to children, and a subtree is copied and moved", async () => {
  await zk.createAll("/src/a/b", { data: "deep" });
  await zk.create("/src/session", { mode: "ephemeral" });
  await tab.go("tree/src", "session");
  await tab.press("Edit ACL");
  await tab.see("Apply to children");
  const read = tab.page.getByRole("dialog").getByRole("checkbox", { name: "Read" });
  await read.uncheck();
  await tab.see("There is no administrator, so any client can still read the earlier values");
  await read.check();
  await tab.page.getByText("There is no administrator, so").waitFor({ state: "detached" });
  await tabTo("checkbox", "Write", "Space");
  await tabTo("checkbox", "Apply to children", "Space");
  expect(await tab.violations()).toEqual([]);
  await tabTo("button", "Save");
  await closed();
  expect(formatAcl((await zk.getAcl("/src/a/b")).acl)).toBe("world:anyone:cdra");

  await tab.press("Move to…");
  await tab.page.getByLabel("New path").fill("/moved");
  await keys("Enter");
  await tab.see("Ephemerals stay at the old path");
  await tab.see("Nothing has been written yet");
  await keys("Enter");
  await tab.see("/src: it still has children");
  expect(await tab.violations()).toEqual([]);
  await keys("Escape");
  await closed();
  expect([(await zk.children("/src")).children, await stored("/moved/a/b")]).toEqual([["session"], "deep"]);

  await tab.go("tree/moved/a", "deep");
  await tab.press("Copy to…");
  await tab.answer("Preview");
  await tab.answer("Copy");
  await tab.page.getByRole("heading", { name: "a-copy" }).waitFor();
  expect([await stored("/moved/a/b"), await stored("/moved/a-copy/b")]).toEqual(["deep", "deep"]);
});

test("the table of children sorts, filters and pages, and shows what a sort covers", async () => {
  await zk.multi([
    op.create("/few"),
    op.create("/few/z-lock-0000000001", { data: HTML }),
    op.create("/few/a-lock-0000000002", { data: "xx", mode: "ephemeral" }),
    op.create("/few/dubbo%3A%2F%2Fhost", { data: "xxx" }),
    op.create("/many"),
  ]);
  await tab.go("tree/few");
  await tab.see(HTML, "Children");
  expect(await names()).toEqual(["dubbo://host", "z-lock-0000000001", "a-lock-0000000002"]);
  await tab.card("Children").getByTitle(`Session ${zk.session!.id}`).waitFor();
  await tabTo("button", "Size");
  await expect.poll(names, POLL).toEqual(["a-lock-0000000002", "dubbo://host", "z-lock-0000000001"]);
  await keys("Enter");
  await expect.poll(names, POLL).toEqual(["z-lock-0000000001", "dubbo://host", "a-lock-0000000002"]);
  await zk.delete("/few/z-lock-0000000001");
  await expect.poll(names, POLL).toHaveLength(2);
  expect(await tab.violations()).toEqual([]);

  for (let start = 0; start < 6000; start += 1000)
    await zk.multi(Array.from({ length: 1000 }, (_, at) => op.create(`/many/n${10_000 + start + at}`)));
  await tab.go("tree/many", "Sorting covers only the loaded range, rows 1–5,000");
  await tab.page.getByRole("treeitem", { name: "many", expanded: false }).waitFor();
  await tab.press("Next");
  await tab.see("n10050", "Children");
  await tab.press("Next range");
  await tab.see("n15000", "Children");
  await tab.press("Previous");
  await tab.see("4,951–5,000 of 6,000", "Children");
  await tab.page.getByLabel("Filter children").fill("N15999");
  await tab.see("1–1 of 1 match", "Children");
});

test("a version has a link and can be restored, and so can a deleted subtree", async () => {
  await zk.create("/conf", { data: '{"max":20}' });
  await zk.create("/conf/child", { data: "kept" });
  await zk.set("/conf", '{"max":50}');
  await tab.go("tree/conf", "kept");
  await tab.press("History");
  await tab.see(String(zk.session!.id), "Versions");
  await tab.see("max", "Data: fields table");
  expect(await tab.violations()).toEqual([]);
  await tabTo("link", "Version 0");
  await tab.page.waitForURL(/#\/tree\/conf\?at=0x/);
  await tab.page.reload();
  await tab.see("created", "Change");
  await tabTo("button", "Restore this version");
  await tab.see("Returns the data and the ACL");
  expect(await tab.violations()).toEqual([]);
  await tabTo("button", "Restore");
  await tab.see("kept", "Children");
  expect(await stored("/conf")).toBe('{"max":20}');

  for (const path of ["/conf/child", "/conf"]) await zk.delete(path);
  await tab.press("Restore deleted znode");
  await tab.see("2 znodes");
  await tab.answer("Restore");
  await closed();
  expect([await stored("/conf"), await stored("/conf/child")]).toEqual(['{"max":20}', "kept"]);
});

test("a restore that opens a znode needs a confirmation of its own", async () => {
  for (const path of ["/vault", "/vault/old"]) await zk.create(path);
  await zk.delete("/vault/old");
  await zk.setAcl("/vault", parseAcl("world:anyone:cdra"));
  await tab.go("tree/vault/old");
  await tab.press("Restore deleted znode");
  await tab.see("/vault/old would be open to more clients than the ancestor /vault");
  const dialog = tab.page.getByRole("dialog");
  expect(await dialog.getByRole("button", { name: "Restore", exact: true }).isDisabled()).toBe(true);
  await dialog.getByRole("checkbox", { name: "Give those clients access" }).check();
  await tab.answer("Restore");
  await closed();
  expect(await zk.exists("/vault/old")).not.toBeNull();
});

test("an earlier value returns under the present ACL", async () => {
  await zk.create("/safe", { data: "old" });
  await zk.set("/safe", "new");
  await zk.setAcl("/safe", parseAcl("world:anyone:rwa"));
  await tab.go("tree/safe", "new");
  await tab.press("History");
  await tab.page.getByRole("link", { name: "Version 0" }).click();
  // Until that version has loaded, the button belongs to the one that is still shown.
  await tab.see("Created /safe");
  await tab.press("Restore this version");
  await tab.see("/safe would be open to more clients than now");
  await tab.page.getByRole("checkbox", { name: "Keep the present ACLs" }).check();
  await tab.see("The present ACL of /safe is kept");
  await tab.answer("Restore");
  await closed();
  expect([await stored("/safe"), (await zk.getAcl("/safe")).acl]).toEqual([
    "old",
    parseAcl("world:anyone:rwa"),
  ]);
});

test("a copy or an import below a restricted znode needs a confirmation, or another ACL", async () => {
  await zk.create("/public", { data: "value" });
  await zk.create("/closed", { acl: parseAcl("world:anyone:cdr") });
  const dialog = tab.page.getByRole("dialog");
  const confirm = async (action: string, path: string) => {
    await tab.answer("Preview");
    await tab.see(`${path} would be open to more clients than the ancestor /closed`);
    expect(await dialog.getByRole("button", { name: action, exact: true }).isDisabled()).toBe(true);
    await dialog.getByRole("checkbox", { name: "Give those clients access" }).check();
    await tab.answer(action);
  };
  const beginCopy = async (path: string) => {
    await tab.go("tree/public");
    await tab.press("Copy to…");
    await dialog.getByLabel("New path").fill(path);
  };
  await beginCopy("/closed/confirmed");
  await confirm("Copy", "/closed/confirmed");
  await closed();

  await beginCopy("/closed/own");
  await tab.answer("Preview");
  await tab.see("/closed/own would be open");
  await dialog.getByRole("checkbox", { name: "Give the new znodes another ACL" }).check();
  await dialog.getByLabel("Scheme").selectOption("world");
  await dialog.getByRole("checkbox", { name: "Write" }).uncheck();
  await tab.answer("Preview");
  await tab.see("This is a preview");
  await tab.answer("Copy");
  await closed();
  expect((await zk.getAcl("/closed/own")).acl).toEqual(parseAcl("world:anyone:cdra"));

  await tab.go("tree/closed");
  await tab.press("Import");
  const file = { format: "menagerie-znodes/1", root: "/closed", znodes: [{ path: "/file", data: "value" }] };
  const buffer = Buffer.from(JSON.stringify(file));
  await dialog
    .getByLabel("Exported file")
    .setInputFiles({ name: "a.json", mimeType: "application/json", buffer });
  await confirm("Import", "/closed/file");
  await tab.see("The import is complete");
  await tab.answer("Close");
  expect([await stored("/closed/confirmed"), await stored("/closed/file")]).toEqual(["value", "value"]);
});

test("a sign-out that fails says so, and leaves the operator signed in", async () => {
  await tab.page.route("**/api/signOut", (route) => route.fulfill({ body: "Bad gateway" }), { times: 1 });
  await tab.press("Sign out");
  await tab.see("you are still signed in");
  expect(await tab.page.getByRole("button", { name: "Sign out" }).count()).toBe(1);
  await tab.page.reload();
});

test("a visitor picks among the deletions that a restore may mean", async () => {
  for (const path of ["/shop", "/shop/old", "/shop/db", "/shop/flags"]) await zk.create(path, { data: path });
  for (const path of ["/shop/old", "/shop/db", "/shop"]) await (await fixture.client()).deleteAll(path);
  await tab.go("tree/shop");
  await tab.press("Restore deleted znode");
  await tab.see("It is unclear which deletion you mean");
  const boxes = tab.page.locator("dialog").getByRole("checkbox");
  expect([await boxes.count(), await tab.violations()]).toEqual([4, []]);
  expect(await tab.page.locator("dialog .notice").count()).toBe(0);
  expect(await tab.page.locator("dialog").getByRole("checkbox", { checked: true }).count()).toBe(0);
  await boxes.nth(3).check();
  await tab.answer("Show the plan");
  await tab.see("4 znodes");
  await tab.answer("Pick other deletions");
  await boxes.nth(3).uncheck();
  for (const at of [0, 1]) await boxes.nth(at).check();
  await tab.answer("Show the plan");
  await tab.see("3 znodes");
  await tab.answer("Restore");
  await closed();
  await zk.sync("/");
  expect((await zk.children("/shop")).children.toSorted()).toEqual(["db", "flags"]);
});

test("an export with hidden password hashes is refused, and saves no file", async () => {
  await zk.create("/masked", { acl: [...digestAcl("ann", "pw"), ...parseAcl("world:anyone:r")] });
  const downloads: unknown[] = [];
  tab.page.on("download", (download) => downloads.push(download));
  await tab.go("tree/masked");
  await tab.press("Export");
  await tab.answer("Export");
  await tab.see(/Nothing was exported.*admin permission/);
  await keys("Escape");
  await closed();
  expect(downloads).toEqual([]);
});
