import { expect, test } from "vitest";
import { ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupArchive } from "../../../src/backup/backup-archive.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { branchesOf } from "../../../src/backup/branches.ts";
import { parseHeader } from "../../../src/backup/format/part-header.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../../src/backup/locations/file-store.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { type BackupPolicy, takeBackup } from "../../../src/backup/take-backup.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { Bucket } from "../../support/data/bucket.ts";
import { newDisk } from "../../support/data/storage.ts";

const DIVERGED = { kind: "diverged" };
const KEEP_ONE = { isFull: true, keepCount: 1 };
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const FORCED = { ...KEEP_ONE, forcesPrune: true };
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
  const newSource = (treeId: string) => {
    const source = new ChangingSource(createPrng(1)).write(5);
    const checkpoint = source.checkpoint.bind(source);
    source.checkpoint = async () => ({
      ...(await checkpoint()),
      ...names,
      ...(names!.servers && { treeId }),
      timeMs: clock.nowMs,
    });
    return source;
  };
  const take = (source: ChangingSource, policy: BackupPolicy = KEEP_ONE) =>
    takeBackup(source, archive, rng, policy);
  const ids = async () => branchesOf(await archive.catalog()).map(({ id }) => id);
  return { archive, clock, ids, rng, take, newSource, original: newSource("1"), clone: newSource("2") };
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

test.each([true, false])("a clone that passes for lagging deletes nothing (full: %s)", async (isFull) => {
  const { archive, ids, take, original, clone } = clones(0);
  await take(original);
  await take(original.create("/a").create("/b"), { isFull });
  const before = await archive.catalog();
  await take(clone.create("/clone"), { isFull: true });
  await take(clone);
  expect(await archive.catalog()).toEqual(expect.arrayContaining([...before]));
  expect((await restoreBackup(archive)).choice).toContain("its original");
  await take(original, {});
  expect(await ids()).toHaveLength(2);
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
    for (const ms of [1, YEAR_MS]) expect(await remainsAfter(ms)).toBe(isKept);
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

test("a data directory whose log has a gap prunes only when it is told to", async () => {
  const { take, original } = clones(6);
  await take(original);
  expect((await take(purged(original.create("/a")))).removed).toEqual([]);
  expect((await take(purged(original.create("/b")), FORCED)).removed).toHaveLength(2);
});

test.each([true, false])(
  "a gap outlasts the loss of its full backup (with its increments: %s)",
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
  clock.nowMs += YEAR_MS;
  expect((await take(purged(clone.write(60)))).removed).not.toContain(intact!.name);
});

test("pruning goes on although every series loses its full backup", async () => {
  const { archive, clock, take, original } = clones(0);
  const counts: number[] = [];
  for (let round = 0; round < 5; round++) {
    clock.nowMs += YEAR_MS;
    const [full] = (await take(original.create(`/a${round}`))).added;
    await take(original.create(`/b${round}`), {});
    await archive.store.remove([full!.name]);
    counts.push((await archive.catalog()).length);
  }
  expect(counts).toEqual([1, 1, 1, 1, 1]);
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
