import { mkdirSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startBrokenShop } from "../../test/support/applications.ts";
import { launchChromium, Tab, WIDE } from "../../test/support/dashboard/browser.ts";
import { DashboardFixture } from "../../test/support/dashboard/dashboard-fixture.ts";
import { ALICE, createMany, createSampleTree } from "../../test/support/dashboard/sample-tree.ts";
import { startTraffic } from "./traffic.ts";

/** The shortest period of the charts, and two samples more. */
const CHART_MS = 130_000;

/** Generates the screenshots for the README and the manual. */
export async function run(): Promise<void> {
  await using fixture = await DashboardFixture.start("menagerie");
  const { alice, workers } = await createSampleTree(fixture);
  // A child list near `jute.maxbuffer` would put a warning on every page.
  await createMany(alice, 20_000);
  await alice.deleteAll("/odd");
  using _traffic = startTraffic(workers);
  await sleep(CHART_MS);
  const leader = await fixture.ensemble.leader();
  await using browser = await launchChromium();
  await using tab = await Tab.open(browser, fixture.urlOf((leader.sid % 3) + 1), { colorScheme: "dark" });
  await tab.go("metrics", "Fsync");
  await tab.press("2 min");
  await save(tab, "metrics");

  await tab.page.emulateMedia({ colorScheme: "light" });
  await tab.go("tree/vault");
  await tab.signIn(ALICE);
  await tab.go("tree/config", "checkout");
  await tab.go("tree/locks/billing");
  await tab.see("127.0.0.1", "Lock or election");
  await save(tab, "tree");

  await tab.go("overview", "Leads");
  await leader.kill();
  await fixture.ensemble.leaderOtherThan(leader.sid);
  await sleep(10_000);
  await fixture.ensemble.startAll();
  await fixture.ensemble.leader();
  await sleep(12_000);
  await tab.page.setViewportSize({ width: 1280, height: 1050 });
  await save(tab, "overview");

  // Last, because these problems would appear on the Overview too.
  await startBrokenShop(await fixture.client({ name: "shop-1" }), "/shop");
  await sleep(5000);
  await tab.page.setViewportSize(WIDE);
  await tab.go("applications/shop", "3 dead letters");
  await save(tab, "applications");
}

/** The screenshots ship in the package, and WebP is a third of the size of PNG. */
async function save({ page }: Tab, name: string): Promise<void> {
  await page.mouse.move(0, 0);
  await page.locator("body", { hasNotText: /Checking|p99\s*0\sms/ }).waitFor();
  const devTools = await page.context().newCDPSession(page);
  const { data } = await devTools.send("Page.captureScreenshot", { format: "webp", quality: 90 });
  const file = `docs/images/dashboard-${name}.webp`;
  mkdirSync("docs/images", { recursive: true });
  writeFileSync(file, data, "base64");
  console.log(file);
  if (!(await page.textContent("body"))?.includes("Healthy")) {
    console.error("This picture does not show a healthy ensemble. Take it again on an idle machine.");
    process.exitCode = 1;
  }
}
