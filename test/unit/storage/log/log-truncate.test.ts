import { describe, expect, it, vi } from "vitest";
import type { InjectedFault, VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { findLostLog, markLog } from "../../../../src/storage/directory/log-mark.ts";
import { TruncationError, truncateLog } from "../../../../src/storage/log/log-truncate.ts";
import { SetAside, UNKNOWN_DROP } from "../../../../src/storage/set-aside/set-aside.ts";
import { type SetState, setName } from "../../../../src/storage/set-aside/set-names.ts";
import { livePaths, setsOn, zxidsInSet } from "../../../support/data/set-aside.ts";
import {
  contentsOf,
  logBytes,
  newDisk,
  openDirectory,
  range,
  recoverZxids,
  scanLog,
  vectorDisk,
  zx,
} from "../../../support/data/storage.ts";
import { writeHistory } from "../../../support/data/storage-history.ts";

const DIR = "/data/version-2";
const E1 = 0x1_0000_0000;
const E2 = 0x2_0000_0000;

function diskWith(
  files: Record<string, readonly number[]>,
  snapshots: readonly string[] = ["snapshot.0"],
): VirtualDisk {
  const disk = newDisk();
  for (const [name, zxids] of Object.entries(files)) {
    disk.put(`${DIR}/${name}`, Buffer.concat([logBytes(zxids), Buffer.alloc(5000)]));
  }
  for (const name of snapshots) disk.put(`${DIR}/${name}`, Buffer.from("only its name matters here"));
  return disk;
}

async function truncate(disk: VirtualDisk, zxid: number): Promise<void> {
  const directory = await openDirectory(disk);
  try {
    await truncateLog({ disk, directory, zxid: zx(zxid) });
  } finally {
    await directory.release();
  }
}

const zxidsIn = (disk: VirtualDisk) =>
  Object.fromEntries(
    disk
      .paths()
      .filter((path) => path.includes("/log."))
      .map((path) => [
        path.slice(DIR.length + 1),
        scanLog(disk.get(path)!).records.map((record) => record.zxid as number),
      ]),
  );

describe("truncateLog", () => {
  it("truncates after the requested record and leaves no padding", async () => {
    const disk = diskWith({ "log.1": range(1, 10) });
    await truncate(disk, 6);
    expect(zxidsIn(disk)).toEqual({ "log.1": range(1, 6) });
    expect(disk.get(`${DIR}/log.1`)!.length).toBe(logBytes(range(1, 6)).length);
  });

  it("removes later files", async () => {
    const disk = diskWith({ "log.1": range(1, 10), "log.b": range(11, 20), "log.15": range(21, 30) });
    await truncate(disk, 15);
    expect(zxidsIn(disk)).toEqual({ "log.1": range(1, 10), "log.b": range(11, 15) });
    await truncate(disk, 10);
    expect(zxidsIn(disk)).toEqual({ "log.1": range(1, 10) });
  });

  it("lowers the mark of the newest log before it removes that file", async () => {
    const disk = diskWith({ "log.1": range(1, 10), "log.b": range(11, 20) });
    const directories = { snapDir: DIR, logDir: DIR };
    await markLog(disk, directories, zx(11));
    const losses: (string | undefined)[] = [];
    const remove = disk.remove.bind(disk);
    disk.remove = async (path) => {
      await remove(path);
      losses.push(await findLostLog(disk, directories));
    };
    await truncate(disk, 10);
    await disk.remove(`${DIR}/log.1`);
    expect(losses).toEqual([undefined, expect.stringContaining("from log.1 on")]);
  });

  // Both cases were tried with the class of 3.8.0: it keeps the next higher record (storage-formats 2.4).
  it("F64: drops a higher record even if the requested one came with a snapshot and is not in the log", async () => {
    const disk = diskWith({ "log.100000021": [E1 + 0x21, E1 + 0x22] }, ["snapshot.100000020"]);
    await truncate(disk, E1 + 0x20);
    expect(zxidsIn(disk)).toEqual({});
  });

  it("F65: drops a higher record even if the requested one lies between two epochs", async () => {
    const disk = diskWith({ "log.100000001": [...range(E1 + 1, E1 + 9), E2 + 1, E2 + 2] });
    await truncate(disk, E1 + 0xf);
    expect(zxidsIn(disk)).toEqual({ "log.100000001": range(E1 + 1, E1 + 9) });
  });

  it("produces the same bytes as a real server's truncation (s3)", async () => {
    const disk = vectorDisk("ensemble/s3");
    const before = contentsOf(disk);
    await truncate(disk, E1 + 0x22);
    expect(contentsOf(disk)).toEqual(before);
    await truncateLogTo(disk, E1 + 0x22, E1 + 0x10);
  });

  it("removes snapshots above the truncation point, which may contain the dropped txns", async () => {
    const disk = diskWith({ "log.1": range(1, 30) }, [
      "snapshot.0",
      "snapshot.a",
      "snapshot.14",
      "snapshot.1e.gz",
    ]);
    await truncate(disk, 12);
    expect(livePaths(disk)).toEqual([`${DIR}/log.1`, `${DIR}/snapshot.0`, `${DIR}/snapshot.a`]);
  });

  it("does nothing when nothing is above the truncation point", async () => {
    const disk = diskWith({ "log.1": range(1, 10) });
    const before = contentsOf(disk);
    await truncate(disk, 10);
    await truncate(disk, 500);
    expect(contentsOf(disk)).toEqual(before);
  });

  it("also removes a torn tail and restores a missing end byte", async () => {
    const disk = diskWith({ "log.1": range(1, 10) });
    const bytes = logBytes(range(1, 10));
    disk.put(`${DIR}/log.1`, bytes.subarray(0, bytes.length - 5));
    await truncate(disk, 20);
    expect(Buffer.from(disk.get(`${DIR}/log.1`)!).equals(logBytes(range(1, 9)))).toBe(true);
    disk.put(`${DIR}/log.1`, bytes.subarray(0, bytes.length - 1));
    await truncate(disk, 20);
    expect(Buffer.from(disk.get(`${DIR}/log.1`)!).equals(bytes)).toBe(true);
  });

  it("fails without changes if no snapshot would remain or the log is damaged", async () => {
    const noSnapshot = diskWith({ "log.1": range(1, 30) }, ["snapshot.14"]);
    const before = contentsOf(noSnapshot);
    await expect(truncate(noSnapshot, 12)).rejects.toThrow(TruncationError);
    await expect(truncate(noSnapshot, 12)).rejects.toThrow("has no snapshot at or below it");
    expect(contentsOf(noSnapshot)).toEqual(before);
    const damaged = diskWith({ "log.1": range(1, 30) });
    const bytes = Buffer.from(damaged.get(`${DIR}/log.1`)!);
    bytes[200]! ^= 1;
    damaged.put(`${DIR}/log.1`, bytes);
    await expect(truncate(damaged, 12)).rejects.toThrow(
      /cannot truncate the log to 0xc|not readable at offset/,
    );
    expect(Buffer.from(damaged.get(`${DIR}/log.1`)!).equals(bytes)).toBe(true);
  });
});

/** Truncates a recovered directory and reopens it. */
async function truncateLogTo(disk: VirtualDisk, last: number, zxid: number): Promise<void> {
  const before = await recoverZxids(disk);
  expect(before.lastZxid).toBe(last);
  await truncateLog({ disk, directory: before.directory, zxid: zx(zxid) });
  const after = await recoverZxids(disk, { directory: before.directory });
  expect(after.lastZxid).toBe(zxid);
}

it("a truncation syncs the snapshots' directory only if it removes a snapshot", async () => {
  const syncsWith = async (snapshot: string): Promise<number> => {
    const disk = diskWith({ "log.1": range(1, 10) }, ["snapshot.0", snapshot]);
    const sync = vi.spyOn(disk, "syncDirectory");
    await truncate(disk, 5);
    return sync.mock.calls.length;
  };
  expect((await syncsWith("snapshot.6")) - (await syncsWith("snapshot.5"))).toBe(1);
});

const cutAt = (zxid: number, state: SetState = "uncommitted") => ({
  zxid: zx(zxid),
  drop: { state, after: zx(zxid), last: zx(60) },
});
const lastLog = (disk: VirtualDisk) => scanLog(disk.get(`${DIR}/log.2e`)!).records.map(({ zxid }) => zxid);

it.each(["link", "write", "syncDirectory"] as const)(
  "an I/O error of %s stops a truncation before the cut",
  async (operation) => {
    const files = await writeHistory([20, 40]);
    files.disk.inject({ operation, code: "EIO", times: 1 });
    await expect(truncateLog({ ...files, ...cutAt(55) })).rejects.toMatchObject({ code: "EIO" });
    expect(lastLog(files.disk)).toEqual(range(46, 60));
  },
);

it.each<InjectedFault>([
  { operation: "link", code: "ENOENT", times: 1 },
  { operation: "sync", code: "ENOSPC", path: /doubtful$/ },
  { operation: "link", code: "EPERM" },
])("a truncation continues after $code of $operation, and keeps each record once", async (fault) => {
  const files = await writeHistory([20, 40]);
  files.disk.inject(fault);
  await truncateLog({ ...files, ...cutAt(55, "doubtful") });
  expect(lastLog(files.disk)).toEqual(range(46, 55));
  expect(scanLog(files.disk.get(`${DIR}/${setsOn(files.disk)[0]!.name}.log.2e`)!).records).toHaveLength(10);
});

it("an interrupted truncation resumes in the newest set, with its marker and without its drafts", async () => {
  const files = await writeHistory([20, 40]);
  const { disk } = files;
  await new SetAside(files, setName("dropped", 0)).mark(UNKNOWN_DROP);
  const set = new SetAside(files, setName("dropped", 1));
  const marker = { ...cutAt(55).drop, last: zx(70) };
  await set.link("log.2e");
  await set.mark(marker);
  disk.put(set.pathOf("log.3a.tmp"), Buffer.of(1));
  await truncateLog({ ...files, ...cutAt(55) });
  expect(setsOn(disk).length).toBe(2);
  expect(await set.has("log.3a.tmp")).toBe(false);
  expect(await set.readDrop("uncommitted")).toEqual(marker);
  expect(scanLog(disk.get(set.pathOf("log.2e"))!).records).toHaveLength(10);
});

it("a full disk does not cost a resumed set its files", async () => {
  const files = await writeHistory([20, 40]);
  const set = new SetAside(files, setName("dropped", 1));
  await set.link("log.2e");
  await set.mark(cutAt(55, "doubtful").drop);
  files.disk.inject({ operation: "write", code: "ENOSPC" });
  await expect(truncateLog({ ...files, ...cutAt(55, "doubtful") })).rejects.toMatchObject({ code: "ENOSPC" });
  expect(await set.has("log.2e")).toBe(true);
});

it("a full disk does not cut a file that an earlier set shares", async () => {
  const files = await writeHistory([20, 40]);
  await truncateLog({ ...files, ...cutAt(55) });
  files.disk.inject({ operation: "write", code: "ENOSPC", times: 1 });
  await truncateLog({ ...files, ...cutAt(50) });
  expect(await zxidsInSet(files.disk, setsOn(files.disk)[0]!)).toEqual(range(1, 60));
});

it("unreadable bytes behind the cut are kept too", async () => {
  const files = await writeHistory([20, 40]);
  const damaged = (from: number) => Buffer.concat([logBytes(range(from, 60)), Buffer.alloc(50, 9)]);
  files.disk.put(`${DIR}/log.2e`, damaged(46));
  await truncateLog({ ...files, ...cutAt(55) });
  expect(Buffer.from(files.disk.get(`${DIR}/${setsOn(files.disk)[0]!.name}.log.38`)!)).toEqual(damaged(56));
});
