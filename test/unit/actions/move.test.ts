import { describe, expect, test } from "vitest";
import { type MoveOptions, moveSubtree } from "../../../src/actions/move.ts";
import { createQuota } from "../../../src/actions/quota.ts";
import type { Client } from "../../../src/client/index.ts";
import { op, parseAcl } from "../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import {
  ABORTED,
  actionWorld,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
  once,
  withoutInspections,
} from "../../support/clients/action-world.ts";

const world = actionWorld();
const move = (client: Client, source: string, destination: string, options: Partial<MoveOptions> = {}) =>
  moveSubtree(client, source, destination, { signal: NEVER_ABORTED, dryRun: false, ...options });

/** Calls `change` just before the original of `path` is deleted. */
const beforeDeleting = (path: string, change: () => unknown) =>
  intercept(
    world.zk,
    MULTI_IF_UNCHANGED,
    ([, last]) => last?.type === "delete" && last.path === path && change(),
  );

test("a move reports its progress, also for more znodes than one batch holds", async () => {
  const names = Array.from({ length: 201 }, (_, at) => `/n${1000 + at}`);
  const root = await world.plant(...names);
  const seen = new Set<string>();
  const result = await move(world.zk, root, `${root}-new`, {
    onProgress: ({ copied, deleted }) => seen.add(`${copied} ${deleted}`),
  });
  expect(result).toEqual({
    total: 202,
    bytes: 201 * 12,
    ephemerals: 0,
    copied: 202,
    deleted: 202,
    kept: [],
    warnings: [],
  });
  expect([...seen].slice(-4)).toEqual(["202 0", "202 200", "202 201", "202 202"]);
  expect([await world.size(root), await world.size(`${root}-new`)]).toEqual([0, 202]);
});

test("a copy keeps its source, even one that may not be deleted, and may lie inside it", async () => {
  const root = await world.plant("/a", "/a/b");
  await world.protect(`${root}/a`, "cra");
  await move(world.zk, root, `${root}/copy`, { keepsSource: true });
  expect(await world.size(root)).toBe(6);
});

test("a move passes on the warnings of its import", async () => {
  const root = await world.plant("/n-1000000000");
  expect((await move(world.zk, root, `${root}-new`)).warnings).toEqual([
    expect.stringContaining("1000000000 or more"),
  ]);
});

test.each([
  ["ROOT/a", "ROOT/b", "NODEEXISTS", "already exists"],
  ["ROOT/a", "ROOT/secret", "NODEEXISTS", "already exists"],
  ["ROOT/a", "ROOT/missing/a", "NONODE", "Create it first"],
  ["ROOT/a", "ROOT/a/below", "BADARGUMENTS", "into itself"],
  ["ROOT/a", "/zookeeper/a", "BADARGUMENTS", "belong to the servers"],
  ["/zookeeper/quota", "ROOT/new", "BADARGUMENTS", "belong to the servers"],
  ["ROOT/lock", "ROOT/new", "BADARGUMENTS", "is ephemeral"],
  ["ROOT", "ROOT-new", "NOAUTH", "may not read all"],
])("a move from %s to %s changes nothing", async (source, destination, code, reason) => {
  const root = await world.plant("/a", "/b", "/secret");
  await world.zk.create(`${root}/lock`, { mode: "ephemeral" });
  await world.protect(`${root}/secret`, "c");
  await expect(
    move(world.zk, source.replace("ROOT", root), destination.replace("ROOT", root)),
  ).rejects.toMatchObject({
    code,
    message: expect.stringContaining(reason),
  });
  expect(await world.size(root)).toBe(5);
});

test("a destination that appears while the source is read is not merged into", async () => {
  const root = await world.plant("/a");
  const client = intercept(
    world.zk,
    "get",
    once(() => world.ann.create(`${root}-new`)),
  );
  await expect(move(client, root, `${root}-new`)).rejects.toMatchObject({ code: "NODEEXISTS" });
});

test("an interrupted move reads no further", async () => {
  const root = await world.plant();
  const moving = move(world.zk, root, `${root}-new`, {
    signal: ABORTED,
    onProgress: () => expect.unreachable(),
  });
  await expect(moving).rejects.toBe(ABORTED.reason);
});

