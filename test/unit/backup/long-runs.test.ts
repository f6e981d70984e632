import { expect, test, vi } from "vitest";
import { isReadable } from "../../../src/backup/backup-archive.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { seriesOf } from "../../../src/backup/format/part-name.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { DiskError } from "../../../src/base/ports.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { clones, HOUR_MS, lastOf, purged } from "../../support/backup/clone-pair.ts";

const DAY_MS = 24 * HOUR_MS;
const KEEP_TWO = { isFull: true, keepCount: 2 };

/** A server that restarts and purges its log before each backup. With `isRenamed`, it moves to a new container. */
function restarting(seed: number, isRenamed = false) {
  const world = clones(seed);
  const { original } = world;
  const checkpoint = original.checkpoint.bind(original);
  let starts = 0;
  original.checkpoint = async () => ({
    ...(await checkpoint()),
    treeId: String(starts),
    ...(isRenamed && { servers: [`container-${starts}:/data`] }),
  });
  const run = async (days: number): Promise<number> => {
    for (let day = 0; day < days; day += 4) {
      world.clock.nowMs += 4 * DAY_MS;
      original.create(`/${++starts}`);
      await world.take(isRenamed ? original : purged(original), KEEP_TWO);
    }
    return new Set((await world.archive.catalog()).map(({ name }) => seriesOf(name))).size;
  };
  return { ...world, run };
}

test.each([
  [0, false, 9],
  [4, false, 9],
  // The first backup after a move also extends the previous series, under the new name.
  [3, true, 10],
])("restarts keep a month of series, and no more (seed %i, renamed: %s)", async (seed, isRenamed, count) => {
  const { run, ids } = restarting(seed, isRenamed);
  expect(await run(32)).toBe(8);
  expect([await run(20), await run(40)]).toEqual([count, count]);
  expect(await ids()).toHaveLength(1);
});

test("with another branch, the series before a restart stay", async () => {
  const { run, take, clone, original, ids } = restarting(0);
  await take(original.create("/original"));
  await take(clone.create("/a").create("/b"));
  expect(await ids()).toHaveLength(2);
  expect(await run(60)).toBe(17);
});

test("a long series ends, which shortens neither the retention nor the points in time", async () => {
  const { archive, clock, take, original } = clones(1);
  // Incremental backups of this real size would be slow to verify.
  const catalog = archive.catalog.bind(archive);
  vi.spyOn(archive, "catalog").mockImplementation(async () =>
    (await catalog()).map((part) => (isReadable(part) && part.parent ? { ...part, bytes: 300_000 } : part)),
  );
  const reads = vi.spyOn(archive, "read");
  const [first] = (await take(original, KEEP_TWO)).added;
  const zxids: Zxid[] = [];
  const policy = { keepCount: 2, fullIntervalMs: DAY_MS };
  for (let hour = 1; hour < 24; hour++) {
    clock.nowMs += HOUR_MS;
    reads.mockClear();
    const { removed } = await take(original.write(3), hour % 2 ? policy : { keepCount: 1 });
    expect([removed, reads.mock.calls.length < 30]).toEqual([[], true]);
    zxids.push(lastOf(original).zxid);
  }
  const fulls = async () => (await catalog()).filter(isReadable).filter(({ parent }) => parent === null);
  expect((await fulls()).map(({ regularMs }) => regularMs)).toEqual([undefined, 0, 0, 0, 0]);
  for (const zxid of zxids) expect((await restoreBackup(archive, { zxid })).position.zxid).toBe(zxid);

  clock.nowMs += HOUR_MS;
  expect((await take(original.write(3), policy)).removed).toEqual([]);
  expect((await fulls()).at(-1)).toMatchObject({ regularMs: undefined, to: { timeMs: DAY_MS } });
  expect((await take(original.write(3), KEEP_TWO)).removed).toContain(first!.name);
  expect(await fulls()).toHaveLength(2);
});

test.each([
  ["has purged its log", 0, false],
  ["has another name", 3, true],
])("a copy that %s and starts with an old clock cannot delete recent series", async (_, seed, isRenamed) => {
  const { archive, clock, take, original, clone } = clones(seed);
  const checkpoint = clone.checkpoint.bind(clone);
  if (isRenamed) clone.checkpoint = async () => ({ ...(await checkpoint()), servers: ["copy:/data"] });
  clock.nowMs = 100 * DAY_MS;
  const [own] = (await take(original)).added;
  const takeCopy = async (day: number): Promise<string[]> => {
    clock.nowMs = day * DAY_MS;
    clone.create(`/${day}`);
    await take(isRenamed ? clone : purged(clone));
    return (await archive.catalog()).map(({ name }) => name);
  };
  await takeCopy(10);
  expect(await takeCopy(101)).toContain(own!.name);
  await takeCopy(133);
  expect(await takeCopy(165)).not.toContain(own!.name);
});

test.each([
  new BackupRejectedError("disk", "There is no room for this backup"),
  new DiskError("ENOSPC", "write", "/b"),
])("a long series continues if its replacement does not fit (%#)", async (error) => {
  const { archive, take, original } = clones(1);
  const catalog = archive.catalog.bind(archive);
  vi.spyOn(archive, "catalog").mockImplementation(async () =>
    (await catalog()).map((part) => (isReadable(part) && part.parent ? { ...part, bytes: 2 ** 21 } : part)),
  );
  await take(original, {});
  await take(original.write(3), {});
  const add = archive.add.bind(archive);
  vi.spyOn(archive, "add").mockImplementation((header, ...rest) =>
    header.parent === null ? Promise.reject(error) : add(header, ...rest),
  );
  const { added, warnings } = await take(original.write(3), {});
  expect([added.length, warnings]).toEqual([1, [expect.stringContaining("no room to begin a new series")]]);
  expect((await restoreBackup(archive)).position.zxid).toBe(lastOf(original).zxid);
  await expect(take(original.write(3), { isFull: true })).rejects.toBe(error);
});
