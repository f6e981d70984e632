import { describe, expect, it } from "vitest";
import type { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { encodeTxn } from "../../../src/protocol/txn.ts";
import { logNames, snapshotNames } from "../../../src/storage/directory/file-names.ts";
import { type PurgeOptions, purge, purgeOldest } from "../../../src/storage/retention.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import {
  logBytes,
  newDisk,
  openDirectory,
  payloadOf,
  range,
  TURNS,
  ZxidDatabase,
} from "../../support/data/storage.ts";
import { createBody, logged } from "../../support/data/tree.ts";

async function diskWith(
  snapshots: readonly number[],
  logs: readonly string[],
  logDir = "/data/version-2",
): Promise<VirtualDisk> {
  const disk = newDisk();
  await disk.makeDirectory("/data/version-2");
  for (const zxid of snapshots) {
    const target = new ZxidDatabase();
    for (const earlier of range(1, zxid)) target.replay(payloadOf(earlier));
    await new SnapshotStore({ disk, timer: TURNS, directory: "/data/version-2" }).write(
      target.snapshotSource(),
    );
  }
  for (const log of logs) disk.put(`${logDir}/${log}`, Buffer.of(1));
  return disk;
}

async function namesAfter(disk: VirtualDisk, snapRetainCount = 3): Promise<string[]> {
  const directory = await openDirectory(disk);
  await purge({ disk, directory, snapRetainCount });
  return disk.paths().map((path) => path.slice("/data/version-2/".length));
}

const LOGS = ["log.1", "log.5", "log.a", "log.f", "log.14", "log.19"];

describe("purge", () => {
  it("keeps the newest snapshots, the log at or below the oldest of them, and all later logs", async () => {
    const disk = await diskWith([2, 6, 11, 16, 21], LOGS);
    // The oldest kept is snapshot.b; log.a starts at or below it.
    expect(await namesAfter(disk)).toEqual([
      "log.14",
      "log.19",
      "log.a",
      "log.f",
      "snapshot.10",
      "snapshot.15",
      "snapshot.b",
    ]);
  });

  it("keeps a log that starts exactly at the oldest kept snapshot, and not the one before", async () => {
    const disk = await diskWith([2, 6, 10, 16, 21], LOGS);
    expect((await namesAfter(disk)).filter((name) => name.startsWith("log"))).toEqual([
      "log.14",
      "log.19",
      "log.a",
      "log.f",
    ]);
  });

  it.each([0, 1, 3])("never keeps fewer than three (requested: %d)", async (count) => {
    const disk = await diskWith([2, 6, 11, 16, 21], []);
    expect(await namesAfter(disk, count)).toEqual(["snapshot.10", "snapshot.15", "snapshot.b"]);
  });

  it("keeps more if more are requested, and all if there are fewer", async () => {
    const disk = await diskWith([2, 6, 11, 16], LOGS);
    expect((await namesAfter(disk, 4)).filter((name) => name.startsWith("snapshot"))).toHaveLength(4);
    const few = await diskWith([6, 11], LOGS);
    expect(await namesAfter(few)).toEqual([
      "log.14",
      "log.19",
      "log.5",
      "log.a",
      "log.f",
      "snapshot.6",
      "snapshot.b",
    ]);
    const none = await diskWith([], LOGS);
    expect(await namesAfter(none)).toHaveLength(LOGS.length);
  });

  it("does not count a damaged snapshot that passes Apache's quick check", async () => {
    const disk = await diskWith([2, 6, 11, 16, 21], LOGS);
    for (const name of ["snapshot.15", "snapshot.b"]) {
      const bytes = Buffer.from(disk.get(`/data/version-2/${name}`)!);
      bytes[bytes.length - 30]! ^= 1;
      disk.put(`/data/version-2/${name}`, bytes);
    }
    const directory = await openDirectory(disk);
    const { removed, damaged } = await purge({ disk, directory, snapRetainCount: 3 });
    expect(damaged).toEqual(["/data/version-2/snapshot.15", "/data/version-2/snapshot.b"]);
    // Snapshots 10, 6 and 2 are intact, so all three stay, and log.1 with them.
    expect(removed).toEqual([]);
    expect(disk.paths()).toHaveLength(5 + LOGS.length);
  });

  it("removes nothing while too few snapshots are intact", async () => {
    const disk = await diskWith([2, 6, 11], LOGS);
    disk.put("/data/version-2/snapshot.b", Buffer.alloc(0));
    expect(await namesAfter(disk)).toHaveLength(3 + LOGS.length);
  });

  it("ignores unknown file names", async () => {
    const disk = await diskWith(
      [2, 6, 11, 16],
      ["log.1", "log.bak", "snapshot.old", "currentEpoch", "log.1.gz"],
    );
    expect(await namesAfter(disk)).toEqual(
      [
        "currentEpoch",
        "log.1",
        "log.1.gz",
        "log.bak",
        "snapshot.10",
        "snapshot.6",
        "snapshot.b",
        "snapshot.old",
      ].sort(),
    );
  });
});

