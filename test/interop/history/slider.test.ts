import { expect, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

test("the slider moves a deleted subtree through time", async () => {
  await using fixture = await DashboardFixture.start("menagerie", { config: { "audit.enable": true } });
  const zk = await fixture.client();
  await zk.multi([
    op.create("/shop"),
    op.create("/shop/db", { data: "host=db1\npool=10\n" }),
    op.create("/shop/motd", { data: "<b>hi</b>" }),
  ]);
  await zk.set("/shop/db", "host=db2\npool=10\n");
  await zk.multi(["/shop/db", "/shop/motd", "/shop"].map((path) => op.delete(path)));
  await using browser = await launchChromium();
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("tree/shop", "Znode not found");
  await tab.press("History");
  await tab.see("did not exist", "Subtree");
  await tab.see(`by session ${zk.session!.id}`, "Change");
  await tab.page.getByRole("slider").press("ArrowLeft");
  await tab.see("host=db2", "Subtree");
  await tab.see("<b>hi</b>", "Subtree");
  expect(await tab.card("Change").locator("del").textContent()).toBe("host=db1\n");
  expect(await tab.violations()).toEqual([]);
  await tab.press("Earlier");
  await tab.see("host=db1", "Subtree");
  await tab.page.getByRole("slider").press("Home");
  await tab.see("did not exist", "Subtree");
  await tab.press("Back to the present");
  await tab.see("Znode not found");
}, 240_000);
