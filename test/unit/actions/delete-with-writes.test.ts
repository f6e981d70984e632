import { afterEach, expect, test, vi } from "vitest";
import { deleteWithWrites } from "../../../src/actions/guarded-delete.ts";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { op } from "../../../src/client/index.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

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
