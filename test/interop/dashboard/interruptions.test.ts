// What happens to drafts and running operations when a visitor leaves, a sign-in ends, or a reply is lost.

import type { Browser, Route } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type Client, digestAcl, formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { launchChromium, Tab, TIMEOUT_MS } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { until } from "../../support/until.ts";

let fixture: DashboardFixture;
let browser: Browser;
let zk: Client;
let tab: Tab;

beforeAll(async () => {
  fixture = await DashboardFixture.start("menagerie");
  zk = await fixture.client();
  browser = await launchChromium();
}, 240_000);

beforeEach(async () => {
  tab = await Tab.open(browser, fixture.urlOf(1));
  await tab.go("tree");
  await tab.press("Sign in");
  await tab.answer("Edit without a password");
  await tab.see("No password");
});
afterEach(() => tab[Symbol.asyncDispose]());

afterAll(async () => {
  await browser?.close();
  await fixture?.[Symbol.asyncDispose]();
});

const dialog = () => tab.page.getByRole("dialog");
const closed = () => tab.page.locator("dialog").waitFor({ state: "detached" });
const pressEscape = () => tab.page.keyboard.press("Escape");

async function stored(path: string): Promise<string | null> {
  await zk.sync("/");
  return (await zk.getText(path)).value;
}

async function size(path: string): Promise<number> {
  await zk.sync("/");
  return (await zk.exists(path)) ? 1 + (await zk.countDescendants(path)) : 0;
}

async function open(path: string): Promise<void> {
  await tab.go(`tree${path}`);
  await tab.page.getByRole("heading", { name: path.split("/").at(-1)! }).waitFor();
}

async function plant(root: string, children: number): Promise<void> {
  await zk.multi([
    op.create(root),
    ...Array.from({ length: children }, (_, at) => op.create(`${root}/n${at}`)),
  ]);
  await open(root);
}

/** Ends the tab's sign-in without its knowledge, as an expiry does. */
async function endSignIn(): Promise<void> {
  const token = await tab.page.evaluate<string>("sessionStorage.getItem('menagerie.token')");
  await new DashboardCaller(fixture.adminPorts[0]!, { [TOKEN_HEADER]: token }).call("signOut");
  await tab.see("Your sign-in has ended");
}

/** Lets the server perform the next such call, and gives the page a proxy's error, or only a part of the reply. */
async function loseReply(name: string, body = "Bad gateway"): Promise<void> {
  await tab.page.route(
    `**/api/${name}`,
    async (route) => route.fulfill({ response: await route.fetch(), body }),
    { times: 1 },
  );
}

/** Lets the page see only these lines of the next such stream, which stays open until it is aborted or `finish` runs. */
async function holdStream(name: string, pieces: readonly unknown[]): Promise<void> {
  const text = pieces.map((value) => `${JSON.stringify({ value })}\n`).join("");
  await tab.page.evaluate(`{
    const real = fetch;
    window.fetch = async (url, options) => {
      if (url !== "api/${name}") return real(url, options);
      window.fetch = real;
      return new Response(new ReadableStream({ start(stream) {
        stream.enqueue(new TextEncoder().encode(${JSON.stringify(text)}));
        options.signal.onabort = () => { window.wasAborted = true; stream.error(options.signal.reason); };
        window.finish = (line) => { stream.enqueue(new TextEncoder().encode(line)); stream.close(); };
      } }), { headers: { "content-type": "application/x-ndjson" } });
    };
  }`);
}

