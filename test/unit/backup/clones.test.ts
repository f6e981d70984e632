import { expect, test } from "vitest";
import { ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupArchive, isReadable } from "../../../src/backup/backup-archive.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { branchesOf, RIVALRY_MS } from "../../../src/backup/branches.ts";
import { parseHeader } from "../../../src/backup/format/part-header.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../../src/backup/locations/file-store.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { type BackupPolicy, takeBackup } from "../../../src/backup/take-backup.ts";
import { contradicts } from "../../../src/backup/verify/last-changes.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { Bucket } from "../../support/data/bucket.ts";
import { newDisk } from "../../support/data/storage.ts";

const DIVERGED = { kind: "diverged" };
const KEEP_ONE = { isFull: true, keepCount: 1 };
const HOUR_MS = 3_600_000;
const SEEDS = Array.from({ length: 18 }, (_, seed) => seed);

const lastOf = ({ written }: ChangingSource) => written.at(-1)!;

function purged(source: ChangingSource): ChangingSource {
  source.purgedZxid = lastOf(source).zxid;
  return source;
}

/** Two sources with the same names and the same first txns. The seed also chooses the store and the names. */
function clones(seed: number) {
  const [rng, clock] = [createPrng(seed + 100), { nowMs: 0 }];
  const stores = [directoryStore(newDisk(), "/b"), new Bucket().store, new FileStore(newDisk(), rng, "/b/z")];
  const archive = new BackupArchive(stores[seed % 3]!);
  const names = [{ servers: ["zk1:2888"] }, { servers: ["zk1:/data"] }, {}][Math.floor(seed / 3) % 3];
  const newSource = () => {
    const source = new ChangingSource(createPrng(1)).write(5);
    const checkpoint = source.checkpoint.bind(source);
    source.checkpoint = async () => ({ ...(await checkpoint()), ...names, timeMs: clock.nowMs });
    return source;
  };
  const take = (source: ChangingSource, policy: BackupPolicy = KEEP_ONE) =>
    takeBackup(source, archive, rng, policy);
  const ids = async () => branchesOf(await archive.catalog()).map(({ id }) => id);
  return { archive, clock, ids, rng, take, original: newSource(), clone: newSource() };
}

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
    // Before both have a backup, a clone without its log cannot be told from the original.
    if (seed % 2 === 1 && newest.size === 2 && rng.below(3) === 0) purged(source);
    clock.nowMs += [1, HOUR_MS, 30 * HOUR_MS][rng.below(3)]!;
    const kind = [{}, { isFull: true }, { isFull: true }, { mayBranch: true, fullIntervalMs: HOUR_MS }];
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

test("both sides go on pruning, and across a gap once the other has long been silent", async () => {
  const { archive, clock, take, original, clone } = clones(0);
  for (const round of [1, 2, 3]) {
    await take(original.create(`/original${round}`));
    await take(clone.create(`/clone${round}`));
  }
  // The series from before the branch stays, with the increment that closed it.
  expect(await archive.catalog()).toHaveLength(4);
  expect((await take(purged(clone.create("/a")))).removed).toEqual([]);
  clock.nowMs += RIVALRY_MS;
  await take(clone);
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
  await expect(take(original)).rejects.toMatchObject(DIVERGED);
  clock.nowMs += HOUR_MS;
  const { added } = await take(original);
  expect((await take(clone.create("/later"))).removed).not.toContain(added[0]!.name);
  expect(await ids()).toHaveLength(2);
});

test.each([true, false])("simultaneous backups survive the next ones (full: %s)", async (isFull) => {
  for (const order of [0, 1]) {
    const { archive, clock, take, original, clone } = clones(1);
    await take(original);
    const sides = [original.create("/original"), clone.create("/clone")];
    const results = await Promise.all(sides.map((side) => take(side, { isFull })));
    expect((await restoreBackup(archive)).choice).toContain("same time");
    clock.nowMs += 25 * HOUR_MS;
    for (const path of ["/a", "/b"]) await take(sides[order]!.create(path));
    expect(await archive.catalog()).toContainEqual(results[1 - order]!.added[0]);
  }
});

test.each([0, 6])("a lagging member's forced backup stays in its branch (seed %i)", async (seed) => {
  for (const isBeforeSeries of [true, false]) {
    const { archive, clock, ids, take, original: leader, clone: follower } = clones(seed);
    await take(leader);
    const { added } = await take(leader.create("/a").create("/b"), { isFull: isBeforeSeries });
    await take(follower.create("/a"), { isFull: true });
    expect(await ids()).toEqual(["main"]);
    expect((await restoreBackup(archive)).choice).toContain("does not continue");
    // It could also be a clone that has not written yet.
    expect((await take(follower)).removed).not.toContain(added[0]!.name);
    clock.nowMs += RIVALRY_MS;
    await take(leader);
    expect(await archive.catalog()).toHaveLength(1);
  }
});

