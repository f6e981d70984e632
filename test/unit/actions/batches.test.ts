// The guarantees of export, import, copy and move where one request or txn covers many znodes.
import { describe, expect, test } from "vitest";
import { readInSteps, readSubtree } from "../../../src/actions/export/export.ts";
import type { ExportedZnode } from "../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../src/actions/import/client-target.ts";
import { type ImportSubtreeOptions, importSubtree } from "../../../src/actions/import/import-subtree.ts";
import { inspect } from "../../../src/actions/inspect.ts";
import { moveSubtree } from "../../../src/actions/move.ts";
import { createQuota } from "../../../src/actions/quota.ts";
import { type Client, op, parseAcl, type WriteOp } from "../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { counterOf } from "../../../src/protocol/counter-marker.ts";
import { INSPECTIONS } from "../../../src/protocol/inspection.ts";
import { NO_QUOTA } from "../../../src/protocol/quota-text.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import {
  actionWorld,
  collect,
  intercept,
  once,
  NEVER_ABORTED as signal,
  withoutInspections,
} from "../../support/clients/action-world.ts";

const world = actionWorld();
const NAMES = ["/a", "/b", "/c"];
const znodesOf = (paths: string[], fields: object = {}) =>
  paths.map((path) => ({ path, data: "new", ...fields }));

const move = (client: Client, root: string) =>
  moveSubtree(client, root, `${root}-new`, { signal, dryRun: false });
const importTo = (
  client: Client,
  root: string,
  znodes: ExportedZnode[],
  more?: Partial<ImportSubtreeOptions>,
) =>
  importSubtree(
    client,
    { root, znodes },
    { root, existing: "overwrite", dryRun: false, signal, onWarning() {}, ...more },
  );

const READERS = {
  "an export": async (client: Client, root: string) =>
    (await readSubtree(client, root, () => {}, signal)).znodes,
  "a streamed export": async (client: Client, root: string) =>
    (await collect(readInSteps(client, root, {})))
      .flatMap(({ found }) => found.map(({ znode }) => znode))
      .sort((a, b) => (a.path < b.path ? -1 : 1)),
};

/** Calls `change` once, between the read of the ACL of `path` and that of its data. */
function beforeDataOf(path: string, change: () => unknown): Client {
  const hook = once(change);
  return intercept(world.zk, "getMany", (paths) => paths.includes(path) && hook());
}

/** Whether a multi makes several writes, and is no trial. */
const isBatch = (operations: readonly WriteOp[]) =>
  operations.length > 1 && operations.every(({ type }) => type !== "check");

describe.each(Object.entries(READERS))("%s", (_, read) => {
  test("reads in bulk what it reads singly", async () => {
    const root = await world.plant("/masked", "/large", "/large/a", `/${INSPECTIONS.summary}`, '/é"');
    await world.protect(`${root}/masked`, "rw");
    const addresses = Array.from({ length: 200 }, (_, at) => `ip:192.0.2.${at}:cdwa`);
    await world.zk.setAcl(`${root}/large`, parseAcl(["world:anyone:r", ...addresses].join()));
    await world.zk.create(`${root}/large-lock`, { mode: "ephemeral" });
    const alone: string[] = [];
    const client = intercept(world.zk, "getAcl", (path) => alone.push(path));
    expect(await read(client, root)).toEqual(await read(withoutInspections(world.zk), root));
    // The size of a summary is bounded, so a large ACL takes a request of its own.
    expect(alone).toContain(`${root}/large`);
    expect(alone).not.toContain(`${root}/masked`);
  });

  test("keeps the modes of containers and TTL znodes", async () => {
    const root = await world.plant("/a");
    await world.zk.multi([
      op.create(`${root}/b`, { mode: "container" }),
      op.create(`${root}/c`, { mode: "persistent-ttl", ttlMs: 600_000 }),
    ]);
    expect((await read(world.zk, root)).map(({ mode, ttlMs }) => [mode, ttlMs]).slice(1)).toEqual([
      [undefined, undefined],
      ["container", undefined],
      ["ttl", 600_000],
    ]);
  });

  test.each<[string, (path: string) => Promise<unknown>]>([
    ["changes", (path) => world.zk.setAcl(path, parseAcl("world:anyone:r"))],
    [
      "is that of a new znode",
      (path) => world.zk.multi([op.delete(path), op.create(path, { acl: parseAcl("world:anyone:r") })]),
    ],
  ])("never pairs data with an earlier ACL, if the ACL %s", async (_, change) => {
    const root = await world.plant(...NAMES);
    const client = beforeDataOf(`${root}/b`, () => change(`${root}/b`));
    expect((await read(client, root))[2]).toMatchObject({ path: "/b", acl: ["world:anyone:r"] });
  });

  test("misses no znode if the session moves to a server without summaries", async () => {
    const root = await world.plant(...NAMES);
    const client = Object.assign(world.zk.namespace("/"), {
      getMany: (paths: string[]) =>
        world.zk.getMany(paths.map((path) => path.replace(INSPECTIONS.summary, "unknown"))),
    });
    expect(await read(client, root)).toHaveLength(4);
  });
});

