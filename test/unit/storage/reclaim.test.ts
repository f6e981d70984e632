import fs from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { DiskError } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { DirectoryOwner } from "../../../src/server/disk/directory-owner.ts";
import { SpaceKeeper } from "../../../src/server/disk/space-keeper.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { reclaim, reclaimableBytes } from "../../../src/storage/reclaim.ts";
import { setName } from "../../../src/storage/set-aside/set-names.ts";
import { writeHistory } from "../../support/data/storage-history.ts";

const DIR = "/data/version-2";
const GIB = 2 ** 30;
const SET_FILES = ["snapshot.0", "log.1", "snapshot.7", "log.6"];
const never = async () => false;

/** History, and sets of every kind. The oldest sets are those that are deleted last, or never. */
async function fullDirectory() {
  const files = await writeHistory([10, 20, 30, 40, 50]);
  let time = 0;
  const putSet = (state: string, marker: object, kind: "dropped" | "damaged" = "dropped") => {
    const prefix = `${DIR}/${setName(kind, ++time)}`;
    for (const file of SET_FILES) files.disk.put(`${prefix}.${file}`, Buffer.alloc(100));
    files.disk.put(`${prefix}.${state}`, Buffer.from(JSON.stringify(marker)));
    return [...SET_FILES, state].map((file) => `${prefix}.${file}`);
  };
  const restore = { after: 0, last: 9, restore: true };
  const kept = [
    putSet("unknown", { after: 0, last: 9 }),
    putSet("doubtful", restore),
    putSet("unknown", restore, "damaged"),
  ].flat();
  const replaced = [1, 2].map(() => putSet("unknown", restore));
  const spare = [1, 2].map(() => putSet("uncommitted", { after: 9, last: 9 }));
  return { ...files, snapRetainCount: 3, kept, replaced, spare, putSet };
}

test("spare sets go first, then what restores replaced, then history, each oldest first", async () => {
  const files = await fullDirectory();
  const steps: string[][] = [];
  let before = files.disk.paths();
  await reclaim(files, async () => {
    steps.push(before.filter((path) => files.disk.get(path) === undefined).sort());
    before = files.disk.paths();
    return false;
  });
  const sets = [...files.spare, ...files.replaced].flatMap((set) => [set.slice(0, 2), set.slice(2)]);
  expect(steps.slice(0, 8)).toEqual(sets.map((paths) => paths.toSorted()));
  expect(steps.slice(8).flat()).toContain(`${DIR}/snapshot.a`);
  expect(
    files.disk
      .paths()
      .filter((path) => /dropped|damaged/.test(path))
      .sort(),
  ).toEqual(files.kept.sort());
});

test("a possible restore moves its set and the older ones to the second step, and makes no more files deletable", async () => {
  const files = await fullDirectory();
  files.putSet("unknown", { after: 0, last: 9, mayBeRestore: true });
  const marked = files.putSet("uncommitted", { after: 9, last: 9, mayBeRestore: true });
  const later = files.putSet("uncommitted", { after: 9, last: 9 });
  const { spare, replaced } = await reclaim(files, never);
  expect(spare).toEqual(later);
  expect(replaced).toEqual([...files.replaced, ...files.spare, marked].flat());
});

test("the deleted bytes count before the file system reports them", async () => {
  const files = await fullDirectory();
  const result = await reclaim(files, async (deletedBytesIn) => deletedBytesIn(DIR) >= 400);
  expect(result.spare.sort()).toEqual(files.spare[0]!.sort());
  expect(result).toMatchObject({ replaced: [], history: [] });
});

test("a set that cannot be deleted stays whole, and history still gives way", async () => {
  const files = await fullDirectory();
  const remove = files.disk.remove.bind(files.disk);
  files.disk.remove = (path) =>
    path === files.replaced[0]![0] ? Promise.reject(new DiskError("EACCES", "remove", path)) : remove(path);
  const { failures, history } = await reclaim(files, never);
  expect(failures).toMatchObject([{ code: "EACCES" }]);
  expect(files.disk.paths()).toEqual(expect.arrayContaining(files.replaced[0]!));
  expect(history).not.toEqual([]);
});

