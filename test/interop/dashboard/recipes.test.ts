// SCREENSHOTS names a folder that receives a picture of each page.
import { once } from "node:events";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  liveConfig,
  PartitionWorker,
  ScheduledJob,
  ServiceDiscovery,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
import { launchChromium, NARROW, Tab, WIDE } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

let fixture: DashboardFixture;
let browser: Browser;
let tab: Tab;
const QUIET = { onError() {} };

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie", { config: { maxSessionTimeout: 600_000 } });
  browser = await launchChromium();
  tab = await Tab.open(browser, fixture.urlOf(((await fixture.ensemble.leader()).sid % 3) + 1));
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

async function checkPage(name: string): Promise<void> {
  for (const size of [NARROW, WIDE]) {
    await tab.page.setViewportSize(size);
    const { SCREENSHOTS } = process.env;
    if (SCREENSHOTS)
      await tab.page.screenshot({ path: `${SCREENSHOTS}/${name}-${size.width}.png`, fullPage: true });
    expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
  }
}

test("a queue shows its jobs and dead letters", async () => {
  const queue = new WorkerQueue<{ item: string }>(
    await fixture.client({ name: "packer-1" }),
    "/shop/orders",
    QUIET,
  );
  for (const item of ["<b>caviar</b>", "bread", "milk"]) await queue.put({ item });
  await queue.put({ item: "cake" }, { delayMs: 3_600_000 });
  queue.work(
    ({ item }, { signal }) =>
      item === "bread" ? once(signal, "abort") : Promise.reject(new Error("out of stock")),
    { attemptsMax: 1 },
  );
  await tab.go("tree/shop/orders");
  for (const text of ["1 taken, 1 waiting, 1 delayed", "packer-1"]) await tab.see(text, "Queue");
  for (const text of ["out of stock", "<b>caviar</b>"]) await tab.see(text, "Dead letters");
  await checkPage("queue");
});

test("a group shows its workers, their problems and the owners of its partitions", async () => {
  for (const name of ["shop-1", "shop-2"])
    await new PartitionWorker(await fixture.client({ name }), "/shop/outbox", {
      partitions: ["shard-1", "shard-2", "shard-3", "shard-10"],
      identifier: name,
      handler: (partition) => partition === "shard-3" && Promise.reject(new Error("no such table")),
      ...QUIET,
    }).start();
  await tab.go("tree/shop/outbox");
  await tab.see("shard-3 has failed: no such table", "Workers");
  for (const text of ["4 partitions, 1 without an owner", "shop-2"]) await tab.see(text, "Partitions");
  await checkPage("partitions");
});

test("a leaving worker is not green, and a killed one is red although it has a problem", async () => {
  // A real worker is in these states for only a few seconds, so the test writes their znodes.
  const add = async (identifier: string, status: object) => {
    const zk = await fixture.client({ name: identifier, sessionTimeoutMs: 600_000 });
    const list = `/shop/mail/workers/${"0".repeat(32)}`;
    await zk.putJson(list, []);
    await zk.put("/shop/mail/assignments", "");
    const data = JSON.stringify({ identifier, answered: 1, ...status });
    await zk.create(`${list}/${identifier}`, { mode: "ephemeral", data });
    return zk;
  };
  await add("mail-1", {});
  await add("mail-2", { isLeaving: true });
  const killed = await add("mail-3", { notices: [{ problem: "handler-stuck", message: "a handler hangs" }] });
  await killed.close({ session: "keep" });
  await tab.go("tree/shop/mail");
  for (const text of ["Leaving", "Working, disconnected"]) await tab.see(text, "Workers");
  expect(await tab.card("Workers").locator(".good").allInnerTexts()).toEqual(["Working"]);
  await checkPage("workers");
});

test("scheduled jobs show the outcome of their last run", async () => {
  const zk = await fixture.client({ name: "cron-1" });
  const job = (name: string, client = zk) =>
    new ScheduledJob(client, `/shop/jobs/${name}`, { identifier: "cron-1", ...QUIET });
  const due = Date.now();
  await job("report").run(due, () => {});
  await expect(job("invoices").run(due, () => Promise.reject(new Error("disk full")))).rejects.toThrow();
  const lost = await fixture.client();
  await expect(job("cleanup", lost).run(due, () => lost.close())).rejects.toThrow("not held any more");
  await job("backup").run(due, async () => {
    await job("backup").run(due + 60_000, () => {});
    await tab.go("tree/shop/jobs");
    for (const text of ["Succeeded", "disk full", "Lost", "Running", "Last overlap", /cron-1 \(/])
      await tab.see(text, "Scheduled jobs");
    await checkPage("jobs");
  });
  await tab.go("tree/shop/jobs/backup");
  await tab.see("1 job", "Scheduled jobs");
});

test("a killed instance is not green, and its session keeps its name", async () => {
  const register = async (name: string) => {
    const zk = await fixture.client({ name, sessionTimeoutMs: 600_000 });
    await (await new ServiceDiscovery(zk, "/shop/services").start()).register({
      name: "web",
      address: name,
      port: 80,
    });
    return zk;
  };
  await register("web-1");
  const killed = await register("web-2");
  const id = String(killed.session!.id);
  await tab.go("tree/shop/services/web");
  await tab.see(/web-2 \(127/, "Service instances");
  await killed.close({ session: "keep" });
  await tab.see("Enabled, disconnected", "Service instances");
  expect(await tab.card("Service instances").locator(".good").count()).toBe(1);
  await checkPage("instances");
  await tab.go(`sessions/${id}`, "after its last packet");
  await tab.see("web-2");
  await checkPage("session");
  await tab.go("sessions", "Disconnected");
  await checkPage("sessions");
});

test("a znode shows who watches it", async () => {
  const zk = await fixture.client({ name: "gateway" });
  await zk.putJson("/shop/config", { greeting: "Hello" });
  await using _config = await liveConfig(zk, "/shop/config");
  await tab.go("tree/shop/config");
  await tab.see("gateway", "Watchers");
  await checkPage("watchers");
});

test("the timeline says why the new leader won", async () => {
  const { sid } = await fixture.ensemble.leader();
  await fixture.ensemble.kill(sid);
  const leader = await fixture.ensemble.leaderOtherThan(sid);
  await tab.go("overview", "One more failure");
  await tab.see(`Server ${leader.sid} won because`, "Timeline");
  await tab.card("Timeline").locator(".votes").getByText(`for ${leader.sid}`).first().waitFor();
  await checkPage("overview");
});
