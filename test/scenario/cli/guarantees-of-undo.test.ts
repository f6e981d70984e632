// What an undo guarantees, checked through every front end that offers it.

import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createQuota } from "../../../src/actions/quota.ts";
import type { Client } from "../../../src/client/client.ts";
import { connect, OPEN_ACL, op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { recordStart } from "../../../src/recipes/queues/interruptions.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { type FrontEnds, startFrontEnds, UNDO_DRY_RUNS, UNDOS } from "../../support/cli/front-ends.ts";
import {
  aclOf,
  anyone,
  at,
  menagerie,
  newRoot,
  newTree,
  overwriteLarge,
  protect,
  rowsOf,
  size,
  useFrontEnds,
  zk,
  zxidsOf,
} from "../../support/cli/shared-front-ends.ts";

useFrontEnds();

describe.each(rowsOf(UNDOS))("an undo through the %s", (name, undo) => {
  test.each(["path", "zxid"])(
    "restores a subtree that was deleted znode by znode, given its %s",
    async (kind) => {
      const root = await newTree(3);
      const other = await newTree(1);
      await anyone.delete(`${other}/b0/n0`);
      await anyone.deleteAll(root, {
        batchSize: 1,
        onProgress: () => void zk.set(other, "written meanwhile"),
      });
      const zxid = kind === "zxid" ? (await zxidsOf(root)).at(-1) : undefined;
      expect([await undo(root, { zxid }), await size(root), await size(other)]).toEqual([true, 34, 11]);
      expect((await zk.getText(other)).value).toBe("written meanwhile");
    },
  );

  test("reverts a whole import, and nothing else that its session or others wrote", async () => {
    const source = await newTree(3);
    const file = join(at.directory, "export.json");
    await menagerie("export", source, file);
    expect((await at.shell("import", file, `${source}/copy`)).code).toBe(0);
    await zk.set(source, "later");
    const zxids = await zxidsOf(`${source}/copy`);
    // Each level of the subtree is one txn.
    expect(zxids.length).toBe(3);
    expect([await undo(source, { zxid: zxids[1] }), await size(source)]).toEqual([true, 34]);
    expect((await zk.getText(source)).value).toBe("later");
  });

  test("of several txns is itself undone as a whole", async () => {
    const root = await newTree(1);
    const before = zxidText(zk.lastZxid);
    for (const name of ["n0", "n1"]) await zk.setAcl(`${root}/b0/${name}`, parseAcl("world:anyone:cdra"));
    expect(await undo(root, { from: before })).toBe(true);
    expect(await undo(root, { zxid: (await zxidsOf(root)).at(-1) })).toBe(true);
    for (const name of ["n0", "n1"]) expect(await aclOf(`${root}/b0/${name}`)).toBe("world:anyone:cdra");
  });

  test.each<[string, string, (root: string) => Promise<unknown>]>([
    ["write a znode", "cdra", (root) => zk.set(`${root}/b0`, "new")],
    ["delete a child", "crwa", (root) => zk.create(`${root}/b0/new`)],
    ["change an ACL", "cdrwa", (root) => zk.setAcl(`${root}/b0`, parseAcl("world:anyone:cdrw"))],
  ])("of several txns changes nothing if you may not %s", async (_case, perms, change) => {
    const root = await newTree(1);
    if (perms !== "cdrwa") await protect(`${root}/b0`, perms);
    const from = await overwriteLarge(root);
    await change(root);
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).toMatch(/would be rejected: You may not .*\/b0/);
    expect(await UNDOS[name]!(at, root, { from })).toMatch(/You may not .*\/b0.* Nothing was changed/);
    expect((await zk.getText(root)).value).toBe("new");
  });

  test("of several txns warns of a hard quota, and passes one that is not enforced", async () => {
    const root = await newTree(1);
    const from = await overwriteLarge(root);
    await createQuota(zk, root, { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: 1_000_000 });
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).toMatch(/hard quota is 1000000.*enforceQuota/);
    expect([await undo(root, { from }), (await zk.exists(root))!.dataLength]).toEqual([true, 600_000]);
    await zk.multi([root, `${root}/a`].map((path) => op.set(path, "new")));
    expect((await menagerie("undo", root, "--from", from, "--yes")).err).toContain("With enforceQuota");
  });

  test("of one txn reports in a dry run whether it would be rejected, and changes no znode", async () => {
    const root = await newTree(1);
    const from = zxidText(zk.lastZxid);
    await zk.set(root, "new");
    const before = await zk.exists(root);
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).not.toContain("rejected");
    expect(await zk.exists(root)).toEqual(before);
    const locked = await newTree(1);
    await protect(locked, "cdra");
    const since = zxidText(zk.lastZxid);
    await zk.set(locked, "new");
    expect(await UNDO_DRY_RUNS[name]!(at, locked, since)).toContain(`rejected: You may not write ${locked}`);
  });

  test("reverts only one of the creates of an ordinary client", async () => {
    const root = newRoot();
    for (const path of [root, `${root}/a`, `${root}/b`]) await anyone.create(path);
    expect([await undo(root, { zxid: (await zxidsOf(root))[1] }), await size(root)]).toEqual([true, 2]);
  });
});

