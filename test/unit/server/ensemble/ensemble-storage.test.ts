import { beforeEach, describe, expect, it } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { Database } from "../../../../src/core/tree/database.ts";
import type { JobDone, StorageJob } from "../../../../src/core/zab/peer-io.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { encodeTxn } from "../../../../src/protocol/txn.ts";
import { LogWorker } from "../../../../src/server/disk/log-worker.ts";
import { type OpenStorage, openStorage } from "../../../../src/server/disk/open-storage.ts";
import { type DatabaseServer, ServedSnapshot } from "../../../../src/server/disk/served-snapshot.ts";
import { SnapshotWorker } from "../../../../src/server/disk/snapshot-worker.ts";
import { StorageManager } from "../../../../src/server/disk/storage-manager.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { reclaim } from "../../../../src/storage/reclaim.ts";
import { livePaths, setsOn } from "../../../support/data/set-aside.ts";
import { logBytes, newDisk, range, zx } from "../../../support/data/storage.ts";
import { createBody, logged } from "../../../support/data/tree.ts";

const EPOCH_2 = 0x2_0000_0000;
const OBSERVER = { synced() {}, slowSync() {}, digestMismatch() {}, recovered() {} };

let disk: VirtualDisk;
let clock: VirtualClock;
let storage: OpenStorage;
let snapshots: SnapshotWorker;
let persisted: number[];
let failures: unknown[];
let storageManager: StorageManager;
/** The database that serves clients. */
let served: DatabaseServer | undefined;

function txn(zxid: number, path = `/n${zxid.toString(16)}`): Uint8Array {
  return encodeTxn(logged(zxid, createBody(path, Buffer.from(`${zxid}`), { parentCVersion: zxid % 1000 })));
}

async function open(on: VirtualDisk): Promise<void> {
  disk = on;
  clock = new VirtualClock();
  persisted = [];
  failures = [];
  const config = virtualConfig({ dataDir: "/data", clientPort: "2181", preAllocSize: "64" });
  const ports = { disk, clock, timer: clock, rng: createPrng(1), log: SILENT_LOG };
  storage = await openStorage(config, ports, OBSERVER);
  served = storage;
  snapshots = new SnapshotWorker({
    store: storage.snapshots,
    source: () => (served === undefined ? undefined : new ServedSnapshot(served, () => served)),
    clock,
    timer: clock,
    log: SILENT_LOG,
    minIntervalMs: 0,
    newest: undefined,
    failed: (error) => failures.push(error),
    observe() {},
  });
  storageManager = new StorageManager({
    storage,
    disk,
    log: SILENT_LOG,
    snapshots,
    createWorker: (log, policy) =>
      new LogWorker({
        log,
        policy,
        clock,
        timer: clock,
        flushDelayMs: 0,
        idleFlushMs: 0,
        batchRecordsMax: 1000,
        persisted(zxid) {
          persisted.push(zxid);
          onPersisted();
        },
        snapshotDue() {},
        failed: (error) => failures.push(error),
        observe: { appended() {}, flushed() {} },
      }),
  });
}

let onPersisted = (): void => {};

function nextPersisted(): Promise<void> {
  return new Promise((resolve) => {
    onPersisted = resolve;
  });
}

async function append(...zxids: number[]): Promise<void> {
  storageManager.append(zxids.map((zxid) => ({ zxid: zx(zxid), bytes: txn(zxid) })));
  await clock.runUntil(nextPersisted());
}

function perform(job: StorageJob): Promise<JobDone> {
  return clock.runUntil(storageManager.perform(job));
}

/** The leader's snapshot: a database that ends with these txns. */
function fromLeader(zxids: readonly number[]): Database {
  const database = storage.storageFactory.createDatabase();
  for (const zxid of zxids) database.replay(txn(zxid, `/leader${zxid.toString(16)}`));
  return database;
}

function names(database: Database): string[] {
  const { tree } = database;
  return tree
    .childNames(tree.lookup("/"))
    .filter((name) => name !== "zookeeper")
    .sort();
}

