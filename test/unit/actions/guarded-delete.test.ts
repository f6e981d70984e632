import { afterEach, expect, test, vi } from "vitest";
import { checkDeletable, deleteSubtree } from "../../../src/actions/delete.ts";
import type { DeletionPlan } from "../../../src/actions/delete-found.ts";
import { deleteInBatches, planDeletion, untilQuiet } from "../../../src/actions/delete-found.ts";
import type { FoundZnode } from "../../../src/actions/find.ts";
import { guardedDelete } from "../../../src/actions/guarded-delete.ts";
import { performance } from "../../../src/base/real-time.ts";
import type { Client } from "../../../src/client/client.ts";
import { op } from "../../../src/client/index.ts";
import { DELETE_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { replacePauses } from "../../support/cli/directories.ts";
import {
  actionWorld,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED as signal,
} from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { keeperError, statWith } from "../../support/clients/replies.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";
import type { Overrides } from "../../support/override.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

const STAT = { czxid: 1, version: 0, cversion: 0, aversion: 0, numChildren: 0 };
const CHANGED = keeperError("BADVERSION", "/", "multi");
/** An ephemeral can have no pin, so a server without checkStat guards it by its parent. */
const leaf = (path: string, cversion = 0): FoundZnode => ({
  ...statWith(STAT),
  path,
  cversion,
  bytes: 0,
  children: 0,
  kind: "ephemeral",
});
const planOf = (levels: FoundZnode[][], foundAtMs = Number.NEGATIVE_INFINITY): DeletionPlan => ({
  root: "/",
  levels,
  count: levels.flat().length,
  kept: { ephemeral: 0, system: 0, parent: 0 },
  unreadable: { count: 0, paths: [] },
  foundAtMs,
});
const serverWith = (calls: Overrides<Client>) =>
  idleClient({
    chroot: "",
    sync: async () => {},
    exists: async () => STAT,
    [DELETE_UNCHANGED]: async () => undefined,
    ...calls,
  });

test.each([DELETE_UNCHANGED, "multi"])(
  "a failed batch is reported after the others have been counted (%#)",
  async (method) => {
    const [calls, onDeleted] = [new HeldCalls(), vi.fn()];
    const client = serverWith({ [method]: () => calls.call().then(() => (method === "multi" ? [] : 5)) });
    const deleting = guardedDelete(client, [[leaf("/a/x")], [leaf("/b/x")]], onDeleted);
    await hasSettled(deleting);
    await calls.reject(0, LOST);
    expect(await hasSettled(deleting)).toBe(false);
    await calls.resolve(1);
    await expect(deleting).rejects.toBe(LOST);
    expect(onDeleted.mock.lastCall).toMatchObject([{ znodes: [{ path: "/b/x" }] }]);
  },
);

test("a failed measurement is reported after the batch in flight", async () => {
  replacePauses();
  const calls = new HeldCalls();
  const client = serverWith({
    exists: async (path: string) => (path === "/" ? lose() : STAT),
    [DELETE_UNCHANGED]: calls.call,
  });
  const deleting = deleteInBatches(client, planOf([[leaf("/a")]]), { signal, znodesPerSecond: 9 }, () => {});
  expect(await hasSettled(deleting)).toBe(false);
  const unknown = { outcome: "unknown" };
  await calls.reject(0, unknown);
  await expect(deleting).rejects.toBe(unknown);
});

test("a deletion gives up only after many attempts without progress", async () => {
  const leaves = Array.from({ length: 60 }, (_, at) => leaf(`/${at}`));
  let changed = 0;
  const onDeleted = vi.fn();
  await guardedDelete(
    serverWith({
      exists: async (path: string) => (Number(path.slice(1)) < changed ? null : STAT),
      [DELETE_UNCHANGED]: async () => (++changed < 60 ? Promise.reject(CHANGED) : 5),
    }),
    [leaves],
    onDeleted,
  );
  expect(onDeleted.mock.calls).toEqual([[{ znodes: [leaf("/59")], zxid: 5 }]]);
  await expect(
    guardedDelete(serverWith({ multi: () => Promise.reject(CHANGED) }), [leaves], onDeleted),
  ).rejects.toThrow("too quickly");
});

test("a second attempt guards only the parents that it still needs", async () => {
  const [calls, onDeleted] = [new HeldCalls(), vi.fn()];
  const client = serverWith({
    exists: async (path: string) => (calls.count > 0 && path.startsWith("/a") ? null : STAT),
    multi: () => calls.call().then(() => []),
  });
  const deleting = guardedDelete(client, [[leaf("/a/x"), leaf("/b/x")]], onDeleted).catch(String);
  await nextTurn();
  await calls.reject(0, CHANGED);
  await calls.resolve(1);
  await deleting;
  expect(onDeleted.mock.lastCall).toEqual([{ znodes: [leaf("/b/x")], checkedParents: ["/b"] }]);
});

test("an unreadable parent is no guard", async () => {
  const client = serverWith({ exists: async (path: string) => (path === "/a" ? null : STAT) });
  await expect(guardedDelete(client, [[leaf("/a/x")]], vi.fn())).rejects.toThrow("parent may not be read");
});

test.each([
  [[0, 0], 1000, []],
  [[0, 2], 1000, [2000]],
  [[-2, 0], 0, [3000]],
  [[2], 3000, []],
])(
  "matches with the cversions %j that were found %i ms ago cause the pauses %j",
  async (cversions, ageMs, expected) => {
    const pauses: number[] = [];
    replacePauses((ms) => pauses.push(ms));
    const nowMs = Math.floor(performance.now());
    vi.spyOn(performance, "now").mockReturnValue(nowMs);
    await untilQuiet(
      planOf(
        cversions.map((each) => [leaf("/a", each)]),
        nowMs - ageMs,
      ),
      signal,
    );
    expect(pauses).toEqual(expected);
  },
);

test("a batch stays within the rate, and its znodes may be created again at once", async () => {
  replacePauses();
  const root = await world.plant("/a", "/b", "/c");
  const client = intercept(
    world.zk,
    "exists",
    async (path) => (await world.zk.exists(path)) ?? world.zk.create(path),
  );
  const [options, report] = [{ signal, znodesPerSecond: 2 }, vi.fn()];
  await deleteInBatches(client, await planDeletion(world.zk, root, {}, options), options, report);
  expect(report.mock.calls.join(" ")).toBe("0,3 2,3 3,3");
});

test("a recursive delete keeps to its batch size", async () => {
  const calls = vi.fn();
  await deleteSubtree(intercept(world.zk, "deleteAll", calls), await world.plant("/a"), {
    signal,
    batchSize: 1,
  });
  expect(calls.mock.lastCall![1]).toMatchObject({ batchSize: 1 });
});

test("below a chroot, the servers' znodes are recognised by their whole path", async () => {
  const [own, system] = [
    world.zk.namespace(await world.plant("/zookeeper")),
    world.zk.namespace("/zookeeper"),
  ];
  checkDeletable(own, "/zookeeper");
  expect(() => checkDeletable(system, "/config")).toThrow("belongs to the servers");
  expect((await planDeletion(own, "/", {}, { signal })).count).toBe(1);
  expect((await planDeletion(system, "/", {}, { signal })).count).toBe(0);
});

test("a plan counts the kept parents of all levels", async () => {
  const root = await world.plant("/a", "/a/b", "/c");
  await world.zk.create(`${root}/a/b/lock`, { mode: "ephemeral" });
  expect(await planDeletion(world.zk, root, {}, { signal })).toMatchObject({
    count: 1,
    kept: { ephemeral: 1, parent: 2, system: 0 },
  });
});

test("a pause covers all batches of its round, and grows when the server slows down", async () => {
  const pauses: number[] = [];
  replacePauses((ms) => pauses.push(ms));
  let nowMs = Math.floor(performance.now());
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const [delays, deleted] = [[10, 500, 0], new Set<string>()];
  const client = serverWith({
    async exists(path: string) {
      if (path === "/") nowMs += delays.shift()!;
      return deleted.has(path) ? null : STAT;
    },
    async [DELETE_UNCHANGED](znodes) {
      for (const { path } of znodes) deleted.add(path);
      return 5;
    },
  });
  const levels = [Array.from({ length: 801 }, (_, at) => leaf(`/${at}`))];
  await deleteInBatches(client, planOf(levels), { signal, znodesPerSecond: 2000 }, () => {});
  expect(pauses).toEqual([0, 190, 470]);
});

test("of two leaves, one gets a pin although the other cannot, and that one keeps a last-moment write", async () => {
  const root = await world.plant("/open", "/closed");
  await world.protect(`${root}/closed`, "rw");
  const { levels } = await planDeletion(world.zk, root, {}, { signal });
  const older = Object.assign(world.zk.namespace("/"), { [DELETE_UNCHANGED]: async () => undefined });
  const client = intercept(
    older,
    "multi",
    (all) =>
      all.some(({ path }) => path === `${root}/closed`) && world.zk.multi([op.set(`${root}/closed`, "new")]),
  );
  const onDeleted = vi.fn();
  await guardedDelete(client, levels, onDeleted);
  expect(onDeleted.mock.calls.flatMap(([{ checkedParents = [] }]) => checkedParents)).toEqual([]);
  expect((await world.zk.children(root)).children).toEqual(["closed"]);
});