const FOLDER = "/data/version-2";

it("a purge deletes one file at a time, and logs only once the deletion of their snapshots is durable", async () => {
  const disk = newDisk();
  await disk.makeDirectory(FOLDER);
  for (const zxid of [2, 6, 11, 16, 21]) {
    const target = new ZxidDatabase();
    for (const earlier of range(1, zxid)) target.replay(payloadOf(earlier));
    await new SnapshotStore({ disk, timer: TURNS, directory: FOLDER }).write(target.snapshotSource());
  }
  for (const log of ["log.1", "log.5", "log.a"]) disk.put(`${FOLDER}/${log}`, Buffer.of(1));
  const directory = await openDirectory(disk);
  const events: string[] = [];
  for (const method of ["remove", "syncDirectory"] as const) {
    const original = disk[method].bind(disk);
    disk[method] = async (path: string) => {
      events.push(method === "remove" ? path.slice(FOLDER.length + 1) : "sync");
      await new Promise((next) => setImmediate(next));
      await original(path);
      events.push("done");
    };
  }

  await purge({ disk, directory, snapRetainCount: 3 });

  const steps = ["snapshot.2", "snapshot.6", "sync", "log.1", "log.5", "sync"];
  expect(events).toEqual(steps.flatMap((step) => [step, "done"]));
});

const LAST = 9;

/** Txn n is written at second n, and has a log and a snapshot of its own. */
async function filesWith(damaged: readonly number[]): Promise<PurgeOptions> {
  const disk = newDisk();
  await disk.makeDirectory(FOLDER);
  const database = new ZxidDatabase();
  const txn = (zxid: number) =>
    encodeTxn(logged(zxid, createBody("/n", Buffer.of()), undefined, zxid * 1000));
  for (const zxid of range(1, LAST)) {
    disk.put(`${FOLDER}/log.${zxid}`, logBytes([zxid], txn));
    database.replay(payloadOf(zxid));
    await new SnapshotStore({ disk, timer: TURNS, directory: FOLDER }).write(database.snapshotSource());
  }
  for (const path of damaged.map((zxid) => `${FOLDER}/snapshot.${zxid}`))
    disk.put(path, disk.get(path)!.subarray(0, 30));
  return { disk, directory: await openDirectory(disk), snapRetainCount: 3 };
}

const history = { ageMs: 4000, bytes: null, nowMs: LAST * 1000 };

describe.each<[string, number, (files: PurgeOptions) => Promise<unknown>]>([
  ["by count", 7, purge],
  ["by age", 4, (files) => purge({ ...files, history })],
  ["by size", 7, (files) => purge({ ...files, history: { ...history, bytes: 1 } })],
  ["for space", 7, (files) => purgeOldest(files, async () => false)],
])("a purge %s", (_name, limit, run) => {
  it.each([0, 1, 2])("keeps an intact snapshot and its logs before %i damaged ones", async (count) => {
    const oldest = limit - count;
    const files = await filesWith(range(oldest + 1, limit));

    await run(files);

    const names = await files.disk.list(FOLDER);
    expect(snapshotNames(names).map(({ zxid }) => zxid)).toEqual(range(oldest, LAST).reverse());
    expect(logNames(names).map(({ zxid }) => zxid)).toEqual(range(oldest, LAST));
  });
});
