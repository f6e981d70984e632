// Every page and znode dialog of the dashboard in Chromium, on a wide tree with long names and values outside ASCII.
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { launchChromium, NARROW, Tab, WIDE } from "../../support/dashboard/browser.ts";
import {
  ADMIN,
  ELECTION,
  NAME,
  PATH,
  QUEUE,
  ROOT,
  SPLIT_CHARACTER,
  VALUE,
  VALUE_START,
  wideTree,
} from "../../support/wide-tree.ts";

const NAME_START = NAME.slice(0, 10);
const OVERFLOW = `[document.documentElement, ...document.querySelectorAll("dialog")]
  .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.tagName)`;

const tree = wideTree(300);
let browser: Browser;
let tab: Tab;

beforeAll(async () => {
  browser = await launchChromium();
  tab = await Tab.open(browser, `http://127.0.0.1:${tree().adminPort}/`);
  await tab.go("overview");
  await tab.signIn(ADMIN);
});
afterEach(() => tab.page.keyboard.press("Escape"));
afterAll(() => browser?.close());

async function expectIntact(): Promise<void> {
  const lines = (await tab.page.locator("body").innerText()).split("\n");
  expect
    .soft(
      lines.filter((line) => SPLIT_CHARACTER.test(line)),
      "split characters",
    )
    .toEqual([]);
  for (const size of [NARROW, WIDE]) {
    await tab.page.setViewportSize(size);
    expect.soft(await tab.page.evaluate(OVERFLOW), `overflow at ${size.width} pixels`).toEqual([]);
  }
  expect(tab.problems.splice(0)).toEqual([]);
}

/** A key starts with the title of its page. */
const VIEWS: Record<string, () => Promise<void>> = {
  Overview: () => tab.go("overview", NAME_START),
  Applications: () => tab.go("applications", "1 dead letter"),
  async "Applications: a queue"() {
    await tab.go(`applications${QUEUE}`);
    await tab.see(VALUE_START, "Dead letters");
  },
  async "Tree: children and their size"() {
    await tab.go(`tree${ROOT}`, VALUE_START);
    await tab.page.getByText("Largest subtrees").first().click();
  },
  "Tree: a value": () => tab.go(`tree${PATH}`, VALUE),
  "Tree: an election": () => tab.go(`tree${ELECTION}`, /^Leader$/),
  async "Tree: history"() {
    await tab.go(`tree${PATH}`, VALUE);
    await tab.press("History");
    await tab.see(VALUE_START, "Change");
  },
  async "Tree: a search"() {
    await tab.go("tree");
    await tab.search("名称");
    await tab.see(/Searched \d+ znodes/);
  },
  Sessions: () => tab.go("sessions", String(tree().zk.session!.id)),
  "Sessions: one session": () => tab.go(`sessions/${tree().zk.session!.id}`, NAME_START),
  Traffic: () => whileWriting(tab.go("traffic", ROOT)),
  async Rules() {
    const caller = new DashboardCaller(tree().adminPort);
    await caller.signIn(ADMIN);
    await caller.call("addRule", { rule: `subtree ${PATH} write=ip:127.0.0.1`, mode: "report-only" });
    await tab.go("rules", `subtree ${PATH}`);
  },
  Live: () => whileWriting(tab.go("live", VALUE_START)),
  Metrics: () => tab.go("metrics", /^[\d.]+ MiB$/),
  Configuration: () => tab.go("configuration", "preAllocSize"),
};

/** For the pages that show only what happens while they are open. */
async function whileWriting(shown: Promise<void>): Promise<void> {
  const timer = setInterval(() => void tree().zk.set(PATH, VALUE), 100);
  await shown.finally(() => clearInterval(timer));
}

test.each(Object.entries(VIEWS))("%s", async (_, show) => {
  await show();
  await expectIntact();
});

test("every page has a case", async () => {
  const titles = await tab.page.getByRole("navigation", { name: "Pages" }).getByRole("link").allInnerTexts();
  expect(new Set(Object.keys(VIEWS).map((key) => key.split(":")[0]))).toEqual(new Set(titles));
});

test.each([
  "New child",
  "Edit",
  "Edit ACL",
  "Copy to…",
  "Move to…",
  "Set quota",
  "Import",
  "Export",
  "Delete",
])("the dialog %s", async (button) => {
  await tab.go(`tree${PATH}`, VALUE);
  await tab.press(button);
  await tab.page.getByRole("dialog").waitFor();
  await expectIntact();
});
