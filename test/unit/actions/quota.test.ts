// Limits without a stats znode enforce nothing, so no interruption may leave only one of the two.
import { expect, test } from "vitest";
import { createQuota, limitsPath, removeQuota, statsPath, updateQuota } from "../../../src/actions/quota.ts";
import { QUOTA_PATH } from "../../../src/protocol/path.ts";
import { NO_QUOTA } from "../../../src/protocol/quota-text.ts";
import { actionWorld, intercept } from "../../support/clients/action-world.ts";

const world = actionWorld();
const LIMITS = { ...NO_QUOTA, countHardLimit: 1 };

const statsOf = (root: string) =>
  Promise.all([limitsPath(root), statsPath(root)].map((at) => world.zk.exists(at)));

test("one txn creates both znodes of a quota", async () => {
  const root = await world.plant();
  await createQuota(world.zk, root, LIMITS);
  const [limits, stats] = await statsOf(root);
  expect(stats!.czxid).toBe(limits!.czxid);
  await expect(world.zk.create(`${root}/a`)).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
});

test("both znodes of a quota are gone before its removal deletes any single znode", async () => {
  const root = await world.plant();
  await createQuota(world.zk, root, LIMITS);
  const seen: unknown[] = [];
  await removeQuota(
    intercept(world.zk, "delete", async () => seen.push(await statsOf(root))),
    root,
  );
  expect(seen).toEqual([[null, null]]);
});

test("a quota is removed although an interrupted command has left znodes below it", async () => {
  const root = await world.plant();
  await world.zk.ensurePath(`${QUOTA_PATH}${root}/a/b`);
  await createQuota(world.zk, root, LIMITS);
  await removeQuota(world.zk, root);
  expect(await statsOf(root)).toEqual([null, null]);
});

test.each([true, false])(
  "new limits are enforced, whether the stats znode was missing: %s",
  async (isMissing) => {
    const root = await world.plant();
    await createQuota(world.zk, root, NO_QUOTA);
    if (isMissing) await world.zk.delete(statsPath(root));
    await updateQuota(world.zk, root, LIMITS);
    await expect(world.zk.create(`${root}/a`)).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
  },
);

test("a quota is set although an interrupted removal has left its stats znode", async () => {
  const root = await world.plant();
  await createQuota(world.zk, root, NO_QUOTA);
  await world.zk.delete(limitsPath(root));
  // The server does not count this znode, so the old usage is too low.
  await world.zk.create(`${root}/a`);
  await createQuota(world.zk, root, { ...NO_QUOTA, countHardLimit: 2 });
  await expect(world.zk.create(`${root}/b`)).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
});
