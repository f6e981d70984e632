import { expect, onTestFinished, test } from "vitest";
import { connect, parseAcl } from "../../../src/client/index.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { ALICE, createSampleTree } from "../../support/dashboard/sample-tree.ts";

test("an operator makes a follower the leader, after a confirmation", { timeout: 180_000 }, async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  await createSampleTree(fixture);
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const leader = await fixture.ensemble.leader();
  const successor = (leader.sid % 3) + 1;
  // The write goes through the dashboard's server, so that server has applied it by the time it replies.
  await using admin = await connect(fixture.ensemble.member(successor).address);
  const setRootAcl = (acl: string) => admin.setAcl("/", parseAcl(acl));
  await using tab = await Tab.open(browser, fixture.urlOf(successor));
  const button = tab.card(`Server ${successor}`).getByRole("button", { name: "Make leader" });
  await tab.go("overview", "Leads, with 2 followers in sync");
  expect(await button.count()).toBe(0);
  await tab.go("tree/vault");
  await tab.signIn(ALICE);
  await tab.go("overview", "Leads, with 2 followers in sync");

  await setRootAcl("world:anyone:ra");
  await button.click();
  await tab.see(`Make Server ${successor} the leader`);
  expect(await tab.violations()).toEqual([]);
  await tab.answer("Transfer leadership");
  await tab.see("Sign in as a user who has all permissions on /.");
  expect(await leader.serverMode()).toBe("leader");

  await setRootAcl("world:anyone:cdrwa");
  await tab.answer("Transfer leadership");
  await tab.see(`server ${leader.sid} handed leadership over to server ${successor}`);
  await tab.answer("Close");
  await tab.see("Leads, with 2 followers in sync", `Server ${successor}`);
  expect(tab.problems).toEqual([]);
});
