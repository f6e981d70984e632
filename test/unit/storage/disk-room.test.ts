import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { DiskError } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { connect } from "../../../src/client/index.ts";
import { logNames, snapshotNames } from "../../../src/storage/directory/file-names.ts";
import {
  alertRoomBytes,
  backupLimitBytes,
  criticalBytes,
  measureAlertRoom,
  measureDataDisks,
  neededRoomBytes,
  shortDisks,
  untilRoom,
} from "../../../src/storage/disk-room.ts";
import { gatedDisk } from "../../../src/storage/gated-disk.ts";
import { newDisk } from "../../support/data/storage.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const MB = 1_000_000;
const HISTORY = { "autopurge.purgeInterval": "1", "history.keep": "7d,10GiB" };
const SEPARATE = { dataLogDir: "/logs" };
type Entries = Record<string, string>;

afterEach(stopInProcessServers);

/** A virtual disk with a file system for each of the given directories. Reading a snapshot takes many turns. */
function machine(sizes: Record<string, number>) {
  const disk = new VirtualDisk({
    rng: createPrng(1),
    async delay(operation, path) {
      const turns = operation === "read" && path.includes("/snapshot.") ? 30 : 0;
      for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate);
    },
  });
  const lengths = new Map<string, number>();
  const space = (path: string) => {
    const root = Object.keys(sizes).find((each) => path.startsWith(each))!;
    let freeBytes = sizes[root]!;
    for (const file of disk.paths().filter((each) => each.startsWith(root))) {
      // Finished files never change, and copying them for each write would be slow.
      const length = lengths.get(file) ?? disk.get(file)!.length;
      if (/\/snapshot\.\w+$/.test(file)) lengths.set(file, length);
      // Like a real file system and `disk.usedBytes`, this counts whole blocks.
      freeBytes -= Math.ceil(length / 4096) * 4096;
    }
    return { freeBytes: Math.max(0, freeBytes), totalBytes: sizes[root]! };
  };
  const limited = gatedDisk(disk, (bytes, path) =>
    bytes > space(path).freeBytes ? Promise.reject(new DiskError("ENOSPC", "write", path)) : undefined,
  );
  const start = async (entries: Entries) => {
    const { server, port, log } = await startInProcessServer(
      { dataDir: "/data", preAllocSize: "0", ...entries },
      { disk: limited, measureDisk: async (directory) => space(directory) },
    );
    await server.ready();
    const zk = await connect(`127.0.0.1:${port}`, { requestDeadlineMs: 60_000 });
    void server.ended.then(() => zk.close());
    const version = (await zk.exists("/v"))?.version ?? (await zk.create("/v")).stat.version;
    /** Writes in bursts of 100 kB. */
    const write = async (bytes: number): Promise<void> => {
      for (let done = 0; done < bytes; done += 100_000)
        await Promise.all(Array.from({ length: 20 }, () => zk.set("/v", Buffer.alloc(5000, 1))));
    };
    return { server, zk, log, version, write, stop: () => zk.close().then(() => server.close()) };
  };
  const snapshots = async () => snapshotNames(await disk.list("/data/version-2")).map(({ name }) => name);
  return { disk, start, snapshots };
}

test("history gives way before a backup fails, and never with more than 1.25 GiB besides the room for snapshots", () => {
  for (let totalBytes = MB; totalBytes < 2 ** 44; totalBytes *= 1.5)
    for (const snapshotRoomBytes of [0, totalBytes / 100, totalBytes / 2]) {
      const disk = { directory: "/", freeBytes: 0, totalBytes, snapshotRoomBytes };
      expect(Math.round(neededRoomBytes(disk) - snapshotRoomBytes)).toBeLessThanOrEqual(1.25 * 2 ** 30);
      expect(neededRoomBytes(disk)).toBeGreaterThan(backupLimitBytes(disk));
      expect(backupLimitBytes(disk)).toBeGreaterThan(snapshotRoomBytes + criticalBytes(disk));
    }
});