test.each([true, false])("a clone that is behind does not pass for lagging (full: %s)", async (isFull) => {
  const { ids, take, original, clone } = clones(0);
  await take(original);
  await take(original.create("/a").create("/b"), { isFull });
  await take(clone.create("/clone"), { isFull: true });
  expect(await ids()).toHaveLength(2);
});

test.each([true, false])("a clone without its log is detected by its tree (full: %s)", async (isFull) => {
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

test.each([
  ["a command", {}, RIVALRY_MS],
  ["a schedule", { fullIntervalMs: 168 * HOUR_MS }, 168 * HOUR_MS],
  ["a schedule of only full backups", { fullIntervalMs: HOUR_MS, intervalMs: 48 * HOUR_MS }, 48 * HOUR_MS],
])(
  "%s keeps the series before a takeover until their writer's next backup is overdue",
  async (_, schedule, keepMs) => {
    for (const isDamaged of [false, true]) {
      const { archive, clock, take, original, clone } = clones(0);
      const policy = { ...KEEP_ONE, ...schedule };
      await take(original);
      const [intact] = (await take(original.create("/original"), {})).added;
      const [lost] = (await take(original.create("/lost"), {})).added;
      await take(original.create("/last"), {});
      for (const path of ["/a", "/b", "/c", "/d"]) clone.create(path);
      if (isDamaged) await archive.store.remove([lost!.name]);
      else purged(clone);
      clock.nowMs += keepMs;
      await take(clone, policy);
      clock.nowMs += keepMs - 1;
      await take(clone.create("/e"), policy);
      expect(await archive.catalog()).toContainEqual(intact);
      expect((await restoreBackup(archive)).choice).toContain("its original");
      clock.nowMs += 1;
      expect((await take(clone, policy)).removed).toContain(intact!.name);
    }
  },
);

test.each([true, false])(
  "a takeover outlasts the loss of its full backup (with its increments: %s)",
  async (isWhole) => {
    const { archive, take, original, clone } = clones(0);
    const [kept] = (await take(original)).added;
    const [lost] = (await take(purged(clone.write(60)))).added;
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
  clock.nowMs += RIVALRY_MS;
  expect((await take(purged(clone.write(60)))).removed).not.toContain(intact!.name);
});

test("in the backups of an earlier release, a gap with an election is a takeover", async () => {
  const { archive, take, original, clone } = clones(0);
  const add = archive.add.bind(archive);
  archive.add = (header, ...rest) => add({ ...header, lastTakeover: undefined }, ...rest);
  await take(original);
  expect((await take(purged(clone.write(60)))).removed).toEqual([]);
});

test("pruning goes on although every series loses its full backup", async () => {
  const { archive, clock, take, original } = clones(0);
  const counts: number[] = [];
  for (let round = 0; round < 5; round++) {
    clock.nowMs += RIVALRY_MS;
    const [full] = (await take(original.create(`/a${round}`))).added;
    await take(original.create(`/b${round}`), {});
    await archive.store.remove([full!.name]);
    counts.push((await archive.catalog()).length);
  }
  expect(counts).toEqual([1, 2, 2, 2, 2]);
});

test("a restore during a backup is a takeover", async () => {
  const { take, original, clone } = clones(0);
  await take(original);
  const snapshot = clone.snapshot.bind(clone);
  clone.snapshot = () => {
    purged(clone.write(60));
    return snapshot();
  };
  expect((await take(clone)).removed).toEqual([]);
});

test("pruning resumes after names have appeared across a purge", async () => {
  const { archive, clock, take, original } = clones(6);
  await take(original);
  const { checkpoint } = original;
  original.checkpoint = async () => ({ ...(await checkpoint()), servers: ["zk1:2888"] });
  for (let quarter = 0; quarter < 5; quarter++) {
    await take(purged(original.create(`/quarter${quarter}`)));
    clock.nowMs += RIVALRY_MS / 4;
  }
  expect(await archive.catalog()).toHaveLength(1);
});

test("the trees of one history never contradict each other, and large ones of two do", async () => {
  const { archive, take, original, clone } = clones(0);
  const chain = async () => (await archive.catalog()).filter(isReadable);
  for (let round = 0; round < 8; round++) {
    await take(original, {});
    for (const source of [original, clone]) {
      for (let count = 0; count < 150; count++) source.create(`/${round}-${count}`);
      source.write(6);
    }
    expect(await contradicts(original, archive, await chain())).toBe(false);
  }
  await take(original.create("/original"));
  expect(await contradicts(clone, archive, await chain())).toBe(false);
  expect(await contradicts(clone.create("/clone"), archive, await chain())).toBe(true);
});

test("a header with a field of the wrong type is damaged", async () => {
  const { take, original } = clones(0);
  const part = (await take(original)).added[0]!;
  for (const bad of [null, 1, [], {}])
    for (const fields of [
      { branchStart: bad },
      { lastTakeover: bad ?? true },
      { to: { ...part.to, restoreId: bad } },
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
    clock.nowMs += RIVALRY_MS;
    expect((await take(clone)).removed).toContain(full);
  },
);