test.each([3, undefined])(
  "with %s retained snapshots, the reclaimable bytes are those that get deleted",
  async (snapRetainCount) => {
    const files = { ...(await fullDirectory()), snapRetainCount };
    const total = () => files.disk.paths().reduce((sum, path) => sum + files.disk.get(path)!.length, 0);
    const before = total();
    expect(await reclaimableBytes(files, "/other", never)).toBe(0);
    const expected = await reclaimableBytes(files, DIR, async () => true);
    const { history } = await reclaim(files, never);
    expect(before - total()).toBe(expected);
    expect(history.length > 0).toBe(snapRetainCount !== undefined);
  },
);

describe.each([{ "history.keep": "7d" }, {}])("a server with %j", (entries) => {
  async function keeping(freeBytes: number) {
    const files = await fullDirectory();
    // The virtual directory must be on some device for its files to count.
    const stat = vi.spyOn(fs.promises, "stat").mockResolvedValue(fs.statSync("."));
    onTestFinished(() => stat.mockRestore());
    const [clock, warned] = [new VirtualClock(), vi.fn()];
    const space = { freeBytes, totalBytes: 40 * GIB };
    const measureDisk = vi.fn(async () => ({ ...space }));
    const ports = { disk: files.disk, clock, timer: clock, rng: createPrng(1), log: SILENT_LOG, measureDisk };
    const { storage } = configFromEntries({ dataDir: "/data", clientPort: "0", ...entries });
    const keeper = new SpaceKeeper(storage, ports, files.directory, new DirectoryOwner());
    keeper.start({ snapshotBytes: () => 1, startSnapshot() {}, warned });
    return { ...files, keeper, clock, space, measureDisk, warned };
  }

  test("deletes nothing while it has the room that it needs", async () => {
    const { disk, clock } = await keeping(1.3 * GIB);
    const before = disk.paths();
    await clock.advance(5000);
    expect(disk.paths()).toEqual(before);
  });

  test("keeps the usual threshold before an install whose old files can be deleted later", async () => {
    const { disk, keeper } = await keeping(4 * GIB);
    const before = disk.paths();
    await keeper.replacing(GIB, async () => {}, true);
    expect(disk.paths()).toEqual(before);
  });

  test("needs room for at least two snapshots before any install", async () => {
    const { disk, keeper, spare } = await keeping(3 * GIB);
    await keeper.replacing(GIB, async () => {});
    expect(disk.paths()).not.toContain(spare[0]![0]);
  });

  test("counts new reclaimable files at once after it has had nothing to delete", async () => {
    const { keeper, putSet } = await keeping(GIB);
    await keeper.makeRoom();
    await keeper.makeRoom();
    putSet("uncommitted", { after: 9, last: 9 });
    expect(await keeper.reclaimableBytes(DIR)).toBeGreaterThan(0);
  });

  test("does not count files that it has failed to delete", async () => {
    const { disk, keeper } = await keeping(GIB);
    disk.remove = (path) => Promise.reject(new DiskError("EACCES", "remove", path));
    await keeper.makeRoom();
    expect(await keeper.reclaimableBytes(DIR)).toBe(0);
  });

  test("rarely measures a roomy disk, but notices within 10 s that others have filled it, and warns", async () => {
    const { disk, clock, space, measureDisk, warned, replaced } = await keeping(30 * GIB);
    await clock.advance(21_000);
    expect(measureDisk).toHaveBeenCalledTimes(3);
    space.freeBytes = GIB;
    await clock.advance(10_000);
    expect(disk.paths()).not.toContain(replaced[1]![2]);
    expect(warned).toHaveBeenCalledWith(expect.stringContaining("a restore has replaced"));
  });
});
