import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { digestAcl, op } from "../../../src/client/index.ts";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import type { Overview } from "../../../src/monitor/types.ts";
import { Lock, Semaphore } from "../../../src/recipes/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { launchChromium, Tab, TIMEOUT_MS } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

/** What the pages say about real servers and clients while these wait, differ, restart and hang. */
let fixture: DashboardFixture;
let browser: Browser;
const WAIT = { timeout: TIMEOUT_MS };

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  browser = await launchChromium();
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

/** The leader's id, and then those of its followers. */
async function serverIds(): Promise<[number, number, number]> {
  const { sid } = await fixture.ensemble.leader();
  return [sid, (sid % 3) + 1, ((sid + 1) % 3) + 1];
}

test("a semaphore's waiter waits for its holders", async () => {
  const [p, q, r] = [await fixture.client(), await fixture.client(), await fixture.client()];
  for (const zk of [p, q]) await new Semaphore(zk, "/limits/s", { maxLeases: 2 }).acquire();
  const waiting = new Semaphore(r, "/limits/s", { maxLeases: 2 }).acquire().catch(() => undefined);
  onTestFinished(async () => void (await Promise.all([waiting, ...[r, p, q].map((zk) => zk.close())])));

  await using tab = await Tab.open(browser, fixture.urlOf(1));
  for (const path of ["/limits/s", "/limits/s/leases", "/limits/s/locks"]) {
    await tab.go(`tree${path}`);
    await tab.see("2 holding, 1 waiting", "Semaphore");
  }
  expect(await tab.violations()).toEqual([]);
  expect(await tab.card("Lock or election").count()).toBe(0);
  await tab.go("sessions", "Blocking 1");
  expect(await tab.violations()).toEqual([]);
  await tab.go(`sessions/${r.session!.id}`);
  await tab.see("/limits/s", "Waiting for");
  expect(await tab.violations()).toEqual([]);
  const { out } = await runMenagerie(["sessions", "list", "--server", fixture.ensemble.connectString]);
  const stateOf = ({ session }: typeof p) => new RegExp(`^${session!.id} .*  (.*)$`, "m").exec(out)?.[1];
  expect([p, q, r].map(stateOf)).toEqual(["blocks 1", "blocks 1", "waits for a lock"]);

  expect(tab.problems).toEqual([]);
});

test("a holder that does nothing is idle in spite of its renewals, and its waiter's page names it", async () => {
  // The holder renews its lease every two seconds.
  await using holder = await fixture.client({ name: "stuck worker", sessionTimeoutMs: 20_000 });
  await using waiter = await fixture.client({ name: "next worker" });
  await new Lock(holder, "/locks/stuck").acquire();
  await waiter.create("/election");
  await waiter.create("/election/n_", { mode: "ephemeral-sequential" });
  await waiter.create("/locks/stuck/lock-", { mode: "ephemeral-sequential" });
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("sessions", "stuck worker");
  const cell = (name: string, column: string) =>
    tab.page.getByRole("row", { name }).locator(`[data-label="${column}"]`).innerText();
  await expect.poll(() => cell("stuck worker", "Idle"), WAIT).toMatch(/\b\d\d s$/);
  expect(await cell("stuck worker", "Requests/s")).toBe("0");
  expect(await tab.page.getByRole("row", { name: "next worker" }).innerText()).toMatch(/Leader\s*Waiting/);
  await tab.go(`sessions/${waiter.session!.id}`);
  await tab.see("stuck worker (127.0.0.1:", "Waiting for");
});

test("Live keeps its changes while a link is followed, but not for the next visitor", async () => {
  await using zk = await fixture.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  await zk.create("/kept", { acl: digestAcl("ann", "s3cr3t") });
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("tree/kept", "Permission denied");
  await tab.signIn({ user: "ann", password: "s3cr3t" });
  await tab.go("live", "Pause");
  await tab.page.getByLabel("Filter by path").fill("/kept");
  await zk.set("/kept", "the first value");
  await tab.see("the first value");
  // These push the change out of the server's recent ones.
  await zk.create("/noise");
  for (const round of [1, 2, 3]) {
    await zk.multi(Array.from({ length: 800 }, () => op.set("/noise", "")));
    await zk.set("/kept", `round ${round}`);
    await tab.see(`round ${round}`);
  }
  await tab.card("Changes").getByRole("link", { name: "/kept", exact: true }).first().click();
  await tab.see("Content");
  await zk.set("/kept", "meanwhile");
  await tab.page.goBack();
  await tab.see("meanwhile", "Changes");
  expect(await tab.card("Changes").innerText()).toContain("the first value");
  await tab.press("Sign out");
  await tab.see("No change matches the filters");
});

