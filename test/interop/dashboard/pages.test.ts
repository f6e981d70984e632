import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Browser, BrowserContextOptions } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { formatAcl } from "../../../src/client/index.ts";
import { launchChromium, NARROW, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import {
  ALICE,
  createMany,
  createSampleTree,
  HTML,
  type SampleClients,
} from "../../support/dashboard/sample-tree.ts";

/** The dashboard of our AdminServer in Chromium, on three servers with 200,000 znodes. */
let fixture: DashboardFixture;
let browser: Browser;
let sample: SampleClients;
const tabs: Tab[] = [];

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie", { links: "proxied" });
  sample = await createSampleTree(fixture);
  await createMany(sample.alice, 200_000);
  browser = await launchChromium();
}, 240_000);

afterEach(async () => {
  const problems = tabs.flatMap((tab) => tab.problems);
  await Promise.all(tabs.splice(0).map(({ page }) => page.close()));
  expect(problems).toEqual([]);
});

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

async function open(route: string, options: BrowserContextOptions = {}, sid = 1): Promise<Tab> {
  const tab = await Tab.open(browser, fixture.urlOf(sid), options);
  tabs.push(tab);
  await tab.go(route);
  return tab;
}

async function stored(path: string): Promise<string> {
  await sample.alice.sync();
  return Buffer.from((await sample.alice.get(path)).data!).toString();
}

async function shell(...args: string[]): Promise<string> {
  const program = ["dist/bin/zk-cli.cjs", "-server", fixture.ensemble.member(1).address];
  return (await promisify(execFile)(process.execPath, [...program, ...args])).stdout;
}

const rowsOf = async (tab: Tab, card: string): Promise<string> =>
  (await tab.card(card).locator("tbody").innerText()).replace(/\s+/g, " ");