test("a summary needs the permissions of a getACL", async () => {
  const root = await world.plant("/closed", "/administered");
  await world.protect(`${root}/closed`, "cdw");
  await world.protect(`${root}/administered`, "a");
  const summaryOf = (name: string) => inspect(world.zk, "summary", root + name);
  expect(await Promise.all(["/closed", "/missing", "/administered"].map(summaryOf))).toEqual([
    undefined,
    null,
    expect.objectContaining({ acl: [expect.stringMatching(/^digest:ann:.{28}:cdrwa$/), "world:anyone:a"] }),
  ]);
});

describe("an import", () => {
  test("never compares data under an earlier ACL", async () => {
    const root = await world.plant(...NAMES);
    const client = beforeDataOf(`${root}/b`, () => world.zk.setAcl(`${root}/b`, parseAcl("world:anyone:r")));
    const found = await clientTarget(client).inspect(znodesOf(NAMES.map((name) => root + name)));
    expect(found[1]).toMatchObject({ acl: ["world:anyone:r"] });
  });

  test("names the znode at which a batch is rejected, and writes and counts the others", async () => {
    const root = await world.plant();
    const rival = once(() => world.ann.create(`${root}/b`));
    const client = intercept(world.zk, "multi", (operations) => isBatch(operations) && rival());
    await expect(importTo(client, root, znodesOf(NAMES))).rejects.toMatchObject({
      message: `2 of 3 znodes of ${root} were written.`,
      cause: { code: "NODEEXISTS", path: `${root}/b` },
    });
  });

  test("overwrites no ephemeral that has replaced one znode of a batch", async () => {
    const root = await world.plant(...NAMES);
    const path = `${root}/b`;
    const onPlanned = async () =>
      void (await world.zk.multi([op.delete(path), op.create(path, { mode: "ephemeral" })]));
    await expect(importTo(world.zk, root, znodesOf(NAMES), { onPlanned })).rejects.toThrow("2 of 3");
    expect(await world.zk.exists(path)).toMatchObject({ version: 0 });
  });

  describe("makes no batch, whose writes the server would count singly, if a quota", () => {
    const znodes = znodesOf([...NAMES, "/a/1", "/a/2", "/a/1/x", "/a/1/y"]);
    const limit = (path: string) => createQuota(world.zk, path, { ...NO_QUOTA, countHardLimit: 100 });
    const recording = (client: Client, batched: string[]) =>
      intercept(client, "multi", (all) => isBatch(all) && batched.push(...all.map(({ path }) => path)));

    test.each(["", "/in", "/in/a"])("is set on ROOT%s, which a chroot hides", async (top) => {
      const [root, batched] = [await world.plant("/in", "/in/a"), [] as string[]];
      await limit(root + top);
      await importTo(recording(world.zk.namespace(root), batched), "/in", znodes);
      expect([batched, await world.size(`${root}/in`)]).toEqual([[], 8]);
    });

    test("is set while it runs", async () => {
      const [root, batched] = [await world.plant(), [] as string[]];
      const target = clientTarget(recording(world.zk, batched));
      const write = (...names: string[]) => target.write(znodesOf(names.map((name) => root + name)));
      await write("/a", "/b");
      await limit(root);
      // The server is asked along with each batch, for the next one.
      await write("/c", "/d");
      batched.length = 0;
      await write("/e", "/f");
      expect([batched, await world.size(root)]).toEqual([[], 7]);
    });
  });
});

