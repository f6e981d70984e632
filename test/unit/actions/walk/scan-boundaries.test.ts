import { expect, test, vi } from "vitest";
import { findZnodes } from "../../../../src/actions/find.ts";
import { statOf } from "../../../../src/actions/sequence-counter.ts";
import { measureUsage } from "../../../../src/actions/usage.ts";
import { TreeScan } from "../../../../src/actions/walk/tree-scan.ts";
import { op } from "../../../../src/client/index.ts";
import { emptyPage, SCAN_CHILDREN } from "../../../../src/protocol/children-scan.ts";
import {
  actionWorld,
  collect,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED as signal,
} from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { range } from "../../../support/data/storage.ts";

const world = actionWorld();

test("a parent whose children changed in a recent txn is not old, even if the clock was then set back", async () => {
  const entry = (name: string, zxid: number, pzxid: number, ms: number) => {
    const stat = { czxid: zxid, mzxid: zxid, pzxid, ctime: ms, mtime: ms };
    return { name, znodes: 1, bytes: 0, children: 0, stat };
  };
  const entries = [
    entry("old", 1, 4, 0),
    entry("parent", 2, 5, 0),
    entry("recent", 5, 5, Date.now()),
    entry("later", 9, 9, 0),
  ];
  const client = idleClient({ get() {}, [SCAN_CHILDREN]: () => ({ ...emptyPage(), entries }) });
  const found: unknown[] = [];
  await findZnodes(client, "/", { olderThanMs: 3_600_000 }, { signal, onFound: (all) => found.push(...all) });
  expect(found).toMatchObject([{ path: "/old" }]);
});

test("a subtree with exactly a tenth of the znodes is broken down", async () => {
  const paths = ["", "/a", "/a/b", ...range(1, 17).map((at) => `/${at}`)];
  await world.zk.multi(paths.map((path) => op.create(`/tenth${path}`)));
  const { subtrees } = await measureUsage(world.zk, "/tenth", { signal });
  expect(subtrees.map(({ path }) => path)).toContain("/tenth/a/b");
});

test.each([true, false])("an unreadable parent is reported (server has scans: %s)", async (hasScans) => {
  const root = await world.plant("/a");
  await world.protect(root, "w");
  const scan = new TreeScan(world.zk, 0, { signal });
  scan.hasScans = hasScans;
  await collect(scan.steps(root));
  expect(scan.denied).toEqual({ count: 1, paths: [root] });
});

test("a stat is read through getAcl only after NOAUTH", async () => {
  await expect(statOf(intercept(world.zk, "exists", lose), "/")).rejects.toBe(LOST);
});

test("a scan stops at its depth, and adds up the progress and denials of all pages", async () => {
  const page = {
    entries: [{ name: "a", znodes: 1, children: 1, isPartial: true }],
    rest: { znodes: 10 },
    denied: { count: 30, paths: Array(15).fill("/x") },
  };
  const onProgress = vi.fn();
  const client = { [SCAN_CHILDREN]: ({ path }: { path: string }) => (path.length < 9 ? page : emptyPage()) };
  const scan = new TreeScan(idleClient(client), 0, { signal, onProgress });
  expect((await collect(scan.steps("/", 3))).map(({ parent }) => parent)).toEqual(["/", "/a", "/a/a"]);
  expect([scan.denied.count, scan.denied.paths.length, onProgress.mock.lastCall]).toEqual([90, 20, [33, 0]]);
});

test("a scan does not begin again if its session moves to a server without scans", async () => {
  const client = { [SCAN_CHILDREN]: vi.fn().mockResolvedValueOnce({ ...emptyPage(), next: [1, 1] }) };
  await expect(collect(new TreeScan(idleClient(client), 0, { signal }).steps("/"))).rejects.toThrow(
    "moved to another server",
  );
});

test.each([true, false])(
  "the admin permission alone does not make a child readable (server has scans: %s)",
  async (hasScans) => {
    const root = await world.plant("/a", "/b");
    await world.protect(`${root}/a`, "a");
    const scan = new TreeScan(world.zk, 0, { signal });
    scan.hasScans = hasScans;
    expect(await collect(scan.steps(root))).toMatchObject([
      { page: { entries: [{ name: "b" }], denied: { paths: [`${root}/a`] } } },
    ]);
  },
);
