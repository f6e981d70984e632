import { expect, test, vi } from "vitest";
import { modelOf } from "../../../sim/backup/changing-source.ts";
import type { Part } from "../../../src/backup/backup-archive.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { type Checkpoint, mismatchOf } from "../../../src/backup/checkpoint.ts";
import { restoreBackup, verifyBackups } from "../../../src/backup/restore-backup.ts";
import type { Source } from "../../../src/backup/source.ts";
import { contradicts } from "../../../src/backup/verify/last-changes.ts";
import { decodeTxn, encodeTxn } from "../../../src/protocol/txn.ts";
import { clones, DIVERGED, HOUR_MS, lastOf, purged } from "../../support/backup/clone-pair.ts";
import { zx } from "../../support/data/storage.ts";

const FULL = { isFull: true };
const PARTIAL = { allowsPartial: true };
const DAMAGE = { damage: "A gap." };

function reporting<S extends Source>(source: S, fields: Partial<Checkpoint>): S {
  const checkpoint = source.checkpoint.bind(source);
  return Object.assign(source, { checkpoint: async () => ({ ...(await checkpoint()), ...fields }) });
}

test("a long series ends once it outweighs its full backup, without delaying the regular one", async () => {
  const { archive, clock, take, original } = clones(0);
  const list = archive.store.list;
  const sizes = { full: 3e6, increment: 2e6 };
  archive.store.list = async () =>
    (await list()).map(({ name }) => ({
      name,
      bytes: name.includes("-00000000-") ? sizes.full : sizes.increment,
    }));
  const added: unknown[] = [];
  for (const hour of [0, 1, 2, 3, 4, 5]) {
    clock.nowMs = hour * HOUR_MS;
    const full = (await take(original.create(`/${hour}`), { fullIntervalMs: 5 * HOUR_MS })).added.find(
      ({ parent }) => parent === null,
    );
    added.push(!full ? "incremental" : full.regularMs === undefined ? "regular" : "early");
  }
  expect(added).toEqual(["regular", "incremental", "incremental", "early", "incremental", "regular"]);
});

test("later parts repeat the last gap, which is mentioned only for a restore after it", async () => {
  const { archive, clock, take, original, clone } = clones(0);
  await take(original, {});
  clock.nowMs = 7;
  const [gap] = (await take(purged(clone.create("/a")), {})).added;
  clock.nowMs = 9;
  const record = { lastGap: gap!.name, lastGapMs: 7 };
  expect((await take(clone.create("/b"), FULL)).added).toMatchObject([record, record]);
  expect((await restoreBackup(archive)).choice).toContain("after a hole");
  expect((await restoreBackup(archive, { zxid: lastOf(original).zxid })).choice).toBeUndefined();
});

test("a branch remembers its start, spares a series of unknown origin, and raises the zxid of other restores", async () => {
  const { archive, take, original, clone } = clones(0);
  await take(original, {});
  const [first] = (await take(reporting(clone, { servers: ["other:1"] }), {})).added;
  const unknown = "00000000-00000000-00000000-00000000.zkbackup";
  await archive.store.write(unknown, (async function* () {})());
  const { added, removed } = await take(clone.create("/a"));
  expect(added[0]).toMatchObject({ branch: first!.branch, branchStart: first!.name });
  expect([removed.includes(first!.name), removed.includes(unknown)]).toEqual([true, false]);
  expect((await restoreBackup(archive, undefined, { branch: "main" })).zxidMax).toBe(lastOf(clone).zxid);
});

test.each([
  ["member", 0, 0, 1],
  ["member in an earlier epoch", 0, 60, 2],
  ["standalone server", 3, 0, 2],
])("a forced backup of a %s that is behind", async (_, seed, writes, branches) => {
  const { take, ids, original, newSource } = clones(seed);
  await take(original.create("/a").write(writes), {});
  const [part] = (await take(newSource("1"), FULL)).added;
  expect([(await ids()).length, part!.lastGap]).toEqual([branches, branches === 1 ? part!.name : null]);
});