describe("the undo of a move", () => {
  /** Moves 11 znodes from below one parent to a sibling of that parent. */
  async function moved() {
    const root = await newTree(2);
    const [source, destination] = [`${root}/b0/sub`, `${root}/moved`];
    await menagerie("move", `${root}/b1`, source);
    await menagerie("move", source, destination);
    const sizes = async () => [await size(source), await size(destination)];
    return { root, source, destination, sizes, zxid: (await zxidsOf(destination)).at(-1)! };
  }

  test.each(["source", "destination"] as const)(
    "in the dashboard is whole, from the page of its %s",
    async (end) => {
      const move = await moved();
      const zxid = (await zxidsOf(move[end])).at(-1)!;
      const [preview] = await at.dashboard.pieces("restorePlan", { path: move[end], scope: "subtree", zxid });
      expect(new Set(preview!.steps.map(({ op }) => op))).toEqual(new Set(["create", "delete"]));
      expect(await UNDOS.dashboard!(at, move[end], { zxid })).toBeUndefined();
      expect(await move.sizes()).toEqual([11, 0]);
    },
  );

  test.each(["menagerie", "shell"] as const)(
    "through the %s is refused for the destination alone, with a command that reverts it all",
    async (frontEnd) => {
      const { destination, zxid, sizes } = await moved();
      const { code, err } = await at[frontEnd]("undo", zxid, destination, "--yes", "--partial");
      expect([code, await sizes()]).toEqual([1, [0, 11]]);
      const command = /whole operation, run: (?:menagerie )?(undo \S+ \S+)/.exec(err)![1]!;
      expect([(await at[frontEnd](...command.split(" "), "--yes")).code, await sizes()]).toEqual([
        0,
        [11, 0],
      ]);
    },
  );

  test("in the dashboard keeps the copies if the visitor may not read the wider subtree", async () => {
    const { root, destination: path, zxid } = await moved();
    await protect(root, "cd");
    const [preview] = await at.dashboard.pieces("restorePlan", { path, scope: "subtree", zxid });
    expect([preview!.steps, preview!.notes]).toEqual([[], [expect.stringContaining("only a part")]]);
  });

  test("for the source alone says what it leaves", async () => {
    const { root, source, zxid, sizes } = await moved();
    const { out, err } = await menagerie("undo", zxid, source, "--yes");
    expect(err).toContain(
      `only a part of the operation. To revert all of it, undo ${zxid} for the subtree ${root}.`,
    );
    expect(err).not.toContain("together");
    expect([out, await sizes()]).toEqual([expect.stringContaining("Left out: the rest"), [11, 11]]);
  });

  test("has no deletion in the HTTP API's plan for the destination, and names the wider path", async () => {
    const { root, destination, zxid } = await moved();
    const plan = await (await at.get(`/v1/history/undo?path=${destination}&zxid=${zxid}`)).text();
    expect(plan).toContain(`"operationPath":"${root}"`);
    expect(plan).not.toContain('"type":"step"');
  });

  test.each<[string, (parent: string) => Promise<unknown>]>([
    ["is gone", (parent) => anyone.deleteAll(parent)],
    ["denies creates", (parent) => protect(parent, "r")],
  ])("keeps the copies despite --partial if the source's parent %s", async (_case, obstruct) => {
    const { root, zxid, sizes } = await moved();
    await obstruct(`${root}/b0`);
    const { code, out } = await menagerie("undo", zxid, "--yes", "--partial");
    expect([code, await sizes()]).toEqual([1, [0, 11]]);
    expect(out).toContain("it may be the only copy");
  });

  test("that a client has made in one txn keeps the copy too", async () => {
    const root = await newTree(1);
    await anyone.multi([op.create(`${root}/new`), op.delete(`${root}/b0/n0`)]);
    const { code } = await menagerie("undo", zxidText(anyone.lastZxid), `${root}/new`, "--yes");
    expect([code, await size(`${root}/new`)]).toEqual([1, 1]);
  });
});