describe("a draft", () => {
  test("survives a restart of the server, and is saved after a new sign-in", async () => {
    await zk.create("/draft", { data: "old" });
    await open("/draft");
    await tab.press("Edit");
    await tab.answer("Review", { Data: "typed" });
    await fixture.ensemble.stop(1);
    await fixture.ensemble.startMembers(1);
    await tab.answer("Sign in again");
    const signIn = tab.page.getByRole("dialog", { name: "Sign in" });
    await signIn.getByRole("button", { name: "Cancel" }).click();
    await signIn.waitFor({ state: "detached" });
    expect(await tab.violations()).toEqual([]);
    await tab.answer("Sign in again");
    await tab.answer("Edit without a password");
    await signIn.waitFor({ state: "detached" });
    await tab.answer("Save");
    await closed();
    expect(await stored("/draft")).toBe("typed");
  });

  test("is dropped by Escape or Back only after a question", async () => {
    await zk.create("/asked", { data: "old" });
    await open("/asked");
    await tab.press("Edit");
    await dialog().getByLabel("Data", { exact: true }).waitFor();
    await pressEscape();
    await closed();
    await tab.press("Edit");
    await dialog().getByLabel("Data", { exact: true }).fill("typed");
    for (const leave of [pressEscape, () => tab.page.evaluate("history.back()")]) {
      await leave();
      await tab.see("Discard what you have entered?");
      await tab.answer("Keep editing");
      expect(await dialog().getByLabel("Data", { exact: true }).innerText()).toBe("typed");
    }
    expect(tab.page.url()).toMatch(/#\/tree\/asked$/);
    for (let presses = 0; presses < 3; presses++) await pressEscape();
    await tab.answer("Discard");
    await closed();
    expect([await stored("/asked"), tab.problems]).toEqual(["old", []]);
  });
});

describe("a sign-in", () => {
  test("that ends says so, and the page keeps its state until the visitor gives it up", async () => {
    const field = tab.page.getByLabel("Search, or enter a path");
    await field.fill("typed");
    await endSignIn();
    expect([await field.inputValue(), await tab.violations()]).toEqual(["typed", []]);
    await tab.press("Continue as a visitor");
    await expect.poll(() => field.inputValue()).toBe("");
    expect(await tab.page.getByText("Your sign-in has ended").count()).toBe(0);
  });

  test("that ends leaves no request behind that opens a dialog later", async () => {
    await plantQueue("/mail");
    await tab.go("applications/mail");
    await tab.press("Pause");
    await tab.see("Pause this queue?");
    await endSignIn();
    await dialog().getByRole("button", { name: "Sign in again" }).waitFor();
    // The page removes the dialog when it may no longer show the queue.
    const denial = { error: { code: "AUTHFAILED", message: "Sign in to see znodes." } };
    await tab.page.route("**/api/applications*", (route) => route.fulfill({ json: denial }));
    await closed();
    await tab.page.unroute("**/api/applications*");
    await tab.press("Sign in again");
    await tab.answer("Edit without a password");
    await tab.see("No password");
    await closed();
    await tab.page.getByRole("button", { name: "Pause", exact: true }).waitFor();
    expect(await dialog().count()).toBe(0);
  });

  test("is confirmed by the ACL of the application that the page shows", async () => {
    await plantQueue("/pay");
    await zk.setAcl("/pay", [...digestAcl("ann", "pw"), ...parseAcl("world:anyone:r")]);
    await zk.sync("/");
    const extraHTTPHeaders = { "x-forwarded-for": "192.0.2.1" };
    await using remote = await Tab.open(browser, fixture.urlOf(1), { extraHTTPHeaders });
    await remote.go("applications/pay");
    await remote.signIn({ user: "ann", password: "pw" });
    await remote.see("Signed in");
  });

  async function plantQueue(path: string): Promise<void> {
    await new WorkerQueue(zk, path).put("job");
  }
});

describe("an operation", () => {
  const MOVING = { total: 3, ephemerals: 0, copied: 3, deleted: 2, kept: 0, examples: [], warnings: [] };

  async function startMove(root: string): Promise<void> {
    await plant(root, 2);
    await tab.press("Move to…");
    await tab.answer("Preview", { "New path": `${root}-new` });
    await tab.see("Nothing has been written yet");
    await holdStream("copy", [MOVING]);
    await tab.answer("Move");
    await tab.see("Originals deleted");
  }

  test("is stopped only after a question, and then says how to finish or revert it", async () => {
    await startMove("/stopped");
    await tab.page.mouse.click(5, 5);
    for (const leave of [
      pressEscape,
      () => tab.answer("Cancel"),
      () => tab.page.evaluate("history.back()"),
    ]) {
      await leave();
      await tab.see("Stop the operation?");
      await tab.answer("Keep running");
    }
    await pressEscape();
    await tab.see("Stop the operation?");
    expect([await tab.page.evaluate("window.wasAborted"), await tab.violations()]).toEqual([undefined, []]);
    await tab.answer("Stop");
    await tab.see(
      /You have stopped.*at least 2 originals.*delete the rest of \/stopped.*History of \/stopped-new/,
    );
    await pressEscape();
    await closed();
  });

  test.each([
    [
      "sign-in",
      '{"error":{"code":"SIGNEDOUT","message":"Sign in to make changes."}}\n',
      "Your sign-in has ended",
    ],
    ["connection", '{"val', "unreachable"],
  ])("says what it has done when its %s ends", async (name, line, cause) => {
    await startMove(`/${name}`);
    await tab.page.evaluate(`finish(${JSON.stringify(line)})`);
    await tab.see(new RegExp(`${cause}.*at least 2 originals`));
  });

  test.each<[string, unknown, RegExp, () => Promise<void>]>([
    [
      "delete",
      2,
      /at least 2 znodes.*Undo this change.*menagerie undo \/delete --server \S+:\d+/,
      async () => {
        await tab.press("Delete");
        await tab.answer("Delete", { 'Type "delete" to confirm': "delete" });
        await tab.see("2 deleted so far");
      },
    ],
    [
      "setAclOfSubtree",
      { changed: 2, failed: 0, examples: [] },
      /at least 2 ACLs.*repeat the change.*Undo this change/,
      async () => {
        await tab.press("Edit ACL");
        await dialog().getByLabel("Apply to children").check();
        await tab.answer("Save");
        await tab.see("2 ACLs changed");
      },
    ],
    [
      "restore",
      { applied: 2, warnings: [] },
      /at least 2 of 3 changes.*Restore again.*Undo this change/,
      async () => {
        await zk.deleteAll("/restore");
        await tab.press("Restore deleted znode");
        await tab.answer("Restore");
        await tab.see("2 of 3 changes made");
      },
    ],
  ])("of the call %s can be stopped in the same way", async (name, piece, report, start) => {
    await plant(`/${name}`, 2);
    await holdStream(name, [piece]);
    await start();
    await pressEscape();
    await tab.answer("Stop");
    await tab.see(report);
  });

  async function startImport(root: string): Promise<void> {
    await plant(root, 0);
    const znodes = [{ path: "" }, ...Array.from({ length: 900 }, (_, at) => ({ path: `/n${at}` }))];
    const file = {
      format: "menagerie-znodes/1",
      root,
      znodes: znodes.map((each) => ({ ...each, data: "" })),
    };
    await tab.press("Import");
    await dialog()
      .getByLabel("Exported file")
      .setInputFiles({
        name: "a.json",
        mimeType: "application/json",
        buffer: Buffer.from(JSON.stringify(file)),
      });
    await tab.answer("Preview");
    await tab.see("Nothing has been written yet");
  }

  test("that imports says what it has done when its connection ends, and is undone as a whole", async () => {
    await startImport("/cut");
    let batches = 0;
    await tab.page.route("**/api/importWrite", (route) => (++batches > 2 ? route.abort() : route.continue()));
    await tab.answer("Import");
    await tab.see(/unreachable.*At least \d+ of 900 znodes.*Undo this change/);
    expect(await size("/cut")).toBeGreaterThan(1);
    await tab.answer("Cancel");
    await tab.press("History");
    await tab.press("Undo this change");
    await tab.see(/is one of \d+ txns of one operation/);
    await tab.answer("Restore");
    await closed();
    expect(await size("/cut")).toBe(1);
  });

  test("that imports can be stopped between two batches, and is finished by repeating it", async () => {
    await startImport("/imported");
    const held: Route[] = [];
    await tab.page.route("**/api/importWrite", (route) => void held.push(route), { times: 1 });
    await tab.answer("Import");
    await until("the first batch", () => held.length > 0, TIMEOUT_MS);
    await pressEscape();
    await tab.answer("Stop");
    await held[0]!.continue();
    await tab.see(/You have stopped.*of 900 znodes.*Repeat the change.*Undo this change/);
    expect(await size("/imported")).toBeLessThan(901);
    await tab.answer("Import");
    await tab.see("The import is complete");
    await tab.answer("Close");
    await tab.see("901 znodes", "Subtree size");
  });

  test("that has moved a subtree is undone from the page on which it ends", async () => {
    await plant("/shop", 12);
    await tab.press("Move to…");
    await tab.answer("Preview", { "New path": "shop" });
    await tab.see("The new path is invalid");
    await tab.answer("Preview", { "New path": "/商店" });
    await tab.answer("Move");
    await tab.page.getByRole("heading", { name: "商店" }).waitFor();
    await tab.press("History");
    await tab.press("Undo this change");
    await tab.see("has also changed znodes outside /商店");
    await tab.answer("Restore");
    await tab.page.waitForURL(/#\/tree\/shop$/);
    expect([await size("/shop"), await size("/商店")]).toEqual([13, 0]);
  });
});

describe("a lost reply", () => {
  async function saveUnanswered(path: string): Promise<void> {
    await zk.create(path, { data: "old" });
    await open(path);
    await tab.press("Edit");
    await tab.answer("Review", { Data: "first" });
    await loseReply("set");
    await tab.answer("Save");
    await tab.see("Check what was done");
  }

  test("to Save does not become somebody else's change", async () => {
    await saveUnanswered("/lost");
    await tab.answer("Save");
    await tab.see("Your edit is saved: version 1");
    await pressEscape();
    await closed();
    expect((await zk.exists("/lost"))!.version).toBe(1);
  });

  test("to Save is recognised after further typing", async () => {
    await saveUnanswered("/retyped");
    await tab.answer("Back to editing");
    await tab.answer("Review", { Data: "second" });
    await tab.answer("Save");
    await tab.see("Your earlier attempt was saved as version 1");
    await tab.answer("Review");
    await tab.answer("Save");
    await closed();
    expect(await stored("/retyped")).toBe("second");
  });

  test("to a change of an ACL is not blamed on another client", async () => {
    await plant("/acl", 0);
    await tab.press("Edit ACL");
    await dialog().getByRole("checkbox", { name: "Write" }).uncheck();
    await loseReply("setAcl", '\n{"value":{"czx');
    await tab.answer("Save");
    await tab.see("Check what was done");
    await tab.answer("Save");
    await tab.see("Your earlier attempt, whose reply was lost");
    await zk.sync("/");
    expect(formatAcl((await zk.getAcl("/acl")).acl)).toBe("world:anyone:cdra");
  });
});

describe("the Tree page", () => {
  test("searches again at each Enter, and lists a name as the tree shows it", async () => {
    await tab.press("Hide tree");
    await tab.page.keyboard.press("/");
    await tab.page.getByLabel("Search, or enter a path").and(tab.page.locator(":focus")).waitFor();
    await tab.search("订单");
    await tab.see("No matches");
    await zk.create(`/${encodeURIComponent("dubbo://host?name=订单")}`);
    await tab.page.keyboard.press("Enter");
    await tab.page
      .getByRole("list", { name: "Matches" })
      .getByRole("link", { name: /name=订单/ })
      .waitFor();
  });

  test("does not call a znode missing while no server can be asked", async () => {
    await tab.page.route(/api\/(stats|search)$/, (route) => route.abort());
    await tab.search("/zookeeper/quota");
    await tab.see("Stopped after");
    expect(await tab.page.getByText("There is no such znode").count()).toBe(0);
  });

  test("says how to move a znode that was written while the dialog was open", async () => {
    await plant("/written", 1);
    await tab.press("Move to…");
    await dialog().getByLabel("New path").waitFor();
    await zk.set("/written", "new");
    await tab.answer("Preview", { "New path": "/written-new" });
    await tab.see("close this dialog and open it again");
  });

  test("leads from the path of a deleted znode to its restore", async () => {
    await zk.create("/gone", { data: "back" });
    await zk.delete("/gone");
    await tab.search("/gone");
    await tab.page.getByRole("link", { name: "/gone" }).click();
    await tab.press("History");
    await tab.card("Versions").getByRole("button", { name: "Restore deleted znode" }).click();
    await tab.answer("Restore");
    await closed();
    expect(await stored("/gone")).toBe("back");
  });

  test("explains a missing parent, a trailing space and a znode that was deleted during an edit", async () => {
    await plant("/explained", 1);
    await tab.press("New child");
    await tab.answer("Create", { Name: "app/config " });
    await tab.see("/explained/app does not exist. Create it first");
    await tab.see("begins or ends with a space");
    await tab.answer("Cancel");
    await tab.press("Delete");
    await tab.see("1 znode below it");
    await zk.create("/explained/late");
    await tab.see("2 znodes below it");
    await tab.answer("Cancel");
    await tab.press("Edit");
    await tab.answer("Review", { Data: "typed" });
    await zk.deleteAll("/explained");
    await tab.answer("Save");
    await tab.see("/explained has been deleted. Copy your text");
  });
});
