import { describe, expect, test } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { LIMITS } from "../../../../src/dashboard/limits.ts";
import { readChildRows } from "../../../../src/dashboard/tree/children.ts";
import {
  readDeletedChildren,
  readHistorical,
  readStops,
  readVersions,
} from "../../../../src/dashboard/tree/historical.ts";
import { readQuota, writeQuota } from "../../../../src/dashboard/tree/quotas.ts";
import { readable, readMany, readZnode } from "../../../../src/dashboard/tree/reads.ts";
import { previewRestore, restore } from "../../../../src/dashboard/tree/restore.ts";
import { search } from "../../../../src/dashboard/tree/search.ts";
import { deleteZnodes, setAclOfSubtree } from "../../../../src/dashboard/tree/writes.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { actionWorld, collect, intercept, once } from "../../../support/clients/action-world.ts";

const world = actionWorld();
const seen = async (path: string) => ({ path, ...(await readZnode(world.zk, path)).stat });
const numbered = (count: number) => Array.from({ length: count }, (_, at) => `/n${at}`);

test("results stay with their paths among repeated, vanishing and forbidden znodes", async () => {
  const root = await world.plant("/a", "/gone", "/secret", "/b");
  await world.protect(`${root}/secret`, "c");
  const paths = ["/gone", "/a", "/a", "/secret", "/b"].map((path) => root + path);
  const racing = intercept(
    world.zk,
    "getAcl",
    once(() => world.zk.delete(`${root}/gone`)),
  );
  expect([...(await readable(racing, paths))]).toEqual([`${root}/a`, `${root}/b`]);
  expect((await readMany(world.zk, paths)).map((znode) => znode && atob(znode.data!))).toEqual([
    null,
    "/a",
    "/a",
    null,
    "/b",
  ]);
  const rows = await readChildRows(world.zk, paths);
  expect(rows.map((row) => (typeof row === "string" ? row : row.preview)).join()).toBe(
    "NONODE,/a,/a,NOAUTH,/b",
  );
});

test("the limit of a read applies to the sum of its values", async () => {
  const root = await world.plant();
  await world.zk.set(root, new Uint8Array(LIMITS.readBytesMax / 32));
  await expect(readMany(world.zk, Array(33).fill(root))).rejects.toMatchObject({ code: "TOOLARGE" });
});

test("each version belongs to the value that it guards, despite writes between the reads", async () => {
  const root = await world.plant();
  const racing = intercept(world.zk, "getAcl", async () => {
    await world.zk.set(root, "new");
    await world.protect(root, "r");
  });
  expect(await readZnode(racing, root)).toMatchObject({ data: "", stat: { version: 0, aversion: 1 } });
});

test("a deletion spares a znode that changes after the check, and accepts one that is gone", async () => {
  const root = await world.plant();
  const deleteAfter = async (race: () => unknown) =>
    collect(deleteZnodes(intercept(world.zk, MULTI_IF_UNCHANGED, race), await seen(root), "znode"));
  await expect(deleteAfter(() => world.zk.set(root, "new"))).rejects.toMatchObject({ code: "BADVERSION" });
  expect(await deleteAfter(() => world.zk.delete(root))).toEqual([1]);
});

test("a recursive ACL change writes nothing if the root's ACL is not the one that was seen", async () => {
  const root = await world.plant("/a");
  const before = await seen(root);
  await world.protect(root, "cdrwa");
  await expect(collect(setAclOfSubtree(world.zk, before, ["world:anyone:r"]))).rejects.toMatchObject({
    code: "BADVERSION",
  });
  expect((await seen(`${root}/a`)).aversion).toBe(0);
});

test("a search finds each znode once, and looks at the whole path only for a slash", async () => {
  const root = await world.plant("/Needle", "/Needle/a");
  const found = async (text: string, scope: "names" | "data") =>
    (await collect(search(world.zk, text, scope))).flatMap((step) => step.found).sort();
  expect(await found("nEEDLE", "names")).toEqual([`${root}/Needle`]);
  expect(await found("needle/", "names")).toEqual([`${root}/Needle/a`]);
  expect(await found("needle", "data")).toEqual([`${root}/Needle`, `${root}/Needle/a`]);
});

test.each(["10.0.0.7:20880", "订单", "dubbo://10", "dubbo%3A"])(
  "a search for %s finds an encoded name",
  async (text) => {
    const name = `/${encodeURIComponent("dubbo://10.0.0.7:20880/com.shop.Orders?name=订单")}`;
    const root = await world.plant(name);
    expect((await collect(search(world.zk, text, "names"))).flatMap((step) => step.found)).toContain(
      root + name,
    );
  },
);

