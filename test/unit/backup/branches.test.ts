import { expect, test } from "vitest";
import { ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupArchive } from "../../../src/backup/backup-archive.ts";
import { branchesOf } from "../../../src/backup/branches.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { type BackupPolicy, takeBackup } from "../../../src/backup/take-backup.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import {
  clones,
  DIVERGED,
  FORCED,
  HOUR_MS,
  KEEP_ONE,
  purged,
  YEAR_MS,
} from "../../support/backup/clone-pair.ts";
import { combinations } from "../../support/combinations.ts";
import { newDisk } from "../../support/data/storage.ts";

const DAY_MS = 24 * 3_600_000;
const dataOf = ({ written }: ChangingSource) => written.at(-1)!.model;

/** An original with one backup, and a copy that has gone on from there. */
async function originalAndCopy(name: string | undefined, copyName: string | undefined, isRestored = true) {
  const disk = newDisk();
  const rng = createPrng(9);
  const clock = { nowMs: 0 };
  const archive = new BackupArchive(directoryStore(disk, "/b"));
  const sourceOf = (...servers: string[]): ChangingSource => {
    const source = new ChangingSource(createPrng(1)).write(5);
    const checkpoint = source.checkpoint.bind(source);
    source.checkpoint = async () => ({
      ...(await checkpoint()),
      timeMs: clock.nowMs,
      ...(servers.length > 0 && { servers }),
    });
    return source;
  };
  const take = (source: ChangingSource, policy?: BackupPolicy) => {
    clock.nowMs += 1000;
    return takeBackup(source, archive, rng, policy);
  };
  const original = name ? sourceOf(name) : sourceOf();
  const copy = (copyName ? sourceOf(copyName) : sourceOf()).write(60, createPrng(5));
  if (isRestored) copy.purgedZxid = copy.written[6]!.zxid;
  await take(original);
  const restored = async (branch?: string) =>
    modelOf((await restoreBackup(archive, undefined, { branch })).database);
  const ids = async () => branchesOf(await archive.catalog()).map(({ id }) => id);
  return { archive, clock, copy, disk, ids, original, restored, sourceOf, take };
}

test.each([true, false].flatMap((isRestored) => [0, 3].map((days) => [isRestored, days] as const)))(
  "a copy neither continues nor prunes the original's backups (restored: %s, after %i days)",
  async (isRestored, days) => {
    const { archive, clock, copy, disk, original, restored, take } = await originalAndCopy(
      "zk1:2888",
      "stg1:2888",
      isRestored,
    );
    clock.nowMs += days * DAY_MS;
    const paths = disk.paths();
    const early = original.written.at(-1)!;
    expect((await take(copy, { keepCount: 1 })).warnings).toEqual([expect.stringContaining("from zk1:2888")]);
    await take(copy.write(1), { isFull: true, keepCount: 1 });
    expect(disk.paths()).toEqual([...paths, expect.any(String)]);
    await expect(restored()).rejects.toMatchObject(DIVERGED);

    expect((await take(original.write(3))).added).toMatchObject([{ parent: expect.any(String) }]);
    await expect(restored()).rejects.toMatchObject(DIVERGED);
    expect([await restored("zk1"), await restored("stg1")]).toEqual([original, copy].map(dataOf));
    for (const { zxid } of [early, copy.written.at(-1)!])
      await expect(restoreBackup(archive, { zxid })).rejects.toMatchObject(DIVERGED);
    const { database } = await restoreBackup(archive, { zxid: early.zxid }, { branch: "zk1" });
    expect(modelOf(database)).toEqual(early.model);
  },
);

test.each([true, false])(
  "an original resumes beside a copy that has its names (restored: %s)",
  async (isRestored) => {
    const { copy, ids, original, restored, take } = await originalAndCopy("zk1:2888", "zk1:2888", isRestored);
    await take(copy);
    if (isRestored) await take(original.write(1));
    else await expect(take(original.write(1))).rejects.toMatchObject(DIVERGED);
    for (const source of [original, copy, original]) await take(source.write(70), { mayBranch: true });
    expect(await Promise.all((await ids()).map(restored))).toEqual([original, copy].map(dataOf));
    await expect(restored("zk1")).rejects.toMatchObject(DIVERGED);
  },
);

