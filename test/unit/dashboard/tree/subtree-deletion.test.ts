import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { RootGuard } from "../../../../src/client/bulk/root-guard.ts";
import { NOT_OFFERED, ServerOffer } from "../../../../src/client/bulk/server-offer.ts";
import { op } from "../../../../src/client/index.ts";
import { previewRestore, restore } from "../../../../src/dashboard/tree/restore.ts";
import { deleteZnodes } from "../../../../src/dashboard/tree/writes.ts";
import { zxidText } from "../../../../src/protocol/zxid.ts";
import { actionWorld, collect, lose } from "../../../support/clients/action-world.ts";

const world = actionWorld();
afterEach(() => vi.restoreAllMocks());

/** Too many znodes for one txn. */
const plantWide = () => world.plant(...Array.from({ length: 1001 }, (_, at) => `/${at}`));

async function run(path: string): Promise<number> {
  const { czxid, version } = (await world.zk.exists(path))!;
  const counts = await collect(deleteZnodes(world.zk, { path, czxid: zxidText(czxid), version }, "subtree"));
  return counts.at(-1) ?? 0;
}

/** Lets another client act just before the first such step of the deletion. */
function beforeStep(step: "check" | "delete" | "removeRecursive", change: () => Promise<unknown>): void {
  const original = RootGuard.prototype[step];
  vi.spyOn(RootGuard.prototype, step).mockImplementationOnce(async function (
    this: RootGuard,
    ...args: unknown[]
  ) {
    await change();
    return Reflect.apply(original, this, args);
  });
}

async function replace(path: string): Promise<void> {
  await world.ann.deleteAll(path);
  await world.ann.multi([op.create(path), op.create(`${path}/0`)]);
}

test("a small subtree is deleted in one request", async () => {
  const batches = vi.spyOn(RootGuard.prototype, "delete");
  const path = await world.plant("/a", "/a/b");
  expect(await run(path)).toBe(3);
  expect(await world.size(path)).toBe(0);
  expect(batches).not.toHaveBeenCalled();
});

test.each([
  ["removeRecursive", () => world.plant("/0")],
  ["delete", plantWide],
] as const)("a subtree that is replaced just before the txn of %s stays", async (step, plant) => {
  const path = await plant();
  beforeStep(step, () => replace(path));
  await expect(run(path)).rejects.toMatchObject({ code: "BADVERSION" });
  expect(await world.size(path)).toBe(2);
});

test("a deletion that a new root stops midway does not advise a repetition", async () => {
  const path = await plantWide();
  const original = RootGuard.prototype.delete;
  vi.spyOn(RootGuard.prototype, "delete").mockImplementation(async function (this: RootGuard, paths) {
    if (paths.includes(path)) await replace(path);
    return original.call(this, paths);
  });
  await expect(run(path)).rejects.toThrow(/has replaced .* were deleted\. Look at the new .* To revert /);
  expect(await world.size(path)).toBe(2);
});

test("a deletion whose visitor has gone during its check deletes nothing", async () => {
  const path = await plantWide();
  const { czxid, version } = (await world.zk.exists(path))!;
  const gone = new AbortController();
  beforeStep("check", async () => gone.abort());
  const deletion = deleteZnodes(world.zk, { path, czxid: zxidText(czxid), version }, "subtree", gone);
  await expect(collect(deletion)).rejects.toThrow();
  expect(await world.size(path)).toBe(1002);
});

describe.each(["with", "without"])("%s comparisons, the deletion", (mode) => {
  beforeEach(() => {
    if (mode === "without") vi.spyOn(ServerOffer.prototype, "submit").mockResolvedValue(NOT_OFFERED);
  });

  test("spares a subtree that is replaced before a batch", async () => {
    const path = await plantWide();
    beforeStep("check", () => replace(path));
    await expect(run(path)).rejects.toMatchObject({ code: "BADVERSION" });
    expect(await world.size(path)).toBe(2);
  });

  test("goes on when the root is written, and descendants come and go", async () => {
    const path = await plantWide();
    const changes = [op.set(path, "beat"), op.delete(`${path}/0`), op.create(`${path}/1/late`)];
    beforeStep("delete", () => world.ann.multi(changes));
    expect(await run(path)).toBe(1002);
    expect(await world.size(path)).toBe(0);
  });

  test("ends when another client has deleted everything", async () => {
    const path = await plantWide();
    beforeStep("delete", () => world.ann.deleteAll(path));
    expect(await run(path)).toBe(0);
  });

  test("that was stopped is undone as a whole, without another client's write to the rest", async () => {
    const path = await world.plant(...Array.from({ length: 1600 }, (_, at) => `/${at}`));
    const original = RootGuard.prototype.check;
    let batches = 0;
    vi.spyOn(RootGuard.prototype, "check").mockImplementation(async function (this: RootGuard) {
      await world.ann.set(path, `${batches}`);
      return ++batches > 3 ? lose() : original.call(this);
    });
    await expect(run(path)).rejects.toThrow("1500 of 1601");
    vi.restoreAllMocks();
    const target = { path, scope: "subtree", zxid: zxidText((await world.zk.exists(path))!.pzxid) } as const;
    const [preview] = await collect(previewRestore(world.zk, target));
    await collect(restore(world.zk, { ...preview!, ...target }));
    expect([await world.size(path), (await world.zk.exists(path))!.version]).toEqual([1601, batches]);
  });

  test("is undone as a whole", async () => {
    const path = await plantWide();
    await run(path);
    vi.restoreAllMocks();
    const target = { path, scope: "subtree", zxid: zxidText((await world.zk.exists("/"))!.pzxid) } as const;
    const [preview] = await collect(previewRestore(world.zk, target));
    await collect(restore(world.zk, { ...preview!, ...target }));
    expect(await world.size(path)).toBe(1002);
  });
});