test("after a sign-in has ended, Live keeps its changes only for the same user", async () => {
  await using zk = await fixture.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  await zk.create("/private", { acl: digestAcl("ann", "s3cr3t") });
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("tree/private", "Permission denied");
  await tab.signIn({ user: "ann", password: "s3cr3t" });
  await tab.go("live", "Pause");
  await zk.set("/private", "for ann only");
  await tab.see("for ann only");
  const changesAfterRenewalBy = async (user: string) => {
    const token = await tab.page.evaluate<string>("sessionStorage.getItem('menagerie.token')");
    await new DashboardCaller(fixture.adminPorts[0]!, { [TOKEN_HEADER]: token }).call("signOut");
    await tab.press("Sign in again");
    await tab.answer("Sign in", { User: user, Password: "s3cr3t" });
    await tab.see("Sign out");
    await zk.create(`/seen-by-${user}`);
    await tab.see(`/seen-by-${user}`, "Changes");
    return tab.card("Changes").innerText();
  };
  expect(await changesAfterRenewalBy("ann")).toContain("for ann only");
  expect(await changesAfterRenewalBy("bob")).not.toContain("for ann only");
});

test("a follower's restart is no election, leaves a gap on Live, and marks its changed option everywhere", async () => {
  const [leader, follower] = await serverIds();
  await using zk = await fixture.client();
  await using tab = await Tab.open(browser, fixture.urlOf(follower));
  await using overview = await Tab.open(browser, fixture.urlOf(leader));
  await overview.go("overview", `won by Server ${leader}`);
  await tab.go("live", /Waiting for changes|Mute/);
  await tab.page.getByLabel("Filter by path").fill("/orders");
  for (const path of ["/orders-old", "/orders"]) await zk.create(path);
  await tab.card("Changes").getByRole("link", { name: "/orders", exact: true }).waitFor();
  expect(await tab.card("Changes").innerText()).not.toContain("orders-old");
  await tab.card("Changes").getByRole("link", { name: "/orders", exact: true }).click();
  await tab.see("Content");
  await tab.page.goBack();
  expect(await tab.page.getByLabel("Filter by path").inputValue()).toBe("/orders");
  await tab.see("Pause");

  await fixture.ensemble.kill(follower);
  fixture.ensemble.member(follower).configure({ maxClientCnxns: 10 });
  await overview.see(`Server ${follower} is unreachable`, "Health");
  await fixture.ensemble.startMembers(follower);
  await tab.see("may be missing");
  expect(await tab.violations()).toEqual([]);
  await overview.see("maxClientCnxns=10", "Health");
  await overview.see(`won by Server ${leader}`);
  expect(await overview.violations()).toEqual([]);
  await tab.go("configuration", "All members should agree");
  expect(await tab.card("Options").locator("tbody tr").first().innerText()).toContain("maxClientCnxns");
  expect(await tab.violations()).toEqual([]);
});

test("neither a transfer nor a leader that hangs leads to the advice to recover", async () => {
  const [first, successor, watcher] = await serverIds();
  const caller = new DashboardCaller(fixture.adminPorts[watcher - 1]!);
  const advice = new Set<string>();
  const leaders = async (): Promise<(number | undefined)[]> => {
    const { members, findings }: Overview = await caller.call("overview");
    for (const finding of findings) advice.add(finding.advice);
    return members.filter(({ role }) => role === "leader").map(({ serverId }) => serverId);
  };
  await expect.poll(leaders, WAIT).toEqual([first]);
  const transfer = runMenagerie([
    "leader",
    "transfer",
    String(successor),
    "--server",
    fixture.ensemble.connectString,
  ]);
  await expect.poll(leaders, WAIT).toEqual([successor]);
  expect(await transfer).toMatchObject({ code: 0 });

  await using tab = await Tab.open(browser, fixture.urlOf(watcher));
  await tab.go("overview", "Leads, with 2 followers in sync");
  fixture.ensemble.member(successor).pause();
  onTestFinished(() => fixture.ensemble.member(successor).resume());
  await expect.poll(leaders, WAIT).toEqual([expect.toBeOneOf([first, watcher])]);
  await tab.see(`Server ${successor} is unreachable`, "Health");
  expect(await tab.violations()).toEqual([]);
  expect([...advice].filter((text) => text.includes("menagerie recover"))).toEqual([]);
});