describe("an undo from the files, to an ACL that does not let you read,", () => {
  let onDisk: FrontEnds;
  let zk: Client;
  const undo = (...args: string[]) =>
    onDisk.menagerie("undo", ...args, "--yes", "--data-dir", join(at.directory, "data"));
  const newZnode = async () => (await zk.create(newRoot(), { data: "old" })).path;

  beforeAll(async () => {
    onDisk = await startFrontEnds(
      { dataDir: join(at.directory, "data"), forceSync: "no" },
      { disk: createNodeDisk(SILENT_LOG) },
    );
    zk = onDisk.zk;
  });
  afterAll(() => onDisk.close());

  test.each([
    ["cdwa", 0, "old"],
    ["cdw", 1, "new"],
  ])("with the permissions %s has the exit code %i, and leaves the %s value", async (perms, code, value) => {
    const root = await newZnode();
    await zk.setAcl(root, parseAcl(`auth::cdrwa,world:anyone:${perms}`));
    const from = zxidText(zk.lastZxid);
    await zk.setAcl(root, OPEN_ACL);
    await zk.set(root, "new");
    expect([(await undo("--from", from, root)).code, await zk.getText(root)]).toMatchObject([
      code,
      { value, stat: { aversion: 3 - code } },
    ]);
  });

  test.each([
    ["cdwa", "Undone with 3 changes"],
    ["cdw", "The undo made 3 changes, but new sequential children"],
  ])("with the permissions %s restores sequential children", async (perms, result) => {
    const root = await newZnode();
    for (const _ of [1, 2, 3]) await zk.create(`${root}/n-`, { mode: "persistent-sequential" });
    await zk.delete(`${root}/n-0000000000`);
    await zk.setAcl(root, parseAcl(`auth::cdrwa,world:anyone:${perms}`));
    await zk.deleteAll(root);
    const { out, err } = await undo(zxidText(zk.lastZxid), root);
    expect([out + err, await zk.countDescendants(root)]).toEqual([expect.stringContaining(result), 2]);
  });
});

/** Runs the command that an uncertain `undo` prints first. */
async function undoFirstListed(root: string) {
  const zxids = await zxidsOf(root);
  const { code, err } = await menagerie("undo", root, "--yes");
  expect([code, await zxidsOf(root)]).toEqual([1, zxids]);
  return menagerie(.../^ {2}menagerie (.*)/m.exec(err)![1]!.split(" "));
}

