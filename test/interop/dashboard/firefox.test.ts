// Playwright cannot drive Debian's Firefox, so this test uses Puppeteer.

import { createRequire } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startBrokenShop } from "../../support/applications.ts";
import { browserPath, TIMEOUT_MS, WIDE } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { createSampleTree } from "../../support/dashboard/sample-tree.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

const puppeteer = createRequire(join(REPOSITORY, "dev-tools/package.json"))("puppeteer-core");

test("Firefox shows every page, and saves an edit", async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  const { alice, workers } = await createSampleTree(fixture);
  await startBrokenShop(alice, "/shop");
  await alice.create("/note", { data: "the old text" });
  const executablePath = browserPath("firefox-esr", "FIREFOX");
  const browser = await puppeteer.launch({ browser: "firefox", executablePath, defaultViewport: WIDE });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  const problems: string[] = [];
  page.on("pageerror", (error: Error) => problems.push(String(error.stack)));
  page.on(
    "console",
    (line: { type(): string; text(): string }) => line.type() === "error" && problems.push(line.text()),
  );
  const see = (text: string) =>
    expect.poll(() => page.evaluate("document.body.innerText"), { timeout: TIMEOUT_MS }).toContain(text);
  const press = (label: string) =>
    page.locator(`::-p-xpath((//button[normalize-space()="${label}"])[last()])`).click();

  await page.goto(fixture.urlOf(1));
  for (const [route, text] of Object.entries({
    overview: "Leads, with 2 followers in sync",
    applications: "/shop/orders",
    "applications/shop/orders": "410 Gone",
    "tree/locks/billing": "1 holding, 2 waiting",
    sessions: "Blocking 2",
    [`sessions/${workers[0]!.session!.id}`]: "Not waiting for any lock",
    traffic: "The busiest clients",
    rules: "administrator",
    live: "Changes as they commit",
    metrics: " MiB",
    configuration: "zoo.cfg:",
    "tree/note": "the old text",
  })) {
    await page.evaluate(`location.hash = "#/${route}"`);
    await see(text);
    expect(await page.evaluate("document.documentElement.scrollWidth > innerWidth"), route).toBe(false);
  }

  await press("Edit");
  await press("Edit without a password");
  await page.locator("dialog >>> .cm-content").click();
  await page.keyboard.press("End");
  await page.keyboard.type(", edited");
  await press("Review");
  await see("Save");
  await page.keyboard.press("Escape");
  await press("Keep editing");
  await press("Save");
  await page.waitForSelector("dialog", { hidden: true });
  await alice.sync();
  expect([(await alice.getText("/note")).value, problems]).toEqual(["the old text, edited", []]);
});