describe("reading", () => {
  test.each([
    ["light and wide", {}],
    ["dark and narrow", { colorScheme: "dark", viewport: NARROW }],
  ] as const)("each page shows the ensemble and is accessible: %s", async (_, look) => {
    const tab = await open("overview", look);
    for (const [route, text] of Object.entries({
      overview: "Leads, with 2 followers in sync",
      "tree/config/checkout": "9007199254740993",
      "tree/locks/billing": "1 holding, 2 waiting",
      sessions: "Blocking 2",
      [`sessions/${sample.workers[0]!.session!.id}`]: "Not waiting for any lock",
      live: "Pause",
      metrics: /^[\d.]+ MiB$/,
      configuration: /^zoo\.cfg:\d+$/,
    })) {
      await tab.go(route, text);
      expect(await tab.violations(), route).toEqual([]);
    }
    await tab.see("one client that leaks connections");
    await tab.press("Sign in");
    expect(await tab.violations()).toEqual([]);
  });

  test("the keyboard and the scroll bar reach all 100,000 children, though few are rendered", async () => {
    const tab = await open("tree/jobs");
    await tab.page.getByRole("treeitem", { name: "jobs", expanded: false }).click();
    await tab.page.getByRole("treeitem", { name: "job-000003" }).waitFor();
    await tab.page.evaluate('document.querySelector(".tree").scrollTop = 28 * 50000');
    await tab.see("job-050000");
    expect(await tab.page.getByRole("treeitem").count()).toBeLessThan(60);
    await tab.search("/jobs/job-099997");
    await tab.see("job-099999");
    for (const key of ["Tab", "ArrowDown", "ArrowDown", "Enter"]) await tab.page.keyboard.press(key);
    await tab.page.getByRole("heading", { name: "job-099999" }).waitFor();
    for (const key of ["ArrowLeft", "ArrowLeft"]) await tab.page.keyboard.press(key);
    await tab.page.getByRole("treeitem", { name: "jobs", expanded: false }).waitFor();
  });

  test("a search covers the whole tree, by name or by data", async () => {
    const tab = await open("tree");
    tab.page.setDefaultTimeout(100_000);
    await tab.search("JOB-177777");
    await tab.see(/Searched 200,\d+ znodes, 1 not readable/);
    expect(await tab.page.getByRole("list", { name: "Matches" }).innerText()).toBe(
      "/tenants/tenant-177/job-177777",
    );
    await tab.search("sepa");
    await tab.page.getByLabel("Also search in data").check();
    await tab.page.getByRole("link", { name: /checkout/ }).click();
    await tab.see("EUR", "Data");
  });

  test("data is shown in a suitable format", async () => {
    const tab = await open("tree");
    const expected = {
      "logging.xml": '<root level="info"/>',
      "routes.gz": '"route": "unpacked"',
      counter: "1000001",
      greeting: /^Grüße$/,
    };
    for (const [name, text] of Object.entries(expected)) await tab.go(`tree/config/${name}`, text);
    await tab.press("Hex");
    await tab.see("ac ed 00 05");
  });

  test("known layouts have their own views", async () => {
    const tab = await open("tree");
    for (const [path, card, rows] of [
      ["scheduler", "Election", /Leader worker-1 .* Standby worker-2 .* Standby worker-3/],
      ["kafka/brokers/topics/orders", "Kafka topics", "1 Under-replicated 2 2, 1 2 0 In sync 1 1, 2 1, 2"],
      ["kafka/brokers", "Kafka brokers", /1 Broker SSL:..kafka-1:9093 zone-1 .* 2 Controller/],
      ["kafka/brokers", "Kafka topics", "orders Under-replicated 2 2 0 1"],
      ["solr/collections", "Solr collections", "books shard1 1 of 2 active solr-1:8983_solr"],
      ["hbase", "HBase", /Master hb-1:16000 .* Region server hb-2:16020/],
      ["clickhouse/hits", "ClickHouse replicas", /ch-1 Active 0 .* ch-2 Inactive 17 1/],
      ["services/web", "Service instances", "web-2:8443 Enabled"],
    ] as const) {
      await tab.go(`tree/${path}`);
      expect(await rowsOf(tab, card)).toMatch(rows);
    }
  });

  test("links lead from a lock to its holder, to a client that it blocks, and back", async () => {
    const tab = await open("tree/locks/billing");
    const [holder, waiter] = sample.workers.map(({ session }) => String(session!.id));
    await tab.page.getByRole("row", { name: "Holder" }).getByRole("link").first().click();
    await tab.see(`${holder} from 127.0.0.1`);
    await tab.card("Blocking").getByTitle(`Session ${waiter}`).first().click();
    await tab.see("lock-0000000000", "Watches");
    await tab
      .card("Waiting for")
      .getByRole("link", { name: /billing/ })
      .click();
    await tab.see("1 holding, 2 waiting");
  });

  test("changes appear in the tree without reloading, with their author", async () => {
    await sample.alice.create("/news", { data: "old news" });
    const tab = await open("overview");
    await Promise.all([tab.page.waitForResponse("**/api/changes"), tab.go("tree/news", "old news")]);
    await sample.workers[1]!.set("/news", "fresh news");
    await sample.alice.create("/news/extra");
    await tab.see("fresh news");
    await tab.card("Stat").getByTitle(`Session ${sample.workers[1]!.session!.id}`).waitFor();
    await tab.page.getByRole("treeitem", { name: "extra" }).waitFor();
    await sample.alice.deleteAll("/news");
    await tab.see("Znode not found");
  });

  test("Live pauses, filters by path, kind and client, and copies", async () => {
    const tab = await open("live", { permissions: ["clipboard-read", "clipboard-write"] });
    const worker = sample.workers[0]!;
    await tab.see("Pause");
    await sample.alice.create("/ticker-a");
    await tab.see("ticker-a");
    await tab.press("Pause");
    await worker.create("/ticker-b");
    await worker.delete("/ticker-b");
    await worker.create("/other");
    await tab.see("paused, 3 new changes");
    expect(await rowsOf(tab, "Changes")).not.toContain("ticker-b");
    await tab.press("Resume");
    expect(await tab.violations()).toEqual([]);
    await tab.page.getByLabel("Filter by path").fill("ticker");
    await tab.page.getByLabel("Filter by client").fill(String(worker.session!.id));
    await tab.press("Created");
    await tab.press("Copy");
    const line = new RegExp(`^\\S+\tcreated\t/ticker-b\t${worker.session!.id}\t0x\\w+\n$`);
    await expect
      .poll(() => tab.page.evaluate("navigator.clipboard.readText()"), { timeout: 30_000 })
      .toMatch(line);
  });

  test("unusual names and data are always rendered as text", async () => {
    const tab = await open("live", { viewport: NARROW });
    const check = async (route: string, text: string): Promise<void> => {
      await tab.go(route, text);
      expect(await tab.page.locator("main img, body script").count(), route).toBe(0);
      expect(await tab.page.locator("body").innerText(), route).not.toMatch(/(?![\t\n])\p{Cc}|\u202e/u);
      expect(await tab.page.evaluate("document.documentElement.scrollWidth"), route).toBe(NARROW.width);
    };
    await tab.see("Pause");
    await sample.alice.createAll(`/odd/lock/${HTML}\u202e-lock-`, {
      mode: "ephemeral-sequential",
      data: `\x1b[2J${HTML}`,
    });
    await check("live", HTML);
    await check(`sessions/${sample.alice.session!.id}`, HTML);
    await check("tree/odd/lock", `␛[2J${HTML}`);
    await check("tree/odd/invoice\u202egpj.exe", "␛[31mred␛[0m ‹U+202E›esrever");
    await check("tree/odd/שלום עולם", "مرحبا بالعالم");
    await check("tree/odd/100% #?&", "percent");
    await check(`tree/odd/${"long".repeat(500)}`, "a long name");
    await sample.alice.createAll(`/odd/wide/${"n".repeat(1_000_000)}`, { data: "a megabyte of name" });
    await check("tree/odd/wide", "nnnn");
    await tab.page.getByRole("treeitem", { name: "nnnn" }).click();
    await tab.see("a megabyte of name");
    await check("tree/odd/megabyte", "of 1,000,000 characters");
    await check("tree/odd/empty", "empty (0 bytes)");
    await check("tree/odd/null", "none (null)");
    await check(`tree/odd/${HTML}`, "</script>");
    await tab.signIn({ user: HTML, password: "any-s3cr3t" });
    await tab.search("onerror");
    await check(`tree/odd/${HTML}`, `/odd/lock/${HTML}`);
    await tab.press("Edit");
    await tab.answer("Review", { Data: `${HTML}\u202e` });
    await check(`tree/odd/${HTML}`, "Your change to version 0");
  });
});