describe("an original stays if, after it was copied,", () => {
  test.each<[string, (original: string, copy: string) => Promise<unknown>, string]>([
    ["its data changes", (original) => world.ann.set(original, "new"), "it was changed during the move"],
    ["its copy changes", (_, copy) => world.ann.set(copy, "new"), "its copy was changed or deleted"],
    ["it gets a child", (original) => world.ann.create(`${original}/child`), "it still has children"],
  ])("%s", async (_, change, reason) => {
    const root = await world.plant();
    const client = beforeDeleting(root, () => change(root, `${root}-new`));
    expect(await move(client, root, `${root}-new`)).toMatchObject({
      deleted: 0,
      kept: [{ path: root, reason }],
    });
    expect(await world.zk.exists(root)).not.toBeNull();
  });

  test.each<[string, (path: string) => Promise<unknown>, number]>([
    ["its ACL changes", (path) => world.protect(path, "r"), 1],
    ["it is replaced", (path) => world.ann.delete(path).then(() => world.ann.create(path)), 1],
  ])("%s", async (_, change, keptCount) => {
    const root = await world.plant();
    const client = intercept(world.zk, "create", () => change(root));
    expect((await move(client, root, `${root}-new`)).kept).toHaveLength(keptCount);
    expect(await world.size(root)).toBe(keptCount);
  });
});

test("a move fails if another client deletes its source", async () => {
  const root = await world.plant();
  const client = intercept(world.zk, "create", () => world.ann.delete(root));
  await expect(move(client, root, `${root}-new`)).rejects.toMatchObject({
    code: "CONFLICT",
    message: expect.stringContaining(`left no ${root}-new`),
  });
});

test("a move that fails at its first delete says that the copy is complete", async () => {
  const root = await world.plant("/a");
  await expect(move(beforeDeleting(`${root}/a`, lose), root, `${root}-new`)).rejects.toMatchObject({
    message: `At least 0 of 2 znodes of ${root} were deleted after all had been copied to ${root}-new.`,
    path: root,
    cause: LOST,
  });
});

test("a move warns of a quota that it leaves, also on a server without inspections", async () => {
  const root = await world.plant("/a", "/a/b");
  await createQuota(world.zk, `${root}/a`, { count: 9, bytes: -1, countHardLimit: -1, byteHardLimit: -1 });
  for (const client of [world.zk, withoutInspections(world.zk)]) {
    const warnings = async (from: string, to: string) =>
      (await move(client, root + from, root + to, { dryRun: true })).warnings;
    for (const from of ["", "/a", "/a/b"])
      expect(await warnings(from, "-new")).toEqual([
        expect.stringContaining(`${root}/a is governed by a quota`),
      ]);
    expect(await warnings("/a/b", "/a/c")).toEqual([]);
  }
});

test.each<[string, (copy: string) => unknown, object, number]>([
  ["is unchanged", () => {}, { deleted: 1, kept: [], warnings: [expect.stringContaining("deleted too")] }, 1],
  ["is gone too", (copy) => world.zk.delete(copy), { deleted: 1, kept: [] }, 1],
  [
    "has new data",
    (copy) => world.zk.set(copy, "new"),
    { kept: [{ path: expect.stringContaining("-new/a") }] },
    2,
  ],
  ["has a child", (copy) => world.zk.create(`${copy}/x`), { deleted: 2, kept: [] }, 3],
])("an original vanishes just before its deletion, and its copy %s", async (_, change, result, size) => {
  const root = await world.plant("/a");
  const client = intercept(
    beforeDeleting(`${root}/a`, () => world.zk.delete(`${root}/a`)),
    MULTI_IF_UNCHANGED,
    ([first]) => first?.type === "delete" && change(first.path),
  );
  expect(await move(client, root, `${root}-new`)).toMatchObject(result);
  expect(await world.size(`${root}-new`)).toBe(size);
});

test("a copy continues after a number that was drawn just before its original was deleted", async () => {
  const root = await world.plant();
  const draw = async (parent: string) => {
    const { path } = await world.zk.create(`${parent}/n`, { mode: "persistent-sequential" });
    await world.zk.delete(path);
    return Number(path.slice(-10));
  };
  await draw(root);
  const client = intercept(
    world.zk,
    MULTI_IF_UNCHANGED,
    ([first]) => first?.type === "check" && first.path === `${root}-new` && draw(root),
  );
  await move(client, root, `${root}-new`);
  expect(await draw(`${root}-new`)).toBe(2);
});

test("a parent with a used counter is moved without the permission to write it", async () => {
  const root = await world.plant("/a");
  await world.zk.delete(`${root}/a`);
  await world.zk.setAcl(root, parseAcl("world:anyone:cdra"));
  expect(await move(world.zk, root, `${root}-new`)).toMatchObject({ deleted: 1, kept: [] });
});