test("a quota is found and excludes others across several levels", async () => {
  const root = await world.plant("/a", "/a/b", "/a/b/c", "/a/b/c/d");
  const limits = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: 0 };
  await writeQuota(world.zk, `${root}/a/b`, limits);
  expect(await readQuota(world.zk, `${root}/a/b/c/d`)).toMatchObject({ path: `${root}/a/b`, limits });
  for (const path of [root, `${root}/a/b/c/d`])
    await expect(writeQuota(world.zk, path, limits)).rejects.toThrow("nested");
});

describe("history", () => {
  test("has one stop for each txn, with the number of its changes", async () => {
    const root = await world.plant("/a", "/a/b");
    await world.zk.set(`${root}/a/b`, "new");
    expect((await readStops(world.zk, root, "now")).stops.map(({ changes }) => changes)).toEqual([0, 3, 1]);
  });

  test("lists the newest 100 versions, and says whether there are more", async () => {
    const root = await world.plant("/a");
    await Promise.all(numbered(98).map((data) => world.zk.set(root, data)));
    for (const newest of [99, 100]) {
      await world.zk.set(root, String(newest));
      const { versions, hasMore } = await readVersions(world.zk, root, "now");
      expect([versions.length, versions[0]!.after!.stat.version, hasMore]).toEqual([
        100,
        newest,
        newest === 100,
      ]);
    }
  });

  test("lists the persistent children that are still deleted, by their last deletion", async () => {
    const root = await world.plant("/twice", "/once", "/once/deep", "/back");
    await world.zk.create(`${root}/session`, { mode: "ephemeral" });
    for (const name of ["twice", "once/deep", "once", "back", "session"])
      await world.zk.delete(`${root}/${name}`);
    for (const name of ["twice", "back"]) await world.zk.create(`${root}/${name}`);
    await world.zk.delete(`${root}/twice`);
    expect((await readDeletedChildren(world.zk, root)).deletions.map(({ path }) => path)).toEqual([
      `${root}/twice`,
      `${root}/once`,
    ]);
  });

  test("lists a deletion behind a busy sibling's writes, and then says how far the list reaches", async () => {
    const root = await world.plant("/settings", "/beat");
    await world.zk.delete(`${root}/settings`);
    const beat = () => world.zk.multi(numbered(1100).map(() => op.set(`${root}/beat`, "")));
    await beat();
    expect(await readDeletedChildren(world.zk, root)).toMatchObject({
      deletions: [{ path: `${root}/settings` }],
      since: undefined,
    });
    for (let round = 0; round < 9; round++) await beat();
    expect(await readDeletedChildren(world.zk, root)).toMatchObject({
      deletions: [],
      since: { fromTime: expect.any(String) },
    });
  });

  test("says where a full list of deleted children ends", async () => {
    const root = await world.plant(...numbered(21));
    await world.zk.delete(`${root}/n0`);
    const first = world.zk.lastZxid;
    for (const path of numbered(21).slice(1)) await world.zk.delete(root + path);
    const { deletions, since } = await readDeletedChildren(world.zk, root);
    expect([deletions.length, Number(since?.from)]).toEqual([20, first]);
  });

  test.each([LIMITS.rowsMax - 1, LIMITS.rowsMax])(
    "shows a znode's own change beside those of %i children",
    async (count) => {
      const root = await world.plant();
      await world.zk.multi(numbered(count).map((path) => op.create(root + path)));
      await world.zk.set(root, "new");
      const { czxid, mzxid } = await seen(root);
      const { znodes, hasMore, changes } = await readHistorical(world.zk, root, mzxid, czxid);
      expect([znodes.length, hasMore]).toEqual([LIMITS.rowsMax, count === LIMITS.rowsMax]);
      expect(changes.filter(({ path }) => path === root)).toHaveLength(1);
    },
  );

  test("previews deletions first, and restores nothing after a change that the preview lacks", async () => {
    const root = await world.plant("/a", "/b");
    const target = { path: root, scope: "subtree", from: (await seen(root)).czxid } as const;
    await world.zk.multi([op.set(`${root}/a`, "new"), op.delete(`${root}/b`), op.create(`${root}/c`)]);
    const [preview] = await collect(previewRestore(world.zk, target));
    expect(preview!.steps[0]).toEqual({ op: "delete", path: `${root}/c` });
    await world.zk.set(`${root}/a`, "newer");
    await expect(collect(restore(world.zk, { ...target, ...preview! }))).rejects.toMatchObject({
      code: "CONFLICT",
    });
    expect(await world.zk.exists(`${root}/b`)).toBeNull();
  });
});

test("a preview does not end inside a character", async () => {
  const root = await world.plant();
  await world.zk.set(root, `a${"😀".repeat(200)}`);
  expect(await readChildRows(world.zk, [root])).toMatchObject([{ preview: `a${"😀".repeat(59)}` }]);
});
