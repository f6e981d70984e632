import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { ALICE, createSampleTree, type SampleClients } from "../../support/dashboard/sample-tree.ts";

/** What an operator does in an incident, in one tab on a follower's dashboard. The tests build on each other. */
let fixture: DashboardFixture;
let browser: Browser;
let sample: SampleClients;
let tab: Tab;
const WAIT = { timeout: 45_000 };

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  sample = await createSampleTree(fixture);
  browser = await launchChromium();
  tab = await Tab.open(browser, fixture.urlOf(((await fixture.ensemble.leader()).sid % 3) + 1));
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

async function activate(role: "link" | "button", name: string | RegExp): Promise<void> {
  await tab.page.getByRole(role, { name, exact: true }).first().focus();
  await tab.page.keyboard.press("Enter");
}

test("the Overview leads to each application's view and to the busiest clients", async () => {
  await tab.go("overview", "2 brokers, 1 topic");
  // On a busy machine the servers report real pauses.
  await expect.poll(() => tab.page.title(), WAIT).toMatch(/^(Healthy|⚠ Degraded) · Overview · Menagerie$/);
  await activate("link", "Topics");
  await tab.see("1 under-replicated", "Kafka topics");
  await tab.go("tree/hbase/master");
  await tab.see("16000", "HBase value");
  await activate("link", "Traffic");
  await tab.see("127.0.0.1", "Top clients");
  expect(await tab.violations()).toEqual([]);
});

test("the picture of the tree leads to its largest subtree", async () => {
  await tab.go("tree");
  await tab.see("Widths show approximate memory", "Subtree size");
  expect(await tab.violations()).toEqual([]);
  const largest = tab.page.locator(".icicle a:not(.neutral)").first();
  const title = await largest.getAttribute("title");
  await largest.click();
  await expect.poll(() => tab.page.locator(".icicle a").first().getAttribute("title"), WAIT).toBe(title);
});

test("sessions have names and can be sorted with the keyboard", async () => {
  await tab.go("sessions", "Kafka broker 1");
  const first = () => tab.card("Clients").locator("tbody tr").first().innerText();
  expect(await first()).toContain("Blocking 2");
  await activate("button", "Ephemerals");
  await expect.poll(first, WAIT).toContain("Kafka broker 1");
});

test("Live shows values and mutes a path", async () => {
  await tab.go("live", "Pause");
  await sample.alice.create("/beat", { data: "first beat" });
  await tab.see("first beat", "Changes");
  await activate("button", "Mute /beat");
  await sample.alice.set("/beat", "second beat");
  await sample.alice.create("/quiet", { data: "rare change" });
  await tab.see("rare change", "Changes");
  expect(await tab.card("Changes").innerText()).not.toContain("beat");
  expect(await tab.violations()).toEqual([]);
  await activate("button", "Unmute /beat");
  await tab.see("second beat", "Changes");
});

test("an administrator ends the lock holder's session on each server, after a confirmation", async () => {
  await tab.go("tree/vault");
  await tab.signIn(ALICE);
  for (const [at, worker] of sample.workers.entries()) {
    const expired = worker.when(["expired"], { deadlineMs: WAIT.timeout });
    await tab.go(`sessions/${worker.session!.id}`, "End session");
    await activate("button", "End session");
    await tab.see("releases its locks");
    expect((await sample.alice.exists("/locks/billing"))!.numChildren).toBe(3 - at);
    await tab.page.getByRole("dialog").getByRole("button", { name: "End session" }).press("Enter");
    await expired;
    await tab.see("You have ended this session");
    // A client would otherwise open a new session and queue again.
    await worker.close();
    await sample.alice.sync();
  }
  expect((await sample.alice.exists("/locks/billing"))?.numChildren ?? 0).toBe(0);
  for (const { sid } of fixture.ensemble.members)
    await expect
      .poll(async () => await (await fetch(`${fixture.urlOf(sid)}commands/monitor`)).json(), WAIT)
      .toMatchObject({ outstanding_requests: 0 });
});

test("a failover shows on every page, in the title, in the charts and in the role bars", async () => {
  await tab.go("metrics", "Data size");
  const leader = await fixture.ensemble.leader();
  await leader.kill();
  const next = await fixture.ensemble.leaderOtherThan(leader.sid);
  await tab.see("See the Overview");
  await tab.see(`Server ${next.sid} elected leader`);
  await expect.poll(() => tab.page.title(), WAIT).toBe("⚠ Degraded · Metrics · Menagerie");
  await activate("link", "See the Overview");
  await tab.see(`Server ${leader.sid} is unreachable`, "Health");
  await tab.page
    .getByRole("img", { name: new RegExp(`^Server ${leader.sid}: .*Leader from .*Unreachable from`) })
    .waitFor();
  await tab.page
    .getByRole("img", { name: new RegExp(`^Server ${next.sid}: .*Follower from .*Leader from`) })
    .waitFor();
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});