describe("a move keeps one original of a batch, and deletes the others, if just before the batch", () => {
  const CHANGED = "it was changed during the move";
  const COPY_CHANGED = "its copy was changed or deleted";
  function beforeBatch(change: () => unknown): Client {
    const hook = once(change);
    return intercept(world.zk, MULTI_IF_UNCHANGED, (_, compared) => compared.length > 1 && hook());
  }

  test.each<[string, (original: string, copy: string) => Promise<unknown>, string]>([
    ["its data changes", (path) => world.ann.set(path, "new"), CHANGED],
    ["its ACL changes", (path) => world.protect(path, "r"), CHANGED],
    ["it is replaced", (path) => world.ann.multi([op.delete(path), op.create(path)]), CHANGED],
    ["it gets a child", (path) => world.ann.create(`${path}/child`), "it still has children"],
    ["its copy changes", (_, copy) => world.ann.set(copy, "new"), COPY_CHANGED],
    ["its copy is deleted", (_, copy) => world.ann.delete(copy), COPY_CHANGED],
  ])("%s", async (_, change, reason) => {
    const root = await world.plant(...NAMES);
    const client = beforeBatch(() => change(`${root}/b`, `${root}-new/b`));
    expect(await move(client, root)).toMatchObject({
      deleted: 2,
      kept: [{ path: `${root}/b`, reason }, { path: root }],
    });
    expect((await world.zk.children(root)).children).toEqual(["b"]);
  });

  test("but passes on a sequence number that is drawn then", async () => {
    const root = await world.plant(...NAMES);
    const client = beforeBatch(() => world.zk.multi([op.create(`${root}/b/n`), op.delete(`${root}/b/n`)]));
    expect(await move(client, root)).toMatchObject({ deleted: 4, kept: [] });
    expect(counterOf((await world.zk.exists(`${root}-new/b`))!)).toBe(1);
  });
});

test("a move changes nothing if one of several parents forbids deletions", async () => {
  const root = await world.plant("/a", "/a/x", "/b", "/b/x");
  await world.ann.setAcl(`${root}/b`, parseAcl("world:anyone:cra"));
  await expect(move(world.zk, root)).rejects.toMatchObject({ code: "NOAUTH", path: `${root}/b/x` });
  expect([await world.size(root), await world.size(`${root}-new`)]).toEqual([5, 0]);
});

test("batches keep to a small jute.maxbuffer, with long names, large values and large ACLs", async () => {
  await using server = await startTestServer({ settings: { "jute.maxbuffer": 60_000 } });
  const zk = await server.connect();
  const chroot = `/${"c".repeat(400)}`;
  await zk.create(chroot);
  const acl = ["world:anyone:cdrwa", ...Array.from({ length: 90 }, (_, at) => `ip:192.0.2.${at}:r`)];
  const names = (prefix: string, length: number) => Array.from({ length }, (_, at) => `/${prefix}${at}`);
  const znodes = [
    ...znodesOf(["", ...names("é".repeat(100), 400)]),
    ...znodesOf(names("value", 5), { data: "x".repeat(25_000) }),
    ...znodesOf(names("acl", 100), { acl }),
  ];
  const client = zk.namespace(chroot);
  await importTo(client, "/t", znodes);
  expect(await move(client, "/t")).toMatchObject({ deleted: znodes.length, kept: [] });
});

test("the copies of empty containers get their counters, although their siblings are deleted in a batch", async () => {
  await using server = await startTestServer({ settings: { "znode.container.checkIntervalMs": 3_600_000 } });
  const zk = await server.connect();
  const used = (path: string) => [
    op.create(path, { mode: "container" }),
    op.create(`${path}/n`),
    op.delete(`${path}/n`),
  ];
  await zk.multi([op.create("/t"), op.create("/t/a"), op.create("/t/b"), ...["/t/c", "/t/d"].flatMap(used)]);
  expect(await move(zk, "/t")).toMatchObject({ deleted: 5, kept: [] });
  for (const path of ["/t-new/c", "/t-new/d"]) expect(counterOf((await zk.exists(path))!)).toBe(1);
});