describe("the disk alert", () => {
  const SNAPSHOT_SIZES = [MB, 400 * MB, 3000 * MB, 50_000 * MB];

  test.each(SNAPSHOT_SIZES)("comes while a snapshot of %i bytes still fits", (bytes) => {
    for (let totalBytes = 2 * bytes; totalBytes < 2 ** 44; totalBytes *= 1.5)
      expect(alertRoomBytes(totalBytes, bytes, 0)).toBeGreaterThan(
        bytes + criticalBytes({ totalBytes, freeBytes: 0 }),
      );
  });

  test.each(SNAPSHOT_SIZES)(
    "leaves half of a recommended disk's rest to the logs, with snapshots of %i bytes",
    (bytes) => {
      const totalBytes = 1e9 + 5 * bytes;
      expect(alertRoomBytes(totalBytes, bytes, bytes)).toBeLessThan((totalBytes - 4 * bytes) / 2);
    },
  );

  test("deducts the snapshot in progress", async () => {
    const disk = newDisk();
    disk.put("/data/snapshot.1", Buffer.alloc(300));
    disk.put("/data/snapshot.2.tmp", Buffer.alloc(100));
    expect(await measureAlertRoom(disk, "/data", 1000)).toBe(325);
  });
});

describe("a server that writes more than its disk holds", () => {
  test.each<[string, Record<string, number>, Entries]>([
    ["one disk", { "/data": 3 * MB }, { ...HISTORY, snapCount: "40" }],
    [
      "a small disk for the log",
      { "/data": 1000 * MB, "/logs": 3 * MB },
      { ...HISTORY, ...SEPARATE, snapCount: "40" },
    ],
    [
      "a small disk for snapshots",
      { "/data": 0.12 * MB, "/logs": 1000 * MB },
      { ...HISTORY, ...SEPARATE, snapCount: "40" },
    ],
    ["logs that would outgrow it between two snapshots", { "/data": 3 * MB }, HISTORY],
    ["an hourly purge and no history", { "/data": 3 * MB }, { "autopurge.purgeInterval": "1" }],
  ])("keeps serving and loses nothing, with %s", async (_, sizes, entries) => {
    const { start } = machine(sizes);
    const { write, stop, log } = await start(entries);
    await write(7 * MB);
    await stop();
    expect(log.messages("warn").filter((text) => text.startsWith("history was shortened"))).toHaveLength(1);
    expect((await start(entries)).version).toBe(1400);
  });

  test("keeps as much history as fits", async () => {
    const { disk, start, snapshots } = machine({ "/data": 4 * MB });
    const { write, stop } = await start({ ...HISTORY, snapCount: "40" });
    await write(2.5 * MB);
    expect((await snapshots()).at(-1)).toBe("snapshot.0");
    await write(3 * MB);
    await stop();
    await (await start(HISTORY)).stop();
    expect(disk.usedBytes / (4 * MB)).toSatisfy((share: number) => share > 0.55 && share < 0.76);
    const names = await disk.list("/data/version-2");
    expect(logNames(names)[0]!.zxid).toBeLessThanOrEqual(snapshotNames(names).at(-1)!.zxid);
  });

  test.each<[string, Entries]>([
    ["purging is off", {}],
    ["the configuration retains all snapshots", { ...HISTORY, "autopurge.snapRetainCount": "999" }],
  ])("deletes nothing if %s", async (_, entries) => {
    const { disk, start, snapshots } = machine({ "/data": MB });
    const { write, server } = await start({ ...entries, snapCount: "40" });
    await expect(write(2 * MB)).rejects.toThrow();
    expect((await server.ended)?.message).toContain("ENOSPC");
    expect((await snapshots()).at(-1)).toBe("snapshot.0");
    expect(disk.paths()).toContain("/data/version-2/log.1");
  });
});

