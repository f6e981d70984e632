import { expect, onTestFinished, test } from "vitest";
import { Lock } from "../../../src/recipes/index.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

test("a member's dashboard shows an ensemble that Apache leads, edits through it, and sees it replaced", async () => {
  await using fixture = await DashboardFixture.start(["menagerie", "menagerie", "apache-3.9"], {}, 3);
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  // The clients connect to the servers in turn, so the holder is Apache's.
  const [waiter, , holder] = [await fixture.client(), await fixture.client(), await fixture.client()];
  await new Lock(holder, "/lock").acquire();
  await waiter.create("/lock/lock-", { mode: "ephemeral-sequential" });
  await using tab = await Tab.open(browser, fixture.urlOf(1));

  await tab.go("overview", "Leads, with 2 followers in sync");
  await tab.see("Apache 3.9", "Server 3");
  await tab.see(/at least .* ago, won by Server 3/);
  expect(await tab.violations()).toEqual([]);
  await tab.go("sessions", "Blocking 1");
  expect(await tab.page.getByRole("row", { name: "Blocking 1" }).innerText()).toContain("Server 3");
  await tab.go("traffic", "No traffic data from Server 3");
  await tab.go("configuration");
  await tab.press("Server 3");
  await tab.see("Apache servers do not report all options");

  await tab.go("tree/lock");
  await tab.press("Sign in");
  await tab.answer("Edit without a password");
  await tab.press("Edit");
  await tab.answer("Review", { Data: "edited" });
  await tab.answer("Save");
  await tab.page.locator("dialog").waitFor({ state: "detached" });
  expect((await holder.getText("/lock")).value).toBe("edited");

  await fixture.ensemble.kill(3);
  await tab.go("overview", "Server 3 is unreachable");
  await tab.see(new RegExp(`ago, won by Server ${(await fixture.ensemble.leader()).sid}`));
  expect(tab.problems).toEqual([]);
});