/** What recovery finds after a power failure. */
async function restart(): Promise<{ names: string[]; lastZxid: number }> {
  await open(disk.reboot("lost", createPrng(2)));
  return { names: names(storage.database), lastZxid: storage.recovered.lastZxid };
}

beforeEach(async () => {
  await open(newDisk());
  await append(...range(1, 10));
});

describe("installSnapshot", () => {
  it("replaces this server's tree with the leader's, and the log continues after it", async () => {
    const leader = fromLeader([...range(1, 4), EPOCH_2 + 1]);
    const done = await perform({ kind: "installSnapshot", zxid: zx(EPOCH_2 + 1), database: leader });
    expect(done).toEqual({ kind: "snapshotInstalled", zxid: EPOCH_2 + 1 });
    expect(snapshots.last?.zxid).toBe(EPOCH_2 + 1);
    await append(EPOCH_2 + 2);
    expect(persisted.at(-1)).toBe(EPOCH_2 + 2);
    const found = await restart();
    expect(found.lastZxid).toBe(EPOCH_2 + 2);
    expect(found.names).toEqual([...names(leader), "n200000002"].sort());
  });

  it("drops what the leader does not have", async () => {
    const leader = fromLeader(range(1, 7));
    await perform({ kind: "installSnapshot", zxid: zx(7), database: leader });
    await append(8);
    const found = await restart();
    expect(found).toEqual({ lastZxid: 8, names: [...names(leader), "n8"].sort() });
  });

  it("F39: leaves no gap in the log that a learner could be synced across (and F30)", async () => {
    const end = EPOCH_2 + 1;
    await perform({ kind: "installSnapshot", zxid: zx(50), database: fromLeader(range(1, 50)) });
    await append(end);
    expect(await storageManager.inspection({ link: 1, zxid: zx(10), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: undefined,
      above: undefined,
    });
    expect(await storageManager.inspection({ link: 1, zxid: zx(end), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: end,
      above: undefined,
    });
  });

  it("waits for a snapshot that is being written, and lets no new one start", async () => {
    for (const zxid of range(1, 10)) storage.database.replay(txn(zxid));
    snapshots.start();
    const installing = storageManager.perform({
      kind: "installSnapshot",
      zxid: zx(5),
      database: fromLeader(range(1, 5)),
    });
    await clock.runUntil(installing);
    expect(failures).toEqual([]);
    // The one that was being written holds more than the leader has.
    expect(livePaths(disk).filter((path) => path.includes("snapshot"))).toEqual([
      "/data/version-2/snapshot.5",
    ]);
    expect((await restart()).lastZxid).toBe(5);
  });

  it("is atomic when the power fails", async () => {
    for (let cutAt = 0; ; cutAt++) {
      await open(newDisk());
      await append(...range(1, 10));
      disk.cutPowerAt(disk.changes + cutAt);
      const leader = fromLeader(range(1, 7));
      const isDone = await perform({ kind: "installSnapshot", zxid: zx(7), database: leader }).then(
        () => true,
        () => false,
      );
      const found = await restart();
      const old = {
        lastZxid: 10,
        names: range(1, 10)
          .map((zxid) => `n${zxid.toString(16)}`)
          .sort(),
      };
      expect([old, { lastZxid: 7, names: names(leader) }]).toContainEqual(found);
      if (isDone) {
        expect(found.lastZxid).toBe(7);
        break;
      }
    }
  });
});

describe("truncate", () => {
  it("F27: does not restore uncommitted txns from a snapshot whose tree advanced to them", async () => {
    const set = encodeTxn(
      logged(11, { type: OpCode.setData, path: "/n5", data: Buffer.from("ghost"), version: 1 }),
    );
    for (const zxid of range(1, 10)) storage.database.replay(txn(zxid));
    snapshots.start();
    // The leader is lost, so the tree is advanced to the end of the log, committed or not.
    served = undefined;
    storageManager.append([{ zxid: zx(11), bytes: set }]);
    storage.database.replay(set);
    await clock.runUntil(snapshots.idle());
    expect(failures).toEqual([]);
    const done = await perform({ kind: "truncate", zxid: zx(10) });
    const { tree } = (done as Extract<JobDone, { kind: "recovered" }>).database;
    expect(Buffer.from(tree.data(tree.lookup("/n5"))!).toString()).toBe("5");
    expect(livePaths(disk).filter((path) => path.includes("snapshot"))).toEqual([
      "/data/version-2/snapshot.0",
    ]);
  });

  it("F27: removes a snapshot above the truncation point, whose txns do not return after a restart (ZOOKEEPER-4837)", async () => {
    for (const zxid of range(1, 10)) storage.database.replay(txn(zxid));
    snapshots.start();
    await clock.runUntil(snapshots.idle());
    expect(snapshots.last?.zxid).toBe(10);
    const done = await perform({ kind: "truncate", zxid: zx(7) });
    expect(done).toMatchObject({ kind: "recovered", lastZxid: 7 });
    await append(EPOCH_2 + 1);
    const found = await restart();
    expect(found.lastZxid).toBe(EPOCH_2 + 1);
    expect(found.names).toEqual([...range(1, 7).map((zxid) => `n${zxid}`), "n200000001"].sort());
  });

  it("F64: removes only the txns logged after an installed snapshot, from the log and from memory", async () => {
    const leader = fromLeader(range(1, 7));
    await perform({ kind: "installSnapshot", zxid: zx(7), database: leader });
    await append(8);
    const done = await perform({ kind: "truncate", zxid: zx(7) });
    expect(done).toMatchObject({ kind: "recovered", lastZxid: 7 });
    expect(names((done as Extract<JobDone, { kind: "recovered" }>).database)).toEqual(names(leader));
    expect(await restart()).toEqual({ lastZxid: 7, names: names(leader) });
  });

  it("truncates and recovers, and the log continues", async () => {
    const done = await perform({ kind: "truncate", zxid: zx(6) });
    expect(done).toMatchObject({ kind: "recovered", lastZxid: 6 });
    expect(names((done as Extract<JobDone, { kind: "recovered" }>).database)).toHaveLength(6);
    await append(7, 8);
    expect(persisted.at(-1)).toBe(8);
    expect((await restart()).lastZxid).toBe(8);
  });

  it("that is impossible changes nothing, and the log continues", async () => {
    await disk.remove("/data/version-2/snapshot.0");
    const done = await perform({ kind: "truncate", zxid: zx(6) });
    expect(done).toMatchObject({ kind: "truncateRejected" });
    expect((done as { reason: string }).reason).toContain("no snapshot at or below it");
    await append(11);
    expect(persisted.at(-1)).toBe(11);
  });
});

it.each(["truncate", "installSnapshot"] as const)(
  "%s reports only doubtful txns, also after a restart",
  async (kind) => {
    const drop = (zxid: number, evidence: "uncommitted" | "doubtful") =>
      perform({
        kind,
        zxid: zx(zxid),
        database: fromLeader(range(1, zxid)),
        dropped: { after: zx(zxid), evidence },
      });
    await drop(8, "uncommitted");
    expect(storage.setAside.doubtful).toEqual([]);
    await drop(5, "doubtful");
    expect(storage.setAside.doubtful).toMatchObject([{ after: 5, last: 8 }]);
    await restart();
    expect(storage.setAside.doubtful).toMatchObject([{ after: 5, last: 8 }]);
    expect(setsOn(disk).map(({ state }) => state)).toEqual(["uncommitted", "doubtful"]);
  },
);

describe.each(["log", "snapshot"])("a snapshot without a lineage, against the member's %s", (source) => {
  const create = (zxid: number, path: string, parentCVersion: number) =>
    encodeTxn(logged(zxid, createBody(path, Buffer.alloc(0), { parentCVersion })));
  const remove = (zxid: number, path: string) => encodeTxn(logged(zxid, { type: OpCode.delete, path }));
  const own = (last: number) => range(1, last).map((zxid) => txn(zxid));

  it.each<[string, string, Uint8Array[]]>([
    ["that continues the history", "unknown", [...own(10), create(EPOCH_2 + 1, "/new", 11)]],
    [
      "in which the old znodes are deleted",
      "unknown",
      [...own(10), ...range(1, 10).map((n) => remove(EPOCH_2 + n, `/n${n.toString(16)}`))],
    ],
    ["that lacks only the uncommitted end", "unknown", [...own(8), create(EPOCH_2 + 1, "/new", 9)]],
    ["of an empty ensemble", "doubtful", []],
    [
      "of another history with more txns",
      "doubtful",
      range(1, 20).map((n) => create(EPOCH_2 + n, `/other${n}`, n)),
    ],
  ])("%s is %s", async (_, state, txns) => {
    if (source === "snapshot")
      await clock.runUntil(storage.snapshots.write(replayed(own(8)).snapshotSource()));
    const dropped = { after: zx(0), evidence: "unknown" } as const;
    await perform({ kind: "installSnapshot", zxid: zx(EPOCH_2 + 20), database: replayed(txns), dropped });
    expect(setsOn(disk)).toMatchObject([{ state }]);
  });

  function replayed(txns: readonly Uint8Array[]): Database {
    const database = storage.storageFactory.createDatabase();
    for (const bytes of txns) database.replay(bytes);
    return database;
  }
});

describe.each(["create", "setData", "failed multi"])(
  "a snapshot without a lineage that lacks a last %s",
  (kind) => {
    const update = { type: OpCode.setData, path: "/leader1", data: Buffer.from("new"), version: 1 } as const;
    const failed = { type: OpCode.multi, txns: [update, { type: OpCode.error, err: -101 }] } as const;

    it.each([10, 11])("is doubtful only if that is a committed write (committed: %i)", async (committed) => {
      const bytes = kind === "create" ? txn(11) : encodeTxn(logged(11, kind === "setData" ? update : failed));
      storageManager.append([{ zxid: zx(11), bytes }]);
      await clock.runUntil(nextPersisted());
      const dropped = { after: zx(0), evidence: "unknown", committed: zx(committed) } as const;
      await perform({
        kind: "installSnapshot",
        zxid: zx(EPOCH_2),
        database: fromLeader(range(1, 10)),
        dropped,
      });
      const isLost = committed === 11 && kind !== "failed multi";
      expect(setsOn(disk)).toMatchObject([{ state: isLost ? "doubtful" : "unknown" }]);
    });
  },
);

it("files that a restore on another member may have replaced are not deleted as spare", async () => {
  const dropped = { after: zx(10), evidence: "uncommitted", mayBeRestore: true } as const;
  await perform({ kind: "installSnapshot", zxid: zx(11), database: fromLeader(range(1, 11)), dropped });
  const { replaced } = await reclaim(
    { disk, directory: storage.directory, snapRetainCount: undefined },
    async () => false,
  );
  expect(replaced).toContainEqual(expect.stringMatching(/\.log\.1$/));
});

it("a new member's first snapshot sets nothing aside", async () => {
  await open(newDisk());
  await perform({ kind: "installSnapshot", zxid: zx(7), database: fromLeader(range(1, 7)) });
  expect(disk.paths()).toEqual(["/data/version-2/snapshot.7"]);
});

it("reload finds what is on the disk", async () => {
  storageManager.append([{ zxid: zx(11), bytes: txn(11) }]);
  const done = await perform({ kind: "reload" });
  expect(done).toMatchObject({ kind: "recovered", lastZxid: 11 });
  await append(12);
  expect((await restart()).lastZxid).toBe(12);
});

it("a job on a broken disk rejects", async () => {
  storageManager.append([{ zxid: zx(11), bytes: txn(11) }]);
  disk.cutPowerAt(disk.changes);
  await expect(perform({ kind: "reload" })).rejects.toThrow();
});

describe("reading the log for learners", () => {
  async function read(after: number, through: number): Promise<number[]> {
    const zxids: number[] = [];
    for await (const records of storageManager.readLog(zx(after), zx(through)))
      zxids.push(...records.map(({ zxid }) => zxid));
    return zxids;
  }

  it("returns only durable txns", async () => {
    expect(await read(3, 6)).toEqual([4, 5, 6]);
    storageManager.append([{ zxid: zx(11), bytes: txn(11) }]);
    expect(await read(8, 11)).toEqual([9, 10]);
    expect(await storageManager.inspection({ link: 4, zxid: zx(9), snapshotSizeFactor: 0 })).toMatchObject({
      kind: "logInspected",
      link: 4,
      zxid: 9,
      atOrBelow: 9,
      above: 10,
    });
  });

  it("does not offer a range again that could not be read", async () => {
    storageManager.logFailed(zx(5));
    expect(await storageManager.inspection({ link: 1, zxid: zx(4), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: undefined,
      above: undefined,
    });
    expect(await storageManager.inspection({ link: 1, zxid: zx(5), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: 5,
      above: 6,
    });
  });

  it("fails if a purge has removed the start of the range since the inspection, even if the rest starts an epoch", async () => {
    await perform({ kind: "reload" });
    await append(EPOCH_2 + 1, EPOCH_2 + 2);
    expect(await storageManager.inspection({ link: 1, zxid: zx(4), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: 4,
      above: 5,
    });
    expect(await read(4, EPOCH_2 + 2)).toEqual([...range(5, 10), EPOCH_2 + 1, EPOCH_2 + 2]);
    await disk.remove("/data/version-2/log.1");
    await expect(read(4, EPOCH_2 + 2)).rejects.toThrow("it does not have 0x4 any more");
  });

  describe("offers nothing before a gap that only a snapshot bridges, even if an epoch starts after it (S16)", () => {
    const end = EPOCH_2 + 2;

    /** The files of an Apache server that received a snapshot of txn 0x32: its earlier logs stay in place. */
    async function openBridged(logs: Readonly<Record<string, readonly number[]>>): Promise<void> {
      const bridge = fromLeader(range(1, 50));
      await clock.runUntil(storage.snapshots.write(bridge.snapshotSource()));
      for (const [name, zxids] of Object.entries(logs))
        disk.put(`/data/version-2/${name}`, logBytes(zxids, txn));
      await open(disk.reboot("kept"));
      expect(storage.recovered).toMatchObject({ snapshotZxid: 50, lastZxid: end });
    }

    it.each([
      ["between two files", { "log.1": range(1, 10), "log.200000001": [EPOCH_2 + 1, end] }],
      ["inside a file, which Apache keeps appending to", { "log.1": [...range(1, 10), EPOCH_2 + 1, end] }],
    ])("%s", async (_, logs) => {
      await openBridged(logs);
      for (const zxid of [4, 10, 30]) {
        const { atOrBelow, above } = await storageManager.inspection({
          link: 1,
          zxid: zx(zxid),
          snapshotSizeFactor: 0,
        });
        expect([zxid, atOrBelow, above]).toEqual([zxid, undefined, undefined]);
      }
      expect(
        await storageManager.inspection({ link: 1, zxid: zx(EPOCH_2 + 1), snapshotSizeFactor: 0 }),
      ).toMatchObject({
        atOrBelow: EPOCH_2 + 1,
        above: end,
      });
    });
  });

  it("offers nothing if the file has been removed meanwhile", async () => {
    await disk.remove("/data/version-2/log.1");
    expect(await storageManager.inspection({ link: 1, zxid: zx(4), snapshotSizeFactor: 0 })).toMatchObject({
      atOrBelow: undefined,
      above: undefined,
      bytes: 0,
    });
  });
});

describe("a reload that finds zeroed sectors in the log", () => {
  const zeroSector = (last: number): void =>
    disk.put("/data/version-2/log.1", logBytes(range(1, last), txn).fill(0, 1536, 2048));

  it("stops the server if txns are missing that it had on disk", async () => {
    await append(...range(11, 40));
    zeroSector(40);
    await expect(perform({ kind: "reload" })).rejects.toThrow("Start the server again");
  });

  it("stops the server if a later epoch follows them, although its last zxid is unchanged", async () => {
    await append(...range(11, 40));
    await perform({ kind: "reload" });
    await append(EPOCH_2 + 1);
    zeroSector(40);
    await expect(perform({ kind: "reload" })).rejects.toThrow(/zeroed sectors.*Start the server again/);
  });

  it("continues if they are the torn tail that was accepted at startup", async () => {
    zeroSector(40);
    const { lastZxid } = await restart();
    expect(await perform({ kind: "reload" })).toMatchObject({ kind: "recovered", lastZxid });
  });
});