test.each([
  [false, 1],
  [true, 2],
])(
  "a standalone server that grows into an ensemble (purged: %s) leaves %i branches",
  async (isPurged, count) => {
    const { take, ids, original } = clones(3);
    await take(original, {});
    reporting(original.create("/a"), { servers: ["zk1:2888"] });
    await take(isPurged ? purged(original) : original, {});
    expect(await ids()).toHaveLength(count);
  },
);

test("a source that has diverged begins a branch after a partial backup", async () => {
  const { take, ids, original, clone } = clones(0);
  await take(original.create("/a"), {});
  await expect(take(clone.create("/b"), {})).rejects.toMatchObject(DIVERGED);
  await take(reporting(original, DAMAGE), PARTIAL);
  await take(clone, {});
  expect(await ids()).toHaveLength(2);
});

test("what is readable of another damaged source is saved although it seems foreign", async () => {
  const { take, original, clone } = clones(0);
  await take(original, {});
  reporting(clone, { servers: ["other:1"], oldest: { czxid: lastOf(clone).zxid, ctime: 0 } });
  await expect(take(clone, PARTIAL)).rejects.toMatchObject({ kind: "foreign" });
  expect((await take(reporting(clone, DAMAGE), PARTIAL)).added).toHaveLength(1);
});

test("a complete backup of a zxid is preferred to a later partial one", async () => {
  const { archive, take, original } = clones(0);
  await take(original, {});
  await take(reporting(original, DAMAGE), PARTIAL);
  expect((await restoreBackup(archive, { zxid: lastOf(original).zxid })).damage).toBeUndefined();
  await expect(restoreBackup(archive, { zxid: zx(1) })).rejects.toThrow(", partial");
});

test.each([
  [HOUR_MS, true],
  [HOUR_MS + 1, false],
])("with backups every %i ms, an hour's retention prunes across a gap: %s", async (intervalMs, prunes) => {
  const { clock, take, original, clone } = clones(0);
  await take(original, {});
  await take(purged(clone.create("/a")), {});
  clock.nowMs = 3 * HOUR_MS;
  expect((await take(clone, { keepCount: 2, fullIntervalMs: HOUR_MS, intervalMs })).removed).toHaveLength(
    Number(prunes),
  );
});

test.each([
  [1, 1],
  [5, 4],
  [15, 4],
])(
  "if the clock has jumped, a restore to time %i takes the first %i txns without holes",
  async (timeMs, count) => {
    const { archive, clock, take, original } = clones(0);
    await take(original, {});
    const start = lastOf(original).zxid;
    for (const times of [
      [1, 50, 2],
      [3, 19],
    ]) {
      for (const _ of times) original.create(`/${original.written.length}`);
      // The stamps are part of the digest, so the source reports none.
      reporting(original, { digest: null });
      for (const [at, written] of original.written.slice(-times.length).entries()) {
        const txn = decodeTxn(written.bytes);
        Object.assign(written, { bytes: encodeTxn({ ...txn, header: { ...txn.header, time: times[at]! } }) });
      }
      clock.nowMs += 10;
      await take(original, {});
    }
    expect(modelOf((await restoreBackup(archive, { timeMs })).database)).toEqual(
      original.written.find(({ zxid }) => zxid === start + count)!.model,
    );
  },
);

test("two parts that continue the same one are both verified", async () => {
  const { archive, take, original, clone } = clones(0);
  const { added } = await take(original, {});
  await take(original.create("/a"), {});
  vi.spyOn(archive, "catalog").mockResolvedValueOnce(added);
  await take(clone.create("/b"), {});
  expect((await verifyBackups(archive)).map((entry) => "problem" in entry)).toEqual([false, false, false]);
});

test.each([
  ["broken", 0],
  ["archived", 1],
  ["unreachable", 1],
] as const)("a new part that reads back as %s leaves %i parts", async (kind, count) => {
  const { archive, take, original } = clones(0);
  archive.read = () => {
    throw new BackupRejectedError(kind, "");
  };
  await expect(take(original)).rejects.toMatchObject({ kind });
  expect(await archive.store.list()).toHaveLength(count);
});