test("a move reports a source that another client has created again", async () => {
  const root = await world.plant();
  const client = intercept(
    world.zk,
    "getAcl",
    async () => (await world.zk.exists(root)) ?? world.zk.create(root),
  );
  expect((await move(client, root, `${root}-new`)).kept).toEqual([
    { path: root, reason: "another client has created it again" },
  ]);
});

test("the undo of an incomplete move covers both its source and its destination", async () => {
  const root = await world.plant("/a", "/a/x", "/ab");
  await expect(
    move(beforeDeleting(`${root}/a/x`, lose), `${root}/a/x`, `${root}/ab/x`),
  ).rejects.toMatchObject({ undo: { path: root, zxid: expect.any(String) } });
});

test("a parent with a used counter keeps a value that is written just before its deletion", async () => {
  const root = await world.plant("/a");
  await world.zk.delete(`${root}/a`);
  const client = intercept(
    world.zk,
    MULTI_IF_UNCHANGED,
    ([, second]) => second?.type === "set" && world.zk.set(root, "new"),
  );
  expect((await move(client, root, `${root}-new`)).kept).toMatchObject([{ path: root }]);
  expect((await world.zk.get(root)).stat).toMatchObject({ version: 1, dataLength: 3 });
});

test("the copy of an empty container gets its counter only after the original is gone", async () => {
  const root = await world.plant("/a");
  await world.zk.multi([op.delete(`${root}/a`), op.create(`${root}/b`), op.delete(`${root}/b`)]);
  // The server could reap a real container at any time.
  const container = { stat: { czxid: 0 }, data: Buffer.from('{"mode":"container"}') };
  const view = Object.assign(world.zk.namespace("/"), {
    get: async (path: string) => (path.endsWith("-inspect-znode") ? container : world.zk.get(path)),
    create: (path: string) => world.zk.create(path),
  });
  const cversion = async () => (await world.zk.exists(`${root}-new`))!.cversion;
  await move(
    intercept(
      view,
      MULTI_IF_UNCHANGED,
      async ([, second]) => second?.type === "set" && expect(await cversion()).toBe(0),
    ),
    root,
    `${root}-new`,
  );
  expect(await cversion()).toBe(4);
});

test("a failed move counts the other deletions of its batch", async () => {
  const root = await world.plant("/a", "/b", "/c");
  const client = withoutInspections(beforeDeleting(`${root}/a`, lose));
  await expect(move(client, root, `${root}-new`)).rejects.toThrow("At least 2 of 4");
});

test.each([
  [{ keepsSource: true }, 4],
  [{ skipsEphemerals: true }, 2],
])("with %j, all levels are counted and an ephemeral is left behind", async (options, left) => {
  const root = await world.plant("/a", "/a/b");
  await world.zk.create(`${root}/lock`, { mode: "ephemeral" });
  expect(await move(world.zk, root, `${root}-new`, options)).toMatchObject({
    total: 3,
    bytes: 12,
    ephemerals: 1,
    copied: 3,
  });
  expect([await world.size(root), await world.size(`${root}-new`)]).toEqual([left, 3]);
});

test("a move warns if its copy cannot follow a number that was drawn meanwhile", async () => {
  const root = await world.plant();
  const client = intercept(world.zk, "sync", async (path) => {
    if (path !== root) return;
    await world.zk.multi([op.create(`${root}/n`), op.delete(`${root}/n`)]);
    await world.protect(`${root}-new`, "r");
  });
  expect((await move(client, root, `${root}-new`)).warnings).toEqual([
    expect.stringContaining(`${root}-new could not be raised`),
  ]);
});

test("an interrupted move stops after its current batch of deletions", async () => {
  const [root, stop] = [await world.plant("/a", "/b"), new AbortController()];
  await expect(
    move(world.zk, root, `${root}-new`, {
      batchSize: 1,
      signal: stop.signal,
      onProgress: ({ deleted }) => deleted > 0 && stop.abort(),
    }),
  ).rejects.toThrow("1 of 3");
  expect(await world.size(root)).toBe(2);
});

test("a copy does not warn of the quota that its source keeps", async () => {
  const root = await world.plant();
  await createQuota(world.zk, root, { count: 9, bytes: -1, countHardLimit: -1, byteHardLimit: -1 });
  expect((await move(world.zk, root, `${root}-new`, { keepsSource: true })).warnings).toEqual([]);
});
