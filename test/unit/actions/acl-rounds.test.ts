import { expect, test, vi } from "vitest";
import { AclRounds } from "../../../src/actions/acl-rounds.ts";
import { planAclChange, writeAcls } from "../../../src/actions/set-acl.ts";
import { op, parseAcl } from "../../../src/client/index.ts";
import { actionWorld, intercept, LOST, lose, NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";

const world = actionWorld();

test("the final check finds new znodes, and reports those that another client has changed or hidden", async () => {
  const root = await world.plant("/kept", "/changed", "/hidden");
  const rounds = new AclRounds(world.zk, root, parseAcl("world:anyone:cra"), NEVER_ABORTED);
  const targets = ["", "/kept", "/changed", "/hidden", "/deleted"].map((name) => ({
    path: root + name,
    aversion: 0,
  }));
  await rounds.write(targets, () => {});
  await world.zk.create(`${root}/kept/new`);
  await world.protect(`${root}/changed`, "r");
  await world.protect(`${root}/hidden`, "w");

  expect(await rounds.findRemaining()).toEqual([{ path: `${root}/kept/new`, aversion: 0, isLeaf: true }]);
  expect([rounds.changed, ...rounds.rejected.values()]).toMatchObject([
    4,
    { path: `${root}/changed`, code: "BADVERSION" },
    { path: `${root}/hidden`, code: "NOAUTH" },
  ]);
});

async function written(root: string, perms: string, names: string[], client = world.zk) {
  const rounds = new AclRounds(client, root, parseAcl(`world:anyone:${perms}`), NEVER_ABORTED);
  await rounds.write(
    names.map((name) => ({ path: root + name, aversion: 0 })),
    () => {},
  );
  return rounds;
}

test("a later check finds a znode that was replaced or hidden after an earlier one", async () => {
  const root = await world.plant("/replaced", "/hidden");
  const rounds = await written(root, "cdra", ["", "/replaced", "/hidden"]);
  expect(await rounds.findRemaining()).toEqual([]);
  await world.zk.multi([op.delete(`${root}/replaced`), op.create(`${root}/replaced`)]);
  await world.protect(`${root}/replaced`, "ra");
  await world.protect(`${root}/hidden`, "w");
  expect(await rounds.findRemaining()).toMatchObject([{ path: `${root}/replaced`, aversion: 1 }]);
  expect([...rounds.rejected.keys()]).toEqual([`${root}/hidden`]);
});

test("the check descends through each level that the new ACL hides", async () => {
  const root = await world.plant("/a", "/a/new", "/b", "/b/new");
  const rounds = await written(root, "c", ["", "/a", "/b"]);
  expect((await rounds.findRemaining()).map(({ path }) => path).sort()).toEqual([
    `${root}/a/new`,
    `${root}/b/new`,
  ]);
  expect(rounds.rejected.size).toBe(0);
});

test("a child that replaces another just before its parent is hidden is reported", async () => {
  const root = await world.plant("/old");
  const client = intercept(world.zk, "setAcl", () =>
    world.zk.multi([op.delete(`${root}/old`), op.create(`${root}/new`)]),
  );
  const rounds = await written(root, "c", [""], client);
  await rounds.findRemaining();
  expect(rounds.rejected.get(root)?.reason).toContain("new children");
});

test("a failure that is no rejection stops the writes that have not begun", async () => {
  const setAcl = vi.fn(lose);
  const targets = Array.from({ length: 2500 }, (_, at) => ({ path: `/${at}`, aversion: 0, isLeaf: true }));
  await expect(
    new AclRounds(idleClient({ setAcl }), "/", [], NEVER_ABORTED).write(targets, () => {}),
  ).rejects.toBe(LOST);
  expect(setAcl.mock.calls.length).toBeLessThan(targets.length);
});

test("a change counts the znodes of all rounds, and reports those that keep appearing", async () => {
  const root = await world.plant();
  const options = { signal: NEVER_ABORTED, onProgress: vi.fn() };
  const client = intercept(world.zk, "setAcl", (path) => world.zk.create(`${path}/x`));
  expect(
    await writeAcls(client, await planAclChange(client, root, options), parseAcl("world:anyone:r"), options),
  ).toMatchObject({
    changed: 5,
    rejected: [{ path: root + "/x".repeat(5), reason: expect.stringContaining("keep creating") }],
  });
  expect(options.onProgress).toHaveBeenLastCalledWith(5, 5);
});

test("a root that anchors the markers gets its ACL last", async () => {
  const paths: string[] = [];
  const client = intercept(world.zk.namespace(await world.plant("/a", "/a/b")), "setAcl", (path) =>
    paths.push(path),
  );
  const options = { signal: NEVER_ABORTED };
  await writeAcls(client, await planAclChange(client, "/", options), parseAcl("world:anyone:r"), options);
  expect(paths).toEqual(["/a/b", "/a", "/"]);
});

test("a parent that is replaced just before it is hidden is reported, although its counter is the same", async () => {
  const root = await world.plant("/old");
  const client = intercept(world.zk, "setAcl", () =>
    world.zk.multi([op.delete(`${root}/old`), op.delete(root), op.create(root), op.create(`${root}/new`)]),
  );
  const rounds = await written(root, "c", [""], client);
  await rounds.findRemaining();
  expect(rounds.rejected.get(root)?.reason).toContain("new children");
});
