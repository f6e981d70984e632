import { expect, test } from "vitest";
import { PostconditionError } from "../../../../src/actions/action-error.ts";
import type { FoundZnode } from "../../../../src/actions/find.ts";
import { markAsFiles, planPruning, verifyPruned } from "../../../../src/actions/import/prune-plan.ts";
import { op } from "../../../../src/client/index.ts";
import { actionWorld, intercept, NEVER_ABORTED } from "../../../support/clients/action-world.ts";

const world = actionWorld();
const verify = (root: string) =>
  verifyPruned(world.zk, { root: "/", znodes: [{ path: "/kept/deep/file" }] }, root, NEVER_ABORTED);

test.each([1, 2, 3])(
  "a pruned subtree may keep %i ancestors of an ephemeral, but no sibling",
  async (count) => {
    const ancestors = ["/a", "/a/b", "/a/b/c"].slice(0, count);
    const root = await world.plant(...ancestors);
    const parent = root + ancestors.at(-1);
    await world.zk.create(`${parent}/lock`, { data: "holder", mode: "ephemeral" });
    await expect(verify(root)).resolves.toBeUndefined();

    await world.zk.create(`${parent}/extra`);
    await expect(verify(root)).rejects.toThrow(new PostconditionError([`${parent}/extra`], "written"));
  },
);

test("a pruned subtree may keep all ancestors of the source's znodes", async () => {
  await expect(verify(await world.plant("/kept", "/kept/deep", "/kept/deep/file"))).resolves.toBeUndefined();
});

test("a planned deletion does not excuse a znode that was written or replaced since", async () => {
  const root = await world.plant("/same", "/written", "/replaced");
  const source = { root, znodes: [{ path: "/kept" }] };
  const plan = await planPruning(world.zk, source, root, NEVER_ABORTED);
  await world.zk.multi([
    op.set(`${root}/written`, "new"),
    op.delete(`${root}/replaced`),
    op.create(`${root}/replaced`),
  ]);
  const { paths } = await verifyPruned(world.zk, source, root, NEVER_ABORTED, plan!.levels.flat()).catch(
    (error) => error,
  );
  expect(paths.toSorted()).toEqual([`${root}/replaced`, `${root}/written`]);
});

test("a pruned subtree may keep the parent of a free lock, unless that has data", async () => {
  const root = await world.plant("/lock", "/lock/x");
  await world.zk.multi([op.delete(`${root}/lock/x`), op.create(`${root}/new`, { mode: "container" })]);
  await expect(verify(root)).rejects.toMatchObject({ paths: [`${root}/lock`] });
  await world.zk.set(`${root}/lock`, "");
  await verify(root);
});

test("each file that replaces a folder is marked, without overwriting a newer value", async () => {
  const root = await world.plant(...["/folder", "/a", "/b"].flatMap((name) => [name, `${name}/x`]));
  const parents = ["/folder", "/a", "/b"].map((name) => root + name);
  const deletions = parents.map((path) => ({ path: `${path}/x` }) as FoundZnode);
  await world.zk.multi(deletions.map(({ path }) => op.delete(path)));
  const client = intercept(world.zk, "set", (path) => path === parents[2] && world.zk.set(path, "newer"));
  await expect(markAsFiles(client, deletions, new Set(parents.slice(1)))).rejects.toMatchObject({
    code: "BADVERSION",
  });
  expect(await Promise.all(parents.map((path) => world.zk.exists(path)))).toMatchObject([
    { version: 0 },
    { version: 1 },
    { version: 1 },
  ]);
});

test("the root of a chroot may be pruned, but neither that of the server nor for an empty source", async () => {
  const client = world.zk.namespace(await world.plant("/kept", "/old"));
  const plan = (zk: typeof client, path: string) =>
    planPruning(zk, { root: "/", znodes: [{ path }] }, "/", NEVER_ABORTED);
  expect((await plan(client, "/kept"))!.levels.flat()).toMatchObject([{ path: "/old" }]);
  await expect(plan(world.zk, "/kept")).rejects.toThrow("every other application");
  await expect(plan(client, "")).rejects.toThrow("source is empty");
});
