import { afterEach, describe, expect, test, vi } from "vitest";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { deleteWithWrites } from "../../../src/actions/guarded-delete.ts";
import { pauseTimer } from "../../../src/base/real-time.ts";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { op } from "../../../src/client/index.ts";
import { actionWorld, NEVER_ABORTED } from "../../support/clients/action-world.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

test.each([true, false])(
  "unchanged znodes are deleted along with the writes (server has checkStat: %s)",
  async (isOffered) => {
    if (!isOffered) vi.spyOn(ServerOffer.prototype, "submit").mockResolvedValue(NOT_OFFERED);
    const root = await world.plant("/old", "/changed");
    const candidates = await Promise.all(
      [`${root}/old`, `${root}/changed`].map(async (path) => {
        const stat = (await world.zk.exists(path))!;
        return { ...stat, path, czxid: Number(stat.czxid) };
      }),
    );
    await world.zk.set(`${root}/changed`, "newer");
    expect(await deleteWithWrites(world.zk, candidates, [op.create(`${root}/new`)])).toMatchObject([
      { path: `${root}/old` },
    ]);
    expect((await world.zk.children(root)).children.sort()).toEqual(["changed", "new"]);
  },
);

describe.each([true, false])("a txn with deletions (server has checkStat: %s)", (isOffered) => {
  async function start(...names: string[]) {
    if (!isOffered) vi.spyOn(ServerOffer.prototype, "submit").mockResolvedValue(NOT_OFFERED);
    const root = await world.plant(...names);
    const plan = await planDeletion(world.zk, root, {}, { signal: NEVER_ABORTED });
    return { root, candidates: plan.levels.flat() };
  }

  test.each([[[]], [["/a/x", "/y"]]])(
    "spares all ancestors of a changed znode, and deletes %j",
    async (others) => {
      const { root, candidates } = await start("/a", "/a/b", "/a/b/c", ...others);
      await world.zk.set(`${root}/a/b/c`, "newer");
      expect(await deleteWithWrites(world.zk, candidates, [op.create(`${root}/new`)])).toMatchObject(
        others.map((name) => ({ path: root + name })),
      );
      expect(await world.size(root)).toBe(5);
    },
  );

  test.each(["BADVERSION", "NOAUTH"])("fails with the %s of one of its writes", async (code) => {
    const other = await world.plant();
    if (code === "NOAUTH") await world.protect(other, "r");
    const { root, candidates } = await start("/a");
    await expect(
      deleteWithWrites(world.zk, candidates, [op.create(`${root}/new`), op.set(other, "", { version: 7 })]),
    ).rejects.toMatchObject({ code, path: other });
    expect((await world.zk.children(root)).children).toEqual(["a"]);
  });

  test("is not taken for another client's change of the parent, however many precede it", async () => {
    vi.spyOn(pauseTimer, "start").mockImplementation((resume) => resume());
    const leaves = ["/a/x", "/a/y", "/a/z"];
    const { root } = await start("/a", ...leaves);
    for (const name of leaves) await world.protect(root + name, "r");
    const options = { signal: NEVER_ABORTED, znodesPerSecond: 1 };
    expect(await applyDeletion(world.zk, await planDeletion(world.zk, root, {}, options), options)).toBe(4);
  });
});
