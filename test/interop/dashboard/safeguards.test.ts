import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Client, parseAcl } from "../../../src/client/index.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { ALICE } from "../../support/dashboard/sample-tree.ts";

/** The dashboard must not silently alter, omit or misplace data, and must reject input that would stall a server. */
let fixture: DashboardFixture;
let browser: Browser;
let client: Client;
let api: DashboardCaller;

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie", { config: { "jute.maxbuffer": 2_000_000 } });
  client = await fixture.client();
  api = new DashboardCaller(fixture.adminPorts[0]!);
  browser = await launchChromium();
}, 240_000);

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

async function signedInAt(path: string): Promise<Tab> {
  const tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go(`tree${path}`);
  await tab.signIn(ALICE);
  return tab;
}

test.each([
  ["null", null],
  ["empty", Buffer.alloc(0)],
  ["bom-crlf", Buffer.from("\ufeffa\r\nb\r\n")],
  ["binary", Buffer.from([0, 255, 13])],
])("saving an untouched edit keeps %s data", async (name, data) => {
  const { path } = await client.create(`/${name}`, { data });
  await using tab = await signedInAt(path);
  await tab.press("Edit");
  await tab.answer("Review");
  await tab.answer("Save");
  await tab.page.locator("dialog").waitFor({ state: "detached" });
  await client.sync();
  const saved = await client.get(path);
  expect([saved.stat.version, saved.data && Buffer.from(saved.data)]).toEqual([1, data]);
});

test("the preview warns if an import would mix with the children of another znode", async () => {
  await using tab = await signedInAt("/");
  const file = { format: "menagerie-znodes/1", root: "/app", znodes: [{ path: "", data: "x" }] };
  const buffer = Buffer.from(JSON.stringify(file));
  await tab.press("Import");
  await tab.page
    .getByLabel("Exported file")
    .setInputFiles({ name: "app.json", mimeType: "application/json", buffer });
  await tab.answer("Preview");
  await tab.see("Nothing has been written yet");
  expect(await tab.page.getByLabel("Path for the root of the export").inputValue()).toBe("/app");
  for (const [target, warnings] of [
    ["/", 1],
    ["/new-place", 0],
    ["/app", 0],
  ] as const) {
    await tab.answer("Preview", { "Path for the root of the export": target });
    await tab.see("Nothing has been written yet");
    expect(await tab.page.getByText("was exported from /app").count()).toBe(warnings);
  }
});

test("an export reports each znode whose ACL may be read but whose data may not", async () => {
  await client.create("/part");
  for (const name of ["leaf", "parent", "parent/child"])
    await client.create(`/part/${name}`, { acl: parseAcl("world:anyone:ca") });
  const steps = await api.pieces("export", { path: "/part" });
  expect(steps.flatMap(({ found }) => found.map(({ path }) => path))).toEqual([""]);
  expect(steps.at(-1)!.denied).toBe(2);
});

test("a search text and a session filter may have 250 characters", async () => {
  for (const submit of [
    (text: string) => api.pieces("search", { text }),
    (filter: string) => api.call("sessions", { filter }),
  ]) {
    await submit("x".repeat(250));
    await expect(submit("x".repeat(251))).rejects.toThrow("at most 250 characters");
  }
});

test("an operator can write as much as the server's jute.maxbuffer allows", async () => {
  const operator = new DashboardCaller(fixture.adminPorts[0]!);
  await operator.signIn(ALICE);
  const create = (bytes: number) =>
    operator.call("create", {
      path: "/large",
      data: Buffer.alloc(bytes).toString("base64"),
      acl: ["world:anyone:r"],
    });
  await expect(create(2_000_001)).rejects.toThrow("limit of 2000000 bytes");
  await create(1_500_000);
  await client.sync();
  expect((await client.exists("/large"))?.dataLength).toBe(1_500_000);
});

// This test breaks the quorum, so it comes last.
test("without a quorum the Sessions page explains why it is empty", async () => {
  for (const sid of [2, 3]) await fixture.ensemble.kill(sid);
  await using tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("sessions", "No server is serving clients");
});
