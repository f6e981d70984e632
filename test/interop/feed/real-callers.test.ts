import { execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { launchChromium } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

const CURL = ["--silent", "--noproxy", "*"];
let fixture: DashboardFixture;

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie", { config: { maxSessionTimeout: 60_000 } });
}, 120_000);

afterAll(() => fixture?.[Symbol.asyncDispose]());

async function curl(sid: number, path: string, ...args: string[]) {
  const { stdout } = await promisify(execFile)("curl", [...CURL, `${fixture.urlOf(sid)}v1/${path}`, ...args]);
  return JSON.parse(stdout);
}

test("curl uses a lease on servers that did not grant it, and sees it expire", async () => {
  const { lease } = await curl(1, "leases", "-d", '{"ttlMs": 5000}');
  const { stat } = await curl(
    2,
    "znodes/leased",
    "-u",
    "bob:secret",
    "-d",
    JSON.stringify({ lease, acl: "auth::r" }),
  );
  expect(await curl(3, `leases/${lease}`, "-X", "PUT")).toMatchObject({ session: stat.ephemeralOwner });
  const reader = spawn("curl", [
    ...CURL,
    "-N",
    "-u",
    "bob:secret",
    `${fixture.urlOf(3)}v1/watch?path=/leased&from=0`,
  ]);
  onTestFinished(() => void reader.kill());
  const kinds: string[] = [];
  for await (const line of createInterface(reader.stdout))
    if (line.startsWith("data: ") && kinds.push(JSON.parse(line.slice(6)).kind) === 2) break;
  expect(kinds).toEqual(["created", "deleted"]);
  expect(await curl(1, `leases/${lease}`, "-X", "PUT")).toMatchObject({ error: { code: "SESSIONEXPIRED" } });
}, 120_000);

test("a browser's EventSource misses nothing while its server is killed, and another site gets nothing", async () => {
  await using browser = await launchChromium();
  const page = await browser.newPage();
  await page.goto(`${fixture.urlOf(1)}commands`);
  const zk = await fixture.client();
  await page.evaluate(`new Promise((opened) => {
    window.seen = [];
    const source = new EventSource("/v1/watch?path=/app&recursive");
    source.onmessage = ({ data }) => seen.push(JSON.parse(data).path);
    source.onopen = () => opened();
  })`);
  await page.evaluate(
    `fetch("${fixture.urlOf(2)}v1/znodes/forged", { method: "POST", mode: "no-cors" }).catch(() => {})`,
  );
  // The reader has had no event yet, so only the id without data gives it a position to resume from.
  await fixture.ensemble.kill(1);
  await fixture.ensemble.leaderOtherThan(1);
  await until("a connection", () => zk.exists("/"), 60_000);
  await zk.multi([op.create("/app"), op.create("/app/missed")]);
  await fixture.ensemble.startMembers(1);
  await until("the missed events", () => page.evaluate("seen.length >= 2"), 60_000);
  await page.evaluate(`fetch("/v1/znodes/app/own", { method: "PUT", body: '{"data": ""}' })`);
  await until("the page's own write", () => page.evaluate("seen.includes('/app/own')"), 60_000);
  expect(await page.evaluate("seen")).toEqual(["/app", "/app/missed", "/app/own"]);
  expect(await zk.exists("/forged")).toBeNull();
}, 240_000);

test("on Apache's server, changes() fails clearly and leaves the client's connection alone", async () => {
  const apache = await startServerProcess("apache-3.9");
  onTestFinished(() => apache.dispose());
  await using zk = await connect(`127.0.0.1:${apache.port}`);
  const states: string[] = [];
  zk.on("state", (state) => states.push(state));
  await expect(zk.changes("/").next()).rejects.toThrow(/UNIMPLEMENTED.* has no change feed/);
  await zk.sync();
  expect(states).toEqual([]);
}, 120_000);