describe("changing", () => {
  test("signing in allows what the ACLs allow, and no more", async () => {
    const tab = await open("tree/config/limits");
    await tab.see("The user alice may do everything.");
    expect(await tab.page.getByRole("button", { name: /Delete|Move|Import/ }).count()).toBe(0);
    await tab.press("Edit");
    await tab.answer("Sign in", { User: "alice", Password: "wrong-s3cr3t" });
    await tab.see("The user or the password is wrong.");
    await tab.answer("Sign in", { User: "bob" });
    await tab.see("Password not confirmed");
    await tab.answer("Review", { Data: "999" });
    await tab.answer("Save");
    await tab.see("The ACLs do not allow this for /config/limits");
    expect(await stored("/config/limits")).toBe("100");
    await tab.answer("Cancel");
    await tab.go("tree/vault", "Permission denied");
    await tab.press("Sign out");
    await tab.signIn(ALICE);
    await tab.page.reload();
    await tab.see("for Alice only");
    await tab.press("Sign out");
    await tab.see("Permission denied");
    expect(await tab.page.content()).not.toContain("for Alice only");
  });

  test("an edit that conflicts with a newer version fails, shows that version, and keeps its text", async () => {
    await sample.alice.create("/contested", { data: "a=1\r\nb=1\r\n" });
    const tab = await open("tree/contested");
    await tab.signIn(ALICE);
    await tab.press("Edit");
    await tab.answer("Review", { Data: "a=mine\nb=1\n" });
    await sample.alice.set("/contested", "a=1\r\nb=theirs\r\n");
    await tab.see("b=theirs", "Content");
    await tab.answer("Save");
    await tab.see("someone else wrote version 1");
    expect(await tab.card("Their change").locator("ins").innerText()).toContain("b=theirs");
    expect(await stored("/contested")).toBe("a=1\r\nb=theirs\r\n");
    expect(await tab.violations()).toEqual([]);
    await tab.answer("Review");
    await tab.answer("Replace version 1");
    await tab.see("a=mine", "Content");
    expect(await stored("/contested")).toBe("a=mine\r\nb=1\r\n");
  });

  test("an operator creates, protects, limits, exports, imports and deletes", async () => {
    const tab = await open("tree/config");
    await tab.signIn(ALICE);
    await tab.press("New child");
    await tab.answer("Create", { Name: "made", Data: "by the form" });
    await tab.see("by the form", "Content");
    await tab.press("Edit ACL");
    for (const name of ["Write", "Create", "Delete", "Admin"])
      await tab.page.getByRole("checkbox", { name }).uncheck();
    await tab.answer("Add entry");
    await tab.answer("Save");
    await tab.see("Everyone may read.", "Permissions");
    await tab.press("Set quota");
    await tab.answer("Save", { "Znodes, hard limit": "7" });
    await tab.see("1 of 7", "Quota");
    expect(await shell("listquota", "/config/made")).toContain("countHardLimit=7");

    await tab.go("tree/config", "Everyone may do everything");
    await tab.press("Export");
    const [download] = await Promise.all([tab.page.waitForEvent("download"), tab.answer("Export")]);
    const file = await download.path();
    await tab.answer("Close");
    await tab.press("Import");
    await tab.page.getByLabel("Exported file").setInputFiles(file);
    await tab.answer("Preview", { "Path for the root of the export": "/copies/one" });
    await tab.see("Nothing has been written yet");
    expect(await tab.violations()).toEqual([]);
    expect(await sample.alice.exists("/copies")).toBeNull();
    await tab.answer("Import");
    await tab.answer("Close");
    for (const root of ["/config", "/copies/one"])
      expect(await shell("import", "-n", file, root)).toContain("0 created, 0 updated, 8 unchanged, 0 kept");
    expect(formatAcl((await sample.alice.getAcl("/copies/one/made")).acl)).toContain("digest:alice:");

    await tab.go("tree/copies", "none (null)");
    await tab.press("Delete");
    await tab.see("and 8 znodes below it");
    await tab.answer("Delete", { 'Type "delete" to confirm': "delete" });
    await tab.see("(root)");
    expect(await sample.alice.exists("/copies")).toBeNull();
  });
});

