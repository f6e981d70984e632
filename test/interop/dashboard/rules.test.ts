import { expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { launchChromium, NARROW, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

test("an administrator blocks a client with one click, and tries and enforces a suggested rule", async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  await runMenagerie(["init-admin", "root", "--server", fixture.ensemble.connectString], {
    readInput: async () => Buffer.from("s3cr3t\n"),
  });
  // The dashboard is that of server 1, and the two users are clients of servers 2 and 3.
  await fixture.client();
  const kafka = await fixture.client({ auth: [{ scheme: "digest", auth: "kafka:s3cr3t" }] });
  const other = await fixture.client({ auth: [{ scheme: "digest", auth: "<b>batch:s3cr3t" }] });
  const outcome = async () => {
    await other.sync().catch(() => undefined);
    return other.set("/kafka", "x").then(
      () => "OK",
      ({ code }) => code,
    );
  };
  await kafka.create("/kafka");

  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("rules", "Only an administrator");
  expect(await tab.page.locator("main code").innerText()).toBe("menagerie init-admin USER");
  await tab.signIn({ user: "root", password: "s3cr3t" });
  await tab.see("subtree /kafka write=digest:kafka:", "Suggestions");
  await tab.press("Try");
  await tab.answer("Add rule", { Comment: "Only Kafka writes" });
  await tab.see("Report only", "In effect");
  expect(await outcome()).toBe("OK");
  await tab.see("digest:<b>batch", "Rule 0 would have rejected");
  expect(await tab.violations()).toEqual([]);

  await tab.go("traffic");
  await tab.press("Block identity digest:<b>batch");
  await tab.see("Rule 1 blocks identity digest:<b>batch for one hour");
  expect(await outcome()).toBe("NOAUTH");
  expect(await tab.violations()).toEqual([]);
  await tab.go("rules", "Blocked from the Traffic page");
  await tab.press("Add rule");
  await tab.answer("Add rule", { Rule: "identity digest:<b>batch block" });
  await tab.press("Add rule");
  await tab.answer("Add rule", { Rule: "identity digest:bacth block", "Expires after": "999999999999d" });
  await tab.see("from 1s to 3650d");
  await tab.answer("Add rule", { "Expires after": "1h" });
  await tab.see("Rule 3 matches no connected client");
  await tab.go("traffic");
  await tab.see("Blocked by rule 1 and 2", "Top clients");
  await tab.press("Unblock identity digest:<b>batch");
  await tab.see("Rules 1 and 2 have been removed");
  expect(await outcome()).toBe("OK");

  await tab.page.setViewportSize(NARROW);
  await tab.go("rules");
  await tab.see("Matches no connected client", "In effect");
  await tab.press("Remove rule 3");
  await tab.answer("Remove");
  await tab.press("Enforce rule 0");
  await tab.answer("Enforce");
  await tab.see("Enforced", "In effect");
  expect(await outcome()).toBe("NOAUTH");
  expect(await tab.violations()).toEqual([]);
  await tab.press("Add rule");
  await tab.answer("Add rule", { Rule: "subtree /kafka read=sasl:misspelt" });
  await tab.see("would lock out of /kafka");
  await tab.page.getByLabel("Lock those clients out").check();
  await tab.answer("Add rule");
  await tab.see("admits sasl:misspelt, which no server knows");
  await tab.press("Remove rule 5");
  await tab.answer("Remove");
  await tab.press("Remove rule 4");
  await tab.answer("Remove");
  await tab.see("No rules");
  expect(tab.problems).toEqual([]);
}, 240_000);
