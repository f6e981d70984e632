// Each step that creates, renames or removes a file has made that durable when it returns.

import { expect, test } from "vitest";
import type { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { logNames } from "../../../src/storage/directory/file-names.ts";
import { clearLogTail, settleLog } from "../../../src/storage/log/log-tail-repair.ts";
import { truncateLog } from "../../../src/storage/log/log-truncate.ts";
import { DamagedFiles } from "../../../src/storage/repair/damaged-files.ts";
import { purge } from "../../../src/storage/retention.ts";
import { completeInstall } from "../../../src/storage/snapshot/snapshot-install.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import { livePaths } from "../../support/data/set-aside.ts";
import {
  cleanTail,
  logBytes,
  newDisk,
  openDirectory,
  recoverZxids,
  TURNS,
  ZxidDatabase,
} from "../../support/data/storage.ts";

const DIRECTORY = "/data/version-2";
const LOG = `${DIRECTORY}/log.1`;

function diskWith(path: string, bytes: Uint8Array = logBytes([1])): VirtualDisk {
  const disk = newDisk();
  disk.put(path, bytes);
  return disk;
}

/** Leaves a file as a killed process may: its content is durable, and its name is not. */
async function leaveUnnamed(disk: VirtualDisk, path: string): Promise<void> {
  const file = await disk.create(path);
  await file.write(logBytes([2]), 0);
  await file.sync();
  await file.close();
}

async function damagedFiles(disk: VirtualDisk): Promise<DamagedFiles> {
  return new DamagedFiles({ disk, directory: await openDirectory(disk), recordBytesMax: 4096 }, 0);
}

test("a settled log keeps its name", async () => {
  const disk = diskWith(LOG);
  await leaveUnnamed(disk, `${DIRECTORY}/log.2`);
  await settleLog(disk, DIRECTORY, { name: "log.2", offset: logBytes([2]).length });
  expect(disk.reboot("lost").paths()).toContain(`${DIRECTORY}/log.2`);
});

test("an empty log that was removed does not reappear", async () => {
  const disk = diskWith(LOG, logBytes([]));
  await clearLogTail(disk, DIRECTORY, { ...cleanTail(), empty: ["log.1"] });
  expect(disk.reboot("lost").paths()).toEqual([]);
});

test("the marker that allows an empty start is consumed", async () => {
  const disk = diskWith("/data/initialize", Buffer.alloc(0));
  await recoverZxids(disk);
  expect(disk.reboot("lost").paths()).not.toContain("/data/initialize");
});

test("a repaired log stays repaired", async () => {
  const disk = diskWith(LOG, Buffer.from("a??d"));
  await (await damagedFiles(disk)).repair(
    {
      file: logNames(["log.1"])[0]!,
      offset: 1,
      previous: undefined,
      remains: Buffer.alloc(0),
      usedBytes: 4,
      isInLastEpoch: true,
    },
    Buffer.from("bc"),
  );
  expect(Buffer.from(disk.reboot("lost").get(LOG)!).toString()).toBe("abcd");
});

test("a resumed install moves the log only once the leader's snapshot has a durable name", async () => {
  const disk = diskWith("/logs/version-2/log.1");
  const directory = await openDirectory(disk, "/data", "/logs");
  await leaveUnnamed(disk, `${DIRECTORY}/install.snapshot.5`);
  // The step is interrupted after the log is moved.
  disk.inject({ operation: "rename", path: /snapshot\.5/, code: "EIO" });
  await expect(completeInstall({ disk, directory })).rejects.toMatchObject({ code: "EIO" });
  expect(livePaths(disk.reboot("lost"))).toEqual([
    expect.stringMatching(/install\.dropped\..*\.unknown$/),
    `${DIRECTORY}/install.snapshot.5`,
  ]);
});

test("an installed snapshot keeps its name, and the log in another directory does not reappear", async () => {
  const disk = diskWith("/logs/version-2/log.1");
  disk.put(`${DIRECTORY}/install.snapshot.5`, Buffer.alloc(1));
  await completeInstall({ disk, directory: await openDirectory(disk, "/data", "/logs") });
  expect(livePaths(disk.reboot("lost"))).toEqual([`${DIRECTORY}/snapshot.5`]);
});

test("after a resumed install, a log that a killed process has deleted does not reappear", async () => {
  const disk = diskWith("/logs/version-2/log.1");
  disk.put(`${DIRECTORY}/install.snapshot.5`, Buffer.alloc(1));
  await disk.remove("/logs/version-2/log.1");
  await completeInstall({ disk, directory: await openDirectory(disk, "/data", "/logs") });
  expect(livePaths(disk.reboot("lost"))).toEqual([`${DIRECTORY}/snapshot.5`]);
});

test("txns that a killed process has truncated do not return after a recovery without them", async () => {
  const disk = newDisk();
  const directory = await openDirectory(disk, "/data", "/logs");
  await recoverZxids(disk, { directory });
  disk.put("/logs/version-2/log.1", logBytes([1]));
  // The truncation is interrupted after it has deleted the only log file.
  disk.inject({ operation: "syncDirectory", path: /logs/, code: "EIO", skip: 2, times: 1 });
  await expect(truncateLog({ disk, directory, zxid: ZXID_ZERO })).rejects.toMatchObject({ code: "EIO" });
  expect((await recoverZxids(disk, { directory })).lastZxid).toBe(0);
  expect(livePaths(disk.reboot("lost"))).toEqual([`${DIRECTORY}/snapshot.0`]);
});

test("a purged snapshot does not reappear", async () => {
  const disk = newDisk();
  const directory = await openDirectory(disk, "/data", "/logs");
  const store = new SnapshotStore({ disk, timer: TURNS, directory: DIRECTORY });
  for (const zxid of [1, 2, 3, 4])
    await store.write(Object.assign(new ZxidDatabase(), { zxid }).snapshotSource());
  await purge({ disk, directory, snapRetainCount: 3 });
  expect(disk.reboot("lost").paths()).toEqual([2, 3, 4].map((zxid) => `${DIRECTORY}/snapshot.${zxid}`));
});
