import { describe, expect, test, vi } from "vitest";
import type { ExportedZnode } from "../../../../src/actions/export/export-format.ts";
import { fitsOneMulti } from "../../../../src/actions/import/atomic-import.ts";
import { clientTarget } from "../../../../src/actions/import/client-target.ts";
import { verifyImport } from "../../../../src/actions/import/import-plan.ts";
import { type ImportSubtreeOptions, importSubtree } from "../../../../src/actions/import/import-subtree.ts";
import { op, parseAcl } from "../../../../src/client/index.ts";
import { actionWorld, intercept, lose, NEVER_ABORTED } from "../../../support/clients/action-world.ts";

const world = actionWorld();
const ZNODES = [
  { path: "/same", data: "/same" },
  { path: "/updated", data: "new" },
  { path: "/new", data: "" },
];

function run(root: string, options: Partial<ImportSubtreeOptions>, znodes: ExportedZnode[] = ZNODES) {
  return importSubtree(
    world.zk,
    { root, znodes },
    { root, existing: "overwrite", dryRun: false, signal: NEVER_ABORTED, onWarning: () => {}, ...options },
  );
}

describe.each([true, false])("a pruning import (atomic: %s)", (prefersAtomic) => {
  test.each(["/same", "/old"])("writes nothing if %s changes during the prompt", async (name) => {
    const root = await world.plant("/same", "/updated", "/old");
    const onPlanned = async () => void (await world.zk.set(root + name, "theirs"));
    await expect(run(root, { prunes: true, prefersAtomic, onPlanned })).rejects.toMatchObject({
      paths: [root + name],
    });
    expect((await world.zk.children(root)).children.sort()).toEqual(["old", "same", "updated"]);
  });

  test("neither overwrites an ephemeral that has replaced a znode, nor deletes anything", async () => {
    const root = await world.plant("/same", "/updated", "/old");
    const path = `${root}/updated`;
    const onPlanned = async () =>
      void (await world.zk.multi([op.delete(path), op.create(path, { mode: "ephemeral" })]));
    await expect(run(root, { prunes: true, prefersAtomic, onPlanned })).rejects.toThrow();
    expect([(await world.zk.exists(path))!.version, await world.size(`${root}/old`)]).toEqual([0, 1]);
  });

  test("notices a value that changes during its deletions", async () => {
    const root = await world.plant("/same", "/updated", "/old");
    const onProgress = (done: number) => void (done === 3 && world.zk.set(`${root}/updated`, "theirs"));
    await expect(run(root, { prunes: true, prefersAtomic, onProgress })).rejects.toMatchObject({
      cause: { paths: [`${root}/updated`] },
    });
  });
});

test.each([
  [1, true],
  [2, false],
])("after %i lost trials, a change counts as fitting one multi: %s", async (count, fits) => {
  let trials = 0;
  const client = intercept(world.zk, "multi", () => trials++ < count && lose());
  expect(await fitsOneMulti(client, [{ path: "/tried", data: "" }], [])).toBe(fits);
});

test("an ACL is inherited through several new levels", async () => {
  const root = await world.plant("/a");
  const acl = parseAcl("world:anyone:cra");
  await world.zk.setAcl(`${root}/a`, acl);
  await run(
    root,
    { defaultAcl: "inherited" },
    ["", "/a", "/a/b", "/a/b/c"].map((path) => ({ path, data: path })),
  );
  expect((await world.zk.getAcl(`${root}/a/b/c`)).acl).toEqual(acl);
});

test("the final check covers every batch, and tolerates consumed jobs unless all are required or gone", async () => {
  const root = await world.plant("/b", "/d");
  const target = { ...clientTarget(world.zk), limits: { count: 2, bytes: 1e6 } };
  const check = async (names: string, requiresAll = false) => {
    const plan = { warnings: [], expected: [...names].map((name) => `${root}/${name}`), requiresAll };
    await verifyImport(
      target,
      { ...plan, counts: { created: 0, updated: 0, unchanged: 0, kept: 0 }, writes: [], raises: [] },
      NEVER_ABORTED,
    );
    return plan.warnings;
  };
  const paths = [`${root}/a`, `${root}/e`];
  expect(await check("abde")).toEqual([expect.stringContaining(paths.join(", "))]);
  await expect(check("abde", true)).rejects.toMatchObject({ paths });
  await expect(check("ae")).rejects.toMatchObject({ paths });
});

test("an atomic import of one value writes nothing if another has changed during the prompt", async () => {
  const root = await world.plant("/same", "/updated");
  const onPlanned = async () => void (await world.zk.set(`${root}/same`, "theirs"));
  await expect(run(root, { prefersAtomic: true, onPlanned }, ZNODES.slice(0, 2))).rejects.toMatchObject({
    paths: [`${root}/same`],
  });
  expect((await world.zk.exists(`${root}/updated`))!.version).toBe(0);
});

test("a pruning import always requires all znodes of its source", async () => {
  const root = await world.plant("/same");
  const onPlanned = async () => void (await world.zk.delete(`${root}/same`));
  await expect(run(root, { prunes: true, requiresAll: false, onPlanned })).rejects.toMatchObject({
    cause: { paths: [`${root}/same`] },
  });
});

test("an inspection shows the ACL that belongs to the data", async () => {
  const path = await world.plant();
  const client = intercept(world.zk, "get", () => world.zk.setAcl(path, parseAcl("world:anyone:r")));
  expect(await clientTarget(client).inspect([{ path }])).toMatchObject([{ acl: ["world:anyone:r"] }]);
});

test("the undo of an import covers the ancestors that it has created", async () => {
  const [root, onApplied] = [await world.plant(), vi.fn()];
  await run(`${root}/a/b/c`, { onApplied }, [{ path: "", data: "" }]);
  expect(onApplied.mock.calls).toEqual([[{ path: `${root}/a`, zxid: expect.any(String) }]]);
});
