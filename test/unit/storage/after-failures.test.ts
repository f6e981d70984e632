import { expect, test } from "vitest";
import { openDataDirectory } from "../../../src/storage/directory/data-directory.ts";
import { EpochFiles } from "../../../src/storage/directory/epoch-files.ts";
import { readAt } from "../../../src/storage/directory/file-chunks.ts";
import { AWAITING_LEADER } from "../../../src/storage/directory/file-names.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import { newDisk, recoverZxids, TURNS, ZxidDatabase } from "../../support/data/storage.ts";

const DIRECTORY = "/data/version-2";

test.each(["remove", "write", "sync", "rename"] as const)(
  "after a failed %s, the next snapshot succeeds and no temporary file stays",
  async (operation) => {
    const disk = newDisk();
    for (const name of ["snapshot.7.tmp", "install.snapshot.8.tmp"])
      disk.put(`${DIRECTORY}/${name}`, Buffer.of(1));
    const store = new SnapshotStore({ disk, timer: TURNS, directory: DIRECTORY });
    const write = (zxid: number) => store.write(Object.assign(new ZxidDatabase(), { zxid }).snapshotSource());
    disk.inject({ operation, code: "EIO", times: 1 });
    await expect(write(1)).rejects.toThrow("EIO");
    await write(2);
    expect(await disk.list(DIRECTORY)).toEqual(["snapshot.2"]);
  },
);

test("only a full disk excuses an optional lock, and only in its own directory", async () => {
  const disk = newDisk();
  disk.inject({ operation: "lock", path: /data/, code: "ENOSPC" });
  const open = (isLockOptional: boolean) =>
    openDataDirectory({ disk, dataDir: "/data", dataLogDir: "/logs", isLockOptional });
  await expect(open(false)).rejects.toMatchObject({ reason: "directory-inaccessible" });
  await open(true);
  await expect(open(true)).rejects.toMatchObject({ reason: "directory-in-use" });
});

test("an emptied member awaits its leader across restarts, until it has data", async () => {
  let disk = newDisk();
  disk.put(`${DIRECTORY}/${AWAITING_LEADER}`, Buffer.alloc(0));
  for (const _ of [1, 2]) {
    expect((await recoverZxids(disk)).origin).toBe("untrusted-empty");
    disk = disk.reboot("kept");
  }
  await new SnapshotStore({ disk, timer: TURNS, directory: DIRECTORY }).write(
    new ZxidDatabase().snapshotSource(),
  );
  await recoverZxids(disk);
  expect(await disk.reboot("lost").list(DIRECTORY)).toEqual(["snapshot.0"]);
});

test("data that is found damaged twice keeps its epoch, and one repair clears the mark", async () => {
  const epochs = new EpochFiles(newDisk(), "/");
  await epochs.writeCurrent(7);
  for (const step of ["fence", "fence", "unfence"] as const) {
    await epochs[step]();
    expect([await epochs.readCurrent(), await epochs.isFenced()]).toEqual([7, step === "fence"]);
  }
});

test("short reads are continued up to the end of a file that has shrunk", async () => {
  const bytes = Buffer.from("abcdefgh");
  const reader = {
    size: 20,
    read: async (into: Uint8Array, at: number) => bytes.copy(into, 0, at, at + 3),
    close: async () => {},
  };
  expect(String(await readAt(reader, 1, 15))).toBe("bcdefgh");
});
