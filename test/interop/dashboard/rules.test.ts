import { expect, onTestFinished, test } from "vitest";
import { removeRules } from "../../../src/actions/rules.ts";
import { connect } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { launchChromium, NARROW, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { freePort } from "../../support/free-port.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";

test("an administrator blocks a client, and tries and enforces a suggested rule", async () => {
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
  await tab.see(`menagerie init-admin USER --server ${fixture.ensemble.member(1).address}`);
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
  await tab.see("It covers no other client");
  await tab.answer("Block");
  await tab.see("Rule 1 blocks identity digest:<b>batch for one hour");
  expect(await outcome()).toBe("NOAUTH");
  expect(await tab.violations()).toEqual([]);
  await tab.go("rules", "Blocked from the Traffic page");
  await tab.press("Add rule");
  await tab.answer("Add rule", { Rule: "identity digest:<b>batch block" });
  await tab.see("Rule 2 is the same as rule 1");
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
  // The row of rule 3, which is enforced too, stays until the page has polled again.
  await tab.page.getByRole("row", { name: /subtree \/kafka .* Enforced/ }).waitFor();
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

test("the block of an address first names the other clients there, and again if one has appeared", async () => {
  const port = await freePort();
  await using server = await startServerProcess("menagerie", {
    config: { "admin.enableServer": true, "admin.serverAddress": "127.0.0.1", "admin.serverPort": port },
  });
  await runMenagerie(["init-admin", "root", "--server", server.address], {
    readInput: async () => Buffer.from("s3cr3t\n"),
  });
  const active = async (user?: string) => {
    const client = await connect(
      server.address,
      user ? { auth: [{ scheme: "digest", auth: `${user}:s3cr3t` }] } : {},
    );
    await client.get("/");
    return client;
  };
  await using _anonymous = await active();
  await using batch = await active("batch");
  await using root = await active("root");
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  await using tab = await Tab.open(browser, `http://127.0.0.1:${port}/`);
  await tab.go("tree");
  await tab.signIn({ user: "root", password: "s3cr3t" });
  await tab.go("traffic", "This dashboard");
  await tab.see("digest:root", "Top clients");
  expect(
    await tab.page
      .getByRole("row", { name: /digest:root|This dashboard/ })
      .getByRole("button")
      .count(),
  ).toBe(0);

  await tab.press("Block address 127.0.0.1");
  await tab.see("It also blocks 1 other client");
  const others = () =>
    tab.page.getByRole("list", { name: "Other clients" }).getByRole("listitem").allInnerTexts();
  expect([await others(), await tab.violations()]).toEqual([["127.0.0.1 digest:batch"], []]);
  await using _billing = await active("billing");
  await tab.answer("Block");
  await tab.see("Nothing was blocked");
  expect(await others()).toEqual(["127.0.0.1 digest:batch", "127.0.0.1 digest:billing"]);
  await batch.get("/");
  await tab.answer("Block");
  await tab.see("Rule 0 blocks address 127.0.0.1");
  await expect(batch.get("/")).rejects.toMatchObject({ code: "NOAUTH" });

  await tab.go("rules");
  await tab.press("Add rule");
  await tab.answer("Add rule", { Rule: "identity digest:nobody block" });
  await tab.see("Rule 1 matches no connected client");
  await removeRules(root, ["0", "1"]);
  await tab.see("No rules");
  expect([await tab.page.getByText("Rule 1 matches").count(), tab.problems]).toEqual([0, []]);
});
