import { expect, test } from "vitest";
import { type ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { parseHeader } from "../../../src/backup/format/part-header.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import type { BackupPolicy } from "../../../src/backup/take-backup.ts";
import {
  clones,
  DIVERGED,
  FORCED,
  HOUR_MS,
  lastOf,
  purged,
  YEAR_MS,
} from "../../support/backup/clone-pair.ts";

const SEEDS = Array.from({ length: 18 }, (_, seed) => seed);

test.each(SEEDS)("an original and its clone delete only their own history (seed %i)", async (seed) => {
  const { archive, clock, ids, rng, take, original, clone } = clones(seed);
  await take(original);
  // Shared history has no owner. The model's txns have no digests, so a lasting znode marks each side.
  const owners = new Map<string, ChangingSource>();
  const newest = new Map<ChangingSource, ReturnType<typeof lastOf>>();
  original.create("/original");
  clone.create("/clone");
  for (let step = 0; step < 14; step++) {
    const source = (rng.below(2) === 0 ? original : clone).write(rng.below(6), rng);
    if (seed % 2 === 1 && rng.below(3) === 0) purged(source);
    clock.nowMs += [1, HOUR_MS, 30 * HOUR_MS][rng.below(3)]!;
    const kind = [
      {},
      { isFull: true },
      { isFull: true },
      { mayBranch: true, fullIntervalMs: HOUR_MS, intervalMs: 30 * HOUR_MS },
    ];
    const policy: BackupPolicy = { ...kind[rng.below(4)], keepCount: [undefined, 1, 1, 2, 3][rng.below(5)] };
    const before = await archive.catalog();
    const result = await take(source, policy).catch(async (error) => {
      expect([error, policy.mayBranch, await archive.catalog()]).toMatchObject([DIVERGED, undefined, before]);
    });
    if (!result) continue;
    const foreign = result.removed.filter((name) => (owners.get(name) ?? source) !== source);
    expect(foreign, `removed in step ${step}`).toEqual([]);
    for (const { name } of result.added) owners.set(name, source);
    newest.set(source, lastOf(source));
  }
  for (const source of newest.keys()) await take(source, { isFull: true });
  if (newest.size === 2 && seed % 2 === 0) {
    await expect(restoreBackup(archive)).rejects.toMatchObject(DIVERGED);
    const restored = (await ids()).map((branch) => restoreBackup(archive, undefined, { branch }));
    const models = (await Promise.all(restored)).map(({ database }) => modelOf(database));
    expect(new Set(models)).toEqual(new Set([...newest.values()].map(({ model }) => model)));
  }
});

test.each([true, false])("simultaneous backups survive the next ones (full: %s)", async (isFull) => {
  for (const order of [0, 1]) {
    const { archive, clock, take, original, clone } = clones(1);
    await take(original);
    const sides = [original.create("/original"), clone.create("/clone")];
    const results = await Promise.all(sides.map((side) => take(side, { isFull })));
    expect((await restoreBackup(archive)).choice).toContain("same time");
    clock.nowMs += YEAR_MS;
    for (const path of ["/a", "/b"]) await take(sides[order]!.create(path));
    expect(await archive.catalog()).toContainEqual(results[1 - order]!.added[0]);
  }
});

test.each([0, 6])("a lagging member's forced backup stays in its branch (seed %i)", async (seed) => {
  for (const isBeforeSeries of [true, false]) {
    const { archive, ids, take, original: leader, clone: follower } = clones(seed);
    await take(leader);
    const { added } = await take(leader.create("/a").create("/b"), { isFull: isBeforeSeries });
    await take(follower.create("/a"), { isFull: true });
    expect(await ids()).toEqual(["main"]);
    expect((await restoreBackup(archive)).choice).toContain("its original");
    // It could also be a clone that has not written yet.
    expect((await take(follower)).removed).not.toContain(added[0]!.name);
    await take(leader, FORCED);
    expect(await archive.catalog()).toHaveLength(1);
  }
});

test.each([0, 6])("a clone that is behind does not pass for lagging (seed %i)", async (seed) => {
  for (const isFull of [true, false]) {
    const { archive, take, original, clone } = clones(seed);
    await take(original);
    await take(original.create("/a").create("/b"), { isFull });
    await take(clone.create("/clone"), { isFull: true });
    await expect(restoreBackup(archive)).rejects.toMatchObject(DIVERGED);
  }
});

test.each([true, false])("a clone without its log deletes nothing (full: %s)", async (isFull) => {
  const { archive, clock, take, original, clone } = clones(0);
  await take(original);
  await take(original.create("/original"), { isFull });
  const before = await archive.catalog();
  await take(purged(clone.create("/a").create("/b")), { isFull, keepCount: 1 });
  for (const path of ["/c", "/d"]) await take(clone.create(path));
  expect(await archive.catalog()).toEqual(expect.arrayContaining([...before]));
  expect((await restoreBackup(archive)).choice).toContain("its original");
  await take(original, {});
  clock.nowMs += 48 * HOUR_MS;
  await take(clone);
  expect(await archive.catalog()).toEqual(expect.arrayContaining([...before]));
});

test.each([true, false])(
  "a gap outlasts the loss of its full backup (with its increments: %s)",
  async (isWhole) => {
    const { archive, take, original, clone } = clones(0);
    const [kept] = (await take(original.create("/original"))).added;
    const [lost] = (await take(purged(clone.create("/clone").write(60)))).added;
    const [, increment] = (await take(clone)).added;
    await archive.store.remove([lost!.name, ...(isWhole ? [increment!.name] : [])]);
    expect((await restoreBackup(archive)).choice).toContain("its original");
    expect((await take(clone)).removed).not.toContain(kept!.name);
  },
);

test("a copy also keeps the series from before the original's last purge", async () => {
  const { take, original, clone } = clones(0);
  await take(original);
  await take(purged(original.create("/a")), {});
  expect((await take(purged(clone.write(60)))).removed).toEqual([]);
});

test("a copy keeps the original's intact series if a later one lost its full backup long ago", async () => {
  const { archive, clock, take, original, clone } = clones(0);
  const [intact] = (await take(original)).added;
  const [lost] = (await take(original.create("/a"), { isFull: true })).added;
  await take(original.create("/b"), {});
  await archive.store.remove([lost!.name]);
  clock.nowMs += YEAR_MS;
  expect((await take(purged(clone.write(60)))).removed).not.toContain(intact!.name);
});

test("a damaged series cannot be compared with the source, so it stays until pruning is forced", async () => {
  const { archive, take, original } = clones(0);
  const [full] = (await take(original)).added;
  const [increment] = (await take(original.create("/a"), {})).added;
  await archive.store.remove([full!.name]);
  expect((await take(original.create("/b"))).removed).toEqual([]);
  expect((await take(original, FORCED)).removed).toContain(increment!.name);
});

test("a restore during a backup is a gap", async () => {
  const { take, original, clone } = clones(0);
  await take(original);
  const snapshot = clone.snapshot.bind(clone);
  clone.snapshot = () => {
    purged(clone.write(60));
    return snapshot();
  };
  expect((await take(clone)).removed).toEqual([]);
});

test("a header with a field of the wrong type is damaged", async () => {
  const { take, original } = clones(0);
  const part = (await take(original)).added[0]!;
  for (const bad of [null, 1, [], {}])
    for (const fields of [
      { branchStart: bad },
      { lastTakeover: bad ?? true },
      { to: { ...part.to, treeId: bad } },
    ])
      expect(() => parseHeader(JSON.stringify({ ...part, ...fields }), "x")).toThrow("not valid");
});

test.each([1, 2])(
  "a copy keeps the last of %i series although its full backup is archived",
  async (count) => {
    const { archive, clock, take, original, clone } = clones(0);
    if (count === 2) await take(original);
    const full = (await take(original.create("/a"), { isFull: true })).added[0]!.name;
    await take(original.create("/b"), {});
    await take(purged(clone.write(60)));
    const read = archive.store.read.bind(archive.store);
    archive.store.read = (name, bytesMax) => {
      if (name === full) throw new BackupRejectedError("archived", name);
      return read(name, bytesMax);
    };
    expect((await take(clone)).removed).not.toContain(full);
    expect((await restoreBackup(archive)).choice).toContain("its original");
    clock.nowMs += YEAR_MS;
    expect((await take(clone, FORCED)).removed).toContain(full);
  },
);