test("a source that passes the backup while it is compared does not contradict it, and is closed", async () => {
  const { archive, take, original } = clones(0);
  const early = await original.checkpoint();
  const chain: readonly Part[] = (await take(original.create("/a"), {})).added;
  const close = vi.fn();
  const snapshot = original.write(30).snapshot.bind(original);
  const snapshots = vi
    .spyOn(original, "snapshot")
    .mockImplementation(async () => ({ ...(await snapshot()), close }));
  vi.spyOn(original, "checkpoint").mockResolvedValueOnce(early);
  expect(await contradicts(original, archive, chain)).toBe(false);
  expect(close).toHaveBeenCalledTimes(snapshots.mock.calls.length);
});

test("too much is a mismatch like too little, even without a digest", async () => {
  const expected = { ...(await clones(0).original.checkpoint()), digest: null };
  for (const field of ["zxid", "znodes", "sessions"] as const)
    for (const error of [1, -1])
      expect(mismatchOf({ ...expected, [field]: expected[field] + error }, expected)).toContain(field);
  expect(mismatchOf({ ...expected, hasOrphan: true }, expected)).toContain("without its parent");
});

test("a member that is behind does not continue a series that cannot be verified", async () => {
  const { archive, take, ids, original, newSource } = clones(0);
  const [full] = (await take(original, {})).added;
  await take(original.create("/a"), {});
  await archive.store.remove([full!.name]);
  await take(newSource("1"), FULL);
  expect(await ids()).toHaveLength(2);
});

test("a forced backup of a foreign standalone server begins a branch", async () => {
  const { take, ids, original, clone } = clones(3);
  await take(original, {});
  await take(
    reporting(purged(clone.create("/a")), { servers: ["other:/data"], oldest: { czxid: 1, ctime: 0 } }),
    FULL,
  );
  expect(await ids()).toHaveLength(2);
});

test("nothing is pruned if the previous series vanishes during a full backup", async () => {
  const { archive, take, original } = clones(0);
  await take(original, FULL);
  const [previous] = (await take(original, FULL)).added;
  const snapshot = original.snapshot.bind(original);
  original.snapshot = () => archive.store.remove([previous!.name]).then(snapshot);
  expect(await take(original)).toMatchObject({
    removed: [],
    warnings: [expect.stringContaining("was not extended")],
  });
});

test("a broken part that may not be withdrawn is still reported as broken", async () => {
  const { archive, take, original } = clones(0);
  archive.store.remove = () => Promise.reject(new BackupRejectedError("denied", ""));
  await expect(take(reporting(original, { digest: "1" }))).rejects.toMatchObject({ kind: "broken" });
});

test("a part cannot continue a later one", () => {
  const catalog = [
    { name: "1", parent: "2" },
    { name: "2", parent: null },
  ] as Part[];
  expect(() => clones(0).archive.chainTo(catalog[0]!, catalog)).toThrow("is missing");
});

test("a restore mentions a further backup, although an earlier release has recorded no gap", async () => {
  const { archive, take, original, clone } = clones(0);
  await take(original.create("/a"), {});
  await take(clone, FULL);
  const catalog = await archive.catalog();
  archive.catalog = async () => catalog.map((part) => ({ ...part, lastGap: undefined }));
  expect((await restoreBackup(archive)).choice).toContain("restored or copied");
});

test("nothing is pruned if the source finds damage between its checkpoint and its snapshot", async () => {
  const { archive, take, original } = clones(0);
  await take(original);
  const before = await archive.catalog();
  const intact = await original.checkpoint();
  vi.spyOn(reporting(original, DAMAGE), "checkpoint").mockResolvedValueOnce(intact);
  await expect(take(original)).rejects.toMatchObject({ kind: "broken" });
  expect(await archive.catalog()).toEqual(before);
});

test("a tiny incremental backup counts as 8 KiB towards the end of its series", async () => {
  const { archive, take, original } = clones(0);
  await take(original, {});
  await take(original.create("/a"), {});
  const [full, increment] = await archive.catalog();
  vi.spyOn(archive, "catalog").mockResolvedValueOnce([full!, { ...increment!, bytes: 2 ** 20 - 8191 }]);
  expect((await take(original.create("/b"), {})).added.map(({ parent }) => parent)).toContain(null);
});