describe("a start on a disk that history has filled", () => {
  const entries = { ...HISTORY, snapCount: "40" };

  async function filled() {
    const sizes = { "/data": 1000 * MB };
    const host = machine(sizes);
    const { write, stop } = await host.start(entries);
    await write(3 * MB);
    await stop();
    host.disk.put("/data/version-2/damaged.20200101T000000000Z.log.1", Buffer.alloc(1000));
    host.disk.put("/data/backups/old.zkbackup", Buffer.alloc(1000));
    sizes["/data"] = host.disk.usedBytes;
    return { ...host, sizes };
  }

  test("deletes the oldest history, and no other files", async () => {
    const { disk, start, snapshots } = await filled();
    const before = await snapshots();
    expect((await start(entries)).version).toBe(600);
    const kept = (await snapshots()).filter((name) => before.includes(name));
    expect(kept).toEqual(before.slice(0, kept.length));
    expect(kept.length / before.length).toSatisfy((share: number) => share > 0.5 && share < 0.8);
    expect(disk.paths().filter((path) => /damaged|zkbackup/.test(path))).toHaveLength(2);
  });

  test("keeps three intact snapshots with their logs, however many are damaged", async () => {
    const { disk, start, snapshots, sizes } = await filled();
    const before = await snapshots();
    for (const name of before.slice(0, -4)) {
      const bytes = Buffer.from(disk.get(`/data/version-2/${name}`)!);
      disk.put(`/data/version-2/${name}`, bytes.fill(7, 1000, 1001));
    }
    sizes["/data"] += 50_000;
    expect((await start({ ...entries, snapCount: "100000" })).version).toBe(600);
    expect(await snapshots()).toEqual(expect.arrayContaining(before.slice(0, -1)));
  });
});

test.each(["helm/menagerie/values.yaml", "kubernetes.yaml"])(
  "the volume of deploy/%s has the documented size for all the data that its memory holds",
  (file) => {
    const text = readFileSync(join(REPOSITORY, "deploy", file), "utf8");
    const bytesOf = (pattern: RegExp): number => Number(pattern.exec(text)![1]) * 2 ** 30;
    expect(bytesOf(/(?:size|storage): (\d+)Gi/)).toBeGreaterThan(
      1e9 + 5 * bytesOf(/limits: { memory: (\d+)Gi/),
    );
  },
);

const directory = { snapDir: "/snapshots", logDir: "/logs" };
const BOTH = Object.values(directory);
const SUBSETS = [[], [directory.snapDir], [directory.logDir], BOTH].map((folders) => [folders]);

const withRoomIn = (folders: readonly string[]) => async (folder: string) => ({
  totalBytes: 1000,
  freeBytes: folders.includes(folder) ? 600 : 200,
});

async function shortWithRoomIn(folders: readonly string[], snapshotRoomBytes = 0) {
  const files = { disk: newDisk(), directory };
  return shortDisks(await measureDataDisks(files, withRoomIn(folders), snapshotRoomBytes));
}

test.each(SUBSETS)("with room in %j, the other disks are short", async (folders) => {
  const short = await shortWithRoomIn(folders);
  expect(short.map((disk) => disk.directory)).toEqual(BOTH.filter((folder) => !folders.includes(folder)));
});

test("only the disk of the snapshots needs room for them", async () => {
  expect(await shortWithRoomIn(BOTH, 500)).toMatchObject([{ directory: directory.snapDir }]);
});

test.each(SUBSETS)("a purge that has freed %j ends only if that is every short disk", async (folders) => {
  const short = await shortWithRoomIn([]);
  const measured = await untilRoom(short, withRoomIn(folders))(() => 0);
  const counted = await untilRoom(short, withRoomIn([]))((folder) => (folders.includes(folder) ? 400 : 0));
  expect(measured).toEqual(folders === BOTH);
  expect(counted).toEqual(folders === BOTH);
});