describe("faults", () => {
  test("a partition is visible, even from the isolated server", async () => {
    const leader = await fixture.ensemble.leader();
    const lonely = (leader.sid % 3) + 1;
    const tab = await open("overview", {}, lonely);
    await tab.see(`Follows Server ${leader.sid}`, `Server ${lonely}`);
    for (const link of fixture.ensemble.linksAround(lonely)) link.cut();
    await tab.see(`Server ${lonely} is cut off from the leader`, "Health");
    await tab.see("No leader", `Server ${lonely}`);
    await tab.see("Leads, with 1 follower in sync", `Server ${leader.sid}`);
    await fixture.ensemble.heal();
    await tab.see("Leads, with 2 followers in sync");
  });

  test("an open page shows that the leader was killed", async () => {
    const leader = await fixture.ensemble.leader();
    const tab = await open("tree/vault", {}, (leader.sid % 3) + 1);
    await tab.signIn(ALICE);
    await tab.go("overview", "Leads");
    // The browser logs the failed requests of this tab, so its console is not checked.
    await using orphan = await Tab.open(browser, fixture.urlOf(leader.sid));
    await orphan.go("overview", "Leads");
    const epochBefore = Number((await leader.zxid()) >> 32n);
    await leader.kill();
    const next = await fixture.ensemble.leaderOtherThan(leader.sid);
    await tab.see(`Server ${leader.sid} is unreachable`, "Health");
    await tab.see("Leads, with 1 follower in sync", `Server ${next.sid}`);
    const epochShown = async () =>
      Number(/Epoch\s+(\d+)/.exec(await tab.card(`Server ${next.sid}`).innerText())?.[1]);
    await expect.poll(epochShown, { timeout: 30_000 }).toBeGreaterThan(epochBefore);
    await tab.see(`the connection to leader ${leader.sid}`, "Timeline");
    await tab.see("One more failure stops the ensemble", "Health");
    await tab.page.getByRole("button", { name: "Show all" }).click();
    await tab.see("Became unreachable. Its last role was leader", "Timeline");
    expect(await tab.violations()).toEqual([]);
    await tab.go("tree/vault", "for Alice only");
    await orphan.see("The current state is unknown");
    await fixture.ensemble.startAll();
    await orphan.see(`Follows Server ${next.sid}`, `Server ${leader.sid}`);
  });
});