test.each([
  ["is restored under the same names", "zk1:2888", "zk1:2888", true],
  ["is restored where no source has names", undefined, undefined, true],
  ["has the files of a standalone server", "a:/data", "b:/data", false],
  ["has the files of an original without names", undefined, "stg1:2888", false],
])("a copy that %s does not prune the original", async (_, name, copyName, isRestored) => {
  const { archive, clock, copy, original, restored, take } = await originalAndCopy(
    name,
    copyName,
    isRestored,
  );
  const { zxid, model } = original.written.at(-1)!;
  await take(copy, KEEP_ONE);
  for (const isPurged of [false, true, false]) {
    const last = copy.write(1).written.at(-1)!;
    if (isPurged) copy.purgedZxid = last.zxid;
    expect((await take(copy, KEEP_ONE)).warnings.slice(Number(isPurged))).toEqual([
      expect.stringContaining("are kept"),
    ]);
    // Names that appear without a gap are those of an ordinary upgrade.
    if (name === undefined && !isRestored) continue;
    // A member with the same names and all the data of the last backup looks like one that has received a snapshot.
    const note = name === "zk1:2888" ? "No point between" : "its original at";
    for (const at of [undefined, { zxid: last.zxid }])
      expect((await restoreBackup(archive, at)).choice).toContain(`${note} ${zxidText(zxid)}`);
  }

  await take(original.write(1), { mayBranch: true });
  clock.nowMs += 2 * DAY_MS;
  await take(copy.write(1), KEEP_ONE);
  expect(modelOf((await restoreBackup(archive, { zxid }, { branch: "main" })).database)).toEqual(model);
  await expect(restored()).rejects.toMatchObject(DIVERGED);
});

test.each<BackupPolicy>([{ keepCount: 1 }, { keepCount: 1, fullIntervalMs: 1, mayBranch: true }, KEEP_ONE])(
  "the first backup of a clone that has diverged removes nothing, with %j",
  async (policy) => {
    for (const [name, writes] of combinations(["zk1:2888", "stg1:2888"], [1, 2, 3])) {
      const { disk, original, sourceOf, take } = await originalAndCopy("zk1:2888", name);
      await take(original.write(2));
      const paths = disk.paths();
      await take(sourceOf(name).write(writes, createPrng(5)), policy).catch((error) =>
        expect(error).toMatchObject(DIVERGED),
      );
      expect(disk.paths(), `${name} after ${writes} writes`).toEqual(expect.arrayContaining(paths));
    }
  },
);

test.each([
  ["a total loss", "zk1:2888", true],
  ["an upgrade that adds the names", undefined, false],
])(
  "after %s, the command keeps the old series until it is told to delete them",
  async (_, name, isRestored) => {
    const { archive, clock, copy, disk, take } = await originalAndCopy(name, "zk1:2888", isRestored);
    const [old] = disk.paths();
    await take(copy, KEEP_ONE);
    clock.nowMs += (isRestored ? 30 : 1000) * DAY_MS;
    expect((await take(copy.write(60), KEEP_ONE)).warnings).toEqual([
      expect.stringContaining("menagerie backup /b --keep 1 --force-prune"),
    ]);
    expect(disk.paths()).toContain(old);
    expect((await restoreBackup(archive)).choice !== undefined).toBe(isRestored);
    await take(copy, { keepCount: 1, forcesPrune: true });
    expect((await restoreBackup(archive)).choice).toBeUndefined();
    expect(disk.paths()).toHaveLength(1);
  },
);

test("the backups of an earlier release are not lost to a copy that is the first to name itself", async () => {
  const { copy, restored, sourceOf, take } = await originalAndCopy(undefined, "stg1:2888");
  const upgraded = sourceOf("zk1:2888").write(1);
  for (const source of [copy, upgraded]) await take(source);
  expect(await restored("zk1")).toEqual(dataOf(upgraded));
});

test("a restore needs a branch even if the original has long been silent", async () => {
  const { archive, clock, copy, original, restored, take } = await originalAndCopy("zk1:2888", "zk4:2888");
  await take(copy);
  clock.nowMs += 30 * DAY_MS;
  await take(copy.write(1));
  expect((await take(copy.write(1))).warnings).toEqual([]);
  await expect(restored()).rejects.toMatchObject(DIVERGED);
  expect(await restored("zk1")).toEqual(dataOf(original));
  expect((await restoreBackup(archive, undefined, { branch: "zk4" })).choice).toContain("from zk1:2888");
  await take(original);
  expect((await take(copy.write(1))).warnings).toEqual([expect.stringContaining("Another ensemble")]);
  expect((await take(original)).added).toEqual([]);
});

test.each([
  ["a restore on the same hosts", "zk1:2888", "zk1:2888", true],
  ["a standalone server's new container", "a:/data", "b:/data", false],
])("the branch continues after %s", async (_, before, after, isRestored) => {
  const { copy, ids, restored, take } = await originalAndCopy(before, after, isRestored);
  await take(copy);
  expect([await ids(), await restored()]).toEqual([["main"], dataOf(copy)]);
});

