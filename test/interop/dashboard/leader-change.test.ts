import { expect, onTestFinished, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";

const CHILDREN = 1500;

test("an edit, a move and a restore each survive the death of the leader", { timeout: 240_000 }, async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  const { ensemble } = fixture;
  const zk = await fixture.client();
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const names = Array.from({ length: CHILDREN }, (_, at) => `n${at}`);
  await zk.multi([
    op.create("/app", { data: "old" }),
    ...names.map((name) => op.create(`/app/${name}`, { data: name })),
  ]);

  /** Opens a follower's dashboard, and kills the leader when the last step sends the call `name`. */
  async function duringElection(
    path: string,
    name: string,
    steps: (tab: Tab) => Promise<unknown>,
    button: string,
  ) {
    const { sid } = await ensemble.leader();
    await using tab = await Tab.open(browser, fixture.urlOf((sid % 3) + 1));
    await tab.go(`tree${path}`);
    await tab.press("Sign in");
    await tab.answer("Edit without a password");
    await tab.see("No password");
    await steps(tab);
    // A stream's response begins with its first report of progress, so the leader dies in the middle of the operation.
    const begun = name === "set" ? Promise.resolve() : tab.page.waitForResponse(`**/api/${name}`);
    const killed = begun.then(() => ensemble.kill(sid));
    await Promise.all([tab.answer(button), killed]);
    const problem = tab.page.getByRole("dialog").getByRole("alert");
    await Promise.any([tab.page.locator("dialog").waitFor({ state: "detached" }), problem.waitFor()]);
    expect([await problem.allInnerTexts(), tab.problems]).toEqual([[], []]);
    await ensemble.startMembers(sid);
    await ensemble.awaitServing([1, 2, 3]);
    expect((await ensemble.leader()).sid).not.toBe(sid);
    await zk.sync("/");
  }

  async function expectWhole(path: string): Promise<void> {
    const values = await Promise.all(names.map(async (name) => (await zk.getText(`${path}/${name}`)).value));
    expect([(await zk.getText(path)).value, await zk.countDescendants(path), values]).toEqual([
      "new",
      CHILDREN,
      names,
    ]);
  }

  const edit = async (tab: Tab) => {
    await tab.press("Edit");
    await tab.answer("Review", { Data: "new" });
  };
  await duringElection("/app", "set", edit, "Save");
  expect(await zk.getText("/app")).toMatchObject({ value: "new", stat: { version: 1 } });

  const move = async (tab: Tab) => {
    await tab.press("Move to…");
    await tab.answer("Preview", { "New path": "/moved" });
    await tab.see("Nothing has been written yet");
  };
  await duringElection("/app", "copy", move, "Move");
  await expectWhole("/moved");
  expect(await zk.exists("/app")).toBeNull();

  const undo = async (tab: Tab) => {
    await tab.press("History");
    await tab.press("Undo this change");
    await tab.see("Returns the znodes of this change");
  };
  await duringElection("/moved", "restore", undo, "Restore");
  await expectWhole("/app");
  expect(await zk.exists("/moved")).toBeNull();
});

test("a pause survives the death of the leader, and the workers obey it", { timeout: 240_000 }, async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  const { ensemble } = fixture;
  const zk = await fixture.client();
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const queue = new WorkerQueue(zk, "/mails");
  const started: unknown[] = [];
  await using _ = queue.work((job) => started.push(job));
  await queue.put("before");
  await queue.drained();
  const { sid } = await ensemble.leader();
  await using tab = await Tab.open(browser, fixture.urlOf((sid % 3) + 1));
  await tab.go("applications/mails");
  await tab.press("Pause");
  await tab.answer("Edit without a password");
  // The call reaches the follower once its leader is dead.
  await tab.page.route("**/api/pause", (route) => ensemble.kill(sid).then(() => route.continue()), {
    times: 1,
  });
  await tab.answer("Pause");
  await tab.see("Paused by a user of the dashboard");
  expect((await ensemble.leader()).sid).not.toBe(sid);
  await queue.put("during", { key: "during" });
  await tab.see("0 taken, 1 waiting");
  expect([started, await tab.page.getByRole("dialog").count(), tab.problems]).toEqual([["before"], 0, []]);
  await tab.press("Resume");
  await tab.answer("Resume");
  await queue.drained();
  expect(started).toEqual(["before", "during"]);
});