test("a printed command restores a deletion that stopped midway, and keeps the applications' writes", async () => {
  const root = await newTree(3);
  await zk.delete(`${root}/b2/n0`);
  await anyone.deleteAll(`${root}/b0`, { batchSize: 1 });
  await zk.set(root, "newer");
  await anyone.deleteAll(`${root}/b1`, { batchSize: 1 });
  expect((await undoFirstListed(root)).out).toContain("Undone with 22 changes");
  expect([await size(root), (await zk.getText(root)).value]).toEqual([33, "newer"]);
});

test("a printed command restores the root without an earlier deletion by another session", async () => {
  const root = await newTree(2);
  await zk.delete(`${root}/b1/n0`);
  await zk.set(root, "newer");
  await anyone.deleteAll(root);
  await undoFirstListed(root);
  expect([await size(root), (await zk.getText(root)).value]).toEqual([22, "newer"]);
});

describe("undo PATH beside a worker", () => {
  async function shop() {
    const root = newRoot();
    const runs: number[] = [];
    const queue = new WorkerQueue<number>(zk, `${root}/work/orders`);
    const finishJobs = async (count: number) => {
      const worker = queue.work((job) => void runs.push(job));
      for (let left = count; left > 0; left--)
        await Promise.all([new Promise((done) => worker.on(done)), queue.put(runs.length)]);
      await worker.stop();
    };
    await zk.put(`${root}/settings`, "pool=10");
    const state = async () => [await zk.exists(`${root}/settings`).then(Boolean), await queue.size()];
    return { root, queue, finishJobs, state };
  }

  test.each([
    [1, 0],
    [5, 0],
    [5, 2],
  ])(
    "prints a command that restores the subtree and no job if %i jobs were finished before, and %i since",
    async (before, since) => {
      const { root, finishJobs, state } = await shop();
      await finishJobs(before);
      await anyone.deleteAll(root);
      await finishJobs(since);
      expect([(await undoFirstListed(root)).code, await state()]).toEqual([0, [true, 0]]);
    },
  );

  test("and if another worker had just started a job again", async () => {
    const app = await shop();
    const { path } = await zk.create(`${app.root}/job-`, { mode: "persistent-sequential" });
    await zk.set(path, "the first attempt");
    const stat = (await zk.exists(path))!;
    await zk.set(path, "the second attempt");
    const finished = await zk.create(`${app.root}/job-`, { mode: "persistent-sequential" });
    await using other = await connect(at.address);
    await recordStart(other, { path, stat });
    await zk.delete(finished.path);
    await anyone.deleteAll(app.root);
    expect((await undoFirstListed(app.root)).code).toBe(0);
    expect([await size(path), await size(finished.path)]).toEqual([1, 0]);
  });

  test.each([0, 1, 2, 3, 12])(
    "restores the subtree and no job if %i jobs were finished since",
    async (count) => {
      const { root, finishJobs, state } = await shop();
      await anyone.deleteAll(root);
      await finishJobs(count);
      expect([(await menagerie("undo", root, "--yes")).code, await state()]).toEqual([0, [true, 0]]);
    },
  );

  test("restores a waiting job whose name a new one has had since, but not a second time", async () => {
    const { root, queue, finishJobs, state } = await shop();
    await queue.put(-1);
    await anyone.deleteAll(root);
    await finishJobs(5);
    expect([(await menagerie("undo", root, "--yes")).code, await state()]).toEqual([0, [true, 1]]);
    const worker = queue.work(() => {});
    await new Promise((done) => worker.on(done));
    await worker.stop();
    await finishJobs(5);
    const { code, err } = await menagerie("undo", root, "--yes");
    expect([code, await state()]).toEqual([1, [true, 0]]);
    expect(err).toContain("Some were restored before. A finished job would run again");
  });
});

test("undo --txn reverts one txn of an operation", async () => {
  const root = await newTree(1);
  await anyone.deleteAll(root, { batchSize: 1 });
  await menagerie("undo", (await zxidsOf(root)).at(-1)!, "--txn", "--yes");
  expect(await size(root)).toBe(1);
});