test("a server that has lost its data begins a branch only by force, and a restore then asks", async () => {
  const { archive, take } = await originalAndCopy("zk1:2888", "zk1:2888");
  const emptied = new ChangingSource(createPrng(1));
  await expect(take(emptied, { mayBranch: true })).rejects.toMatchObject(DIVERGED);
  await take(emptied, { isFull: true });
  await expect(restoreBackup(archive)).rejects.toMatchObject(DIVERGED);
});

test("both sides go on pruning, but not across a gap, and never each other's branch", async () => {
  const { archive, clock, newSource, take, original, clone } = clones(0);
  for (const round of [1, 2, 3]) {
    await take(original.create(`/original${round}`));
    await take(clone.create(`/clone${round}`));
  }
  // The series from before the branch stays, with the increment that closed it.
  expect(await archive.catalog()).toHaveLength(4);
  // Without a log, the id of its tree shows which branch is the clone's.
  expect((await take(purged(clone.create("/clone4")))).removed).toHaveLength(1);
  const before = await archive.catalog();
  const restarted = newSource("3").create("/clone1").create("/clone2").create("/clone3").create("/clone4");
  for (const path of ["/a", "/b", "/c"]) {
    clock.nowMs += YEAR_MS;
    await take(purged(restarted.create(path)), { keepCount: 2, fullIntervalMs: HOUR_MS });
  }
  expect(await archive.catalog()).toEqual(expect.arrayContaining([...before]));
  await take(restarted, FORCED);
  expect(await archive.catalog()).toHaveLength(4);
});

test("an ensemble without a clone prunes although its log never reaches back", async () => {
  const { archive, take, original } = clones(0);
  for (const path of ["/a", "/b", "/c"]) await take(purged(original.create(path)));
  expect(await archive.catalog()).toHaveLength(1);
});

test("a member that is behind begins a branch only once lag cannot explain it", async () => {
  const { clock, ids, take, original, clone } = clones(0);
  await take(clone.create("/clone"));
  clock.nowMs += 59_999;
  await expect(take(original)).rejects.toMatchObject(DIVERGED);
  clock.nowMs += 1;
  const { added } = await take(original);
  expect((await take(clone.create("/later"))).removed).not.toContain(added[0]!.name);
  expect(await ids()).toHaveLength(2);
});

test.each<[BackupPolicy, boolean]>([
  [{ keepCount: 2 }, true],
  [{ keepCount: 1, fullIntervalMs: HOUR_MS }, true],
  [{ keepCount: 2, fullIntervalMs: HOUR_MS, intervalMs: HOUR_MS + 1 }, true],
  [{ keepCount: 2, fullIntervalMs: HOUR_MS, intervalMs: HOUR_MS }, false],
])("with %j, the series before a gap outlasts its retention: %s", async (policy, isKept) => {
  for (const isDamaged of [false, true]) {
    const { archive, clock, take, original, clone } = clones(0);
    const [intact] = (await take(original)).added;
    const [lost] = (await take(original.create("/lost"), {})).added;
    await take(original.create("/last"), {});
    for (const path of ["/a", "/b", "/c"]) clone.create(path);
    if (isDamaged) await archive.store.remove([lost!.name]);
    else purged(clone);
    const remainsAfter = async (ms: number): Promise<boolean> => {
      clock.nowMs += ms;
      await take(clone, { ...policy, isFull: true });
      return (await archive.catalog()).some(({ name }) => name === intact!.name);
    };
    for (const ms of [YEAR_MS, HOUR_MS - 1]) expect(await remainsAfter(ms)).toBe(true);
    for (const ms of [1, 31 * DAY_MS - HOUR_MS - 1]) expect(await remainsAfter(ms)).toBe(isKept);
    expect(await remainsAfter(1)).toBe(false);
  }
});

test("a schedule keeps a series until it is as old as all kept series together", async () => {
  const { clock, take, original } = clones(0);
  const policy = { isFull: true, keepCount: 2, fullIntervalMs: HOUR_MS };
  const [first] = (await take(original, policy)).added;
  for (const ms of [1, 2 * HOUR_MS - 2]) {
    clock.nowMs += ms;
    expect((await take(original, policy)).removed).toEqual([]);
  }
  clock.nowMs += 1;
  expect((await take(original, policy)).removed).toContain(first!.name);
});

test("an ensemble keeps its branch while its members are replaced one by one", async () => {
  const { ids, restored, sourceOf, take } = await originalAndCopy("zk1:2888", undefined);
  for (const last of [2, 3, 4]) await take(sourceOf(`zk${last}:2888`, `zk${last - 1}:2888`).write(last));
  expect(await ids()).toEqual(["main"]);
  expect(await restored("zk3")).toEqual(await restored());
  await expect(restored("zk")).rejects.toThrow("has no branch zk");
});
