import { expect, test } from "vitest";
import { AclRounds } from "../../../src/actions/acl-rounds.ts";
import { planDeletion } from "../../../src/actions/delete-found.ts";
import { deleteWithWrites } from "../../../src/actions/guarded-delete.ts";
import { importSubtree } from "../../../src/actions/import/import-subtree.ts";
import { moveSubtree } from "../../../src/actions/move.ts";
import { currentZxid } from "../../../src/actions/operation.ts";
import { type Client, READ_ACL } from "../../../src/client/index.ts";
import { actionWorld, intercept, NEVER_ABORTED as signal } from "../../support/clients/action-world.ts";

const world = actionWorld();

/** A client whose server applies a committed write only at the first sync for which `isCommitted` holds. */
function lagging(write: () => Promise<unknown>, isCommitted = () => true): Client {
  let applied: Promise<unknown> | undefined;
  return intercept(world.zk, "sync", () => isCommitted() && (applied ??= write()));
}

const IMPORT = { existing: "overwrite", dryRun: false, signal, onWarning: () => {} } as const;
const znodes = ["/a", "/new"].map((path) => ({ path, data: path }));

test("the check of an ACL change sees a committed znode", async () => {
  const root = await world.plant();
  const rounds = new AclRounds(
    lagging(() => world.zk.create(`${root}/a`)),
    root,
    READ_ACL,
    signal,
  );
  expect(await rounds.findRemaining()).toMatchObject([{ path: root }, { path: `${root}/a` }]);
});

test("a deletion is planned and guarded with the committed writes", async () => {
  const root = await world.plant();
  const plan = await planDeletion(
    lagging(() => world.zk.create(`${root}/a`)),
    root,
    {},
    { signal },
  );
  expect(plan.count).toBe(1);
  expect(
    await deleteWithWrites(
      lagging(() => world.zk.set(`${root}/a`, "new")),
      plan.levels.flat(),
      [],
    ),
  ).toEqual([]);
});

test("the period of an action begins after the committed writes", async () => {
  const root = await world.plant();
  const since = await currentZxid(lagging(() => world.zk.set(root, "new")));
  expect(await world.zk.exists(root)).toMatchObject({ version: 1, mzxid: Number(since) });
});

test("each batch of a move sees a committed ACL", async () => {
  const root = await world.plant("/a");
  let deleted = 0;
  const client = lagging(
    () => world.protect(root, "r"),
    () => deleted > 0,
  );
  const { kept } = await moveSubtree(client, root, `${root}-new`, {
    signal,
    dryRun: false,
    onProgress(progress) {
      deleted = progress.deleted;
    },
  });
  expect(kept).toMatchObject([{ path: root }]);
});

test("an import is compared with the committed values", async () => {
  const root = await world.plant("/a");
  const client = lagging(() => world.zk.set(`${root}/a`, "new"));
  expect(await importSubtree(client, { root, znodes }, { ...IMPORT, root })).toMatchObject({ updated: 1 });
});

test("an import changes nothing after a write that was committed during its prompt", async () => {
  const root = await world.plant("/a", "/old");
  let isPlanned = false;
  const client = lagging(
    () => world.zk.set(`${root}/a`, "new"),
    () => isPlanned,
  );
  const importing = importSubtree(
    client,
    { root, znodes },
    {
      ...IMPORT,
      root,
      prunes: true,
      async onPlanned() {
        isPlanned = true;
      },
    },
  );
  await expect(importing).rejects.toMatchObject({ paths: [`${root}/a`] });
  expect(await world.size(root)).toBe(3);
});
