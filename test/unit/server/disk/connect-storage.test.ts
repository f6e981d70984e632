import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import type { StorageConfig } from "../../../../src/config/config.ts";
import type { StorageJob } from "../../../../src/core/zab/peer-io.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { NO_SESSION } from "../../../../src/protocol/session-id.ts";
import { decodeTxn, encodeTxn } from "../../../../src/protocol/txn.ts";
import { connectStorage } from "../../../../src/server/disk/connect-storage.ts";
import { lacksEarlyCreate } from "../../../../src/server/disk/lost-create.ts";
import { openStorage } from "../../../../src/server/disk/open-storage.ts";
import { SpaceKeeper } from "../../../../src/server/disk/space-keeper.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import { Timeline } from "../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { newDisk, range, zx } from "../../../support/data/storage.ts";
import { createBody, logged, setDataBody } from "../../../support/data/tree.ts";
import { newPorts } from "../../../support/servers/server-parts.ts";

const txn = (zxid: number, time = 1) =>
  encodeTxn(
    logged(
      zxid,
      createBody(`/n${zxid}`, Buffer.alloc(100), { parentCVersion: zxid % 1000 }),
      undefined,
      time,
    ),
  );

afterEach(() => void vi.restoreAllMocks());

async function open(settings: Partial<StorageConfig> = {}, disk = newDisk(), entries = {}) {
  const [clock, metrics, persisted] = [new VirtualClock(), new ServerMetrics(), vi.fn()];
  const base = virtualConfig({ dataDir: "/data", clientPort: "0", preAllocSize: "1", ...entries });
  const config = { ...base, storage: { ...base.storage, ...settings } };
  const ports = newPorts({ disk, clock, timer: clock });
  const storage = await openStorage(config, ports, metrics.storage);
  const context = { config, ports, storage, metrics, timeline: new Timeline(clock), failed: vi.fn() };
  const { snapshots, storageManager } = connectStorage(context, () => undefined, persisted);
  return {
    disk,
    clock,
    storage,
    snapshots,
    storageManager,
    persisted,
    async append(...zxids: number[]) {
      storageManager.append(zxids.map((zxid) => ({ zxid: zx(zxid), bytes: txn(zxid) })));
      await clock.advance(10);
    },
    perform: (job: StorageJob) => clock.runUntil(storageManager.perform(job)),
    databaseWith(last: number, time?: number) {
      const database = storage.storageFactory.createDatabase();
      for (const zxid of range(1, last)) database.replay(txn(zxid, time));
      return database;
    },
  };
}

test("restarts count their logs since the snapshot, and claim no snapshot that they have not written", async () => {
  let server = await open();
  expect(server.snapshots.last?.zxid).toBe(0);
  for (const zxid of [1, 2, 3]) {
    await server.append(zxid);
    server = await open({}, server.disk.reboot("lost"));
    expect(server.snapshots.isOverdue).toBe(zxid === 3);
    expect(server.snapshots.last?.zxid).not.toBe(zxid);
  }
});

test.each(["restart", "reload"])("the txns before a %s count towards snapCount", async (kind) => {
  let server = await open({ snapCount: 10 });
  await server.append(...range(1, 10));
  if (kind === "restart") server = await open({ snapCount: 10 }, server.disk.reboot("lost"));
  else await server.perform({ kind: "reload" });
  const due = vi.spyOn(server.snapshots, "due");
  await server.append(11);
  expect(due).toHaveBeenCalledOnce();
});

test.each([
  [{}, 0],
  [{ writeQueuePollTimeMaxMs: 5 }, 1],
  [{ flushDelayMs: 5 }, 1],
  [{ batchTxnsMax: 2 }, 1],
  [{ batchTxnsMax: 0 }, 0],
])("with %j, two delayed txns cause %i early flushes", async (settings, flushes) => {
  const { append, persisted } = await open({ flushDelayMs: 900, writeQueuePollTimeMaxMs: 300, ...settings });
  await append(1, 2);
  expect(persisted).toHaveBeenCalledTimes(flushes);
});

test("the log rolls at its size limit", async () => {
  const { append, disk } = await open({ logSizeLimitBytes: 1024 });
  for (const zxid of range(1, 20)) await append(zxid);
  expect(disk.paths().filter((path) => path.includes("/log.")).length).toBeGreaterThan(1);
});

test("a snapshot has the last zxid only if that is configured", async () => {
  const sizeWith = async (writesLastProcessedZxid: boolean) => {
    const { storage, clock, databaseWith } = await open({ writesLastProcessedZxid });
    return (await clock.runUntil(storage.snapshots.write(databaseWith(1).snapshotSource()))).bytes;
  };
  expect(await sizeWith(false)).toBeLessThan(await sizeWith(true));
});

test("stored fields may exceed jute.maxbuffer by the extra size", async () => {
  const { storage } = await open({}, newDisk(), { "jute.maxbuffer": "5000" });
  expect(storage.storageFactory.fieldBytesMax).toBe(10_000);
});

test("a digest mismatch after the recovery is reported at once", async () => {
  const { storage } = await open();
  const error = vi.spyOn(SILENT_LOG, "error");
  const digest = { version: 2, treeDigest: NO_SESSION };
  for (const zxid of [1, 2]) storage.database.replay(encodeTxn({ ...decodeTxn(txn(zxid)), digest }));
  expect(error).toHaveBeenCalledOnce();
});

test("a start makes room before it opens the log, and unlocks the directory if it fails", async () => {
  const disk = newDisk();
  vi.spyOn(SpaceKeeper.prototype, "makeRoom").mockRejectedValueOnce(new Error("failed"));
  await expect(open({}, disk)).rejects.toThrow("failed");
  await open({}, disk);
});

test("learners are offered no log below the highest failed read, until the data is reloaded", async () => {
  const { append, storageManager, perform } = await open();
  const offer = () => storageManager.inspection({ link: 1, zxid: zx(4), snapshotSizeFactor: 0 });
  await append(...range(1, 10));
  const warn = vi.spyOn(SILENT_LOG, "warn");
  for (const zxid of [8, 2]) storageManager.logFailed(zx(zxid));
  expect(warn).toHaveBeenCalledExactlyOnceWith({}, expect.stringContaining("behind 0x8 get a snapshot"));
  expect((await offer()).above).toBeUndefined();
  await perform({ kind: "reload" });
  expect((await offer()).above).toBe(5);
});

test.each([
  ["is older than the last commit", 1, 0],
  ["has the same zxids from another time", 2, 1],
])("a leader's snapshot that %s is compared with the log", async (_name, time, doubtful) => {
  const { append, perform, databaseWith, storage } = await open();
  await append(...range(1, 10));
  const dropped = { after: zx(0), evidence: "unknown", committed: zx(10) } as const;
  await perform({ kind: "installSnapshot", zxid: zx(7), database: databaseWith(7, time), dropped });
  expect(storage.setAside.doubtful).toHaveLength(doubtful);
});

test.each([
  ["an early create", 0, createBody("/large", Buffer.alloc(5e6), { parentCVersion: 1 })],
  ["a committed write", 1, setDataBody("/", Buffer.alloc(5e6), 1)],
])("a snapshot that lacks %s above the default size limit is doubtful", async (_name, committed, body) => {
  const { append, perform, databaseWith, storage, storageManager } = await open({}, newDisk(), {
    "jute.maxbuffer": "6000000",
  });
  storageManager.append([{ zxid: zx(1), bytes: encodeTxn(logged(1, body)) }]);
  await append(2);
  const dropped = { after: zx(0), evidence: "unknown", committed: zx(committed) } as const;
  await perform({ kind: "installSnapshot", zxid: zx(7), database: databaseWith(7, 2), dropped });
  expect(storage.setAside.doubtful).toHaveLength(1);
});

test("neither creates during a snapshot nor a wrapped counter count as lost", async () => {
  const { disk, storage, clock, databaseWith } = await open();
  const database = databaseWith(3);
  const { path } = await clock.runUntil(storage.snapshots.write(database.snapshotSource()));
  await disk.rename(path, path.replace(/3$/, "1"));
  const isLost = () =>
    lacksEarlyCreate({ disk, directory: storage.directory, recordBytesMax: 4096 }, zx(3), database.tree);
  expect(await isLost()).toBe(false);
  vi.spyOn(database.tree, "cversion").mockReturnValue(-5);
  expect(await isLost()).toBe(false);
});

test.each([
  ["true", 0],
  ["false", 1],
])("with emulate353TTLNodes=%s, a negative owner has %i ephemerals", async (value, count) => {
  const { storage } = await open({}, newDisk(), { extendedTypesEnabled: "true", emulate353TTLNodes: value });
  const owner = new JuteReader(Buffer.from("8000000000001000", "hex")).readInt64();
  storage.database.replay(
    encodeTxn(logged(1, createBody("/a", null, { parentCVersion: 1, ephemeral: true }), owner)),
  );
  expect(storage.database.tree.ephemeralCount).toBe(count);
});

test("the log after an installed snapshot is offered, although the replaced data reached further", async () => {
  const { storage, clock, databaseWith, perform, append, storageManager } = await open();
  await clock.runUntil(storage.snapshots.write(databaseWith(10).snapshotSource()));
  await append(...range(1, 10));
  await perform({ kind: "reload" });
  await perform({ kind: "installSnapshot", zxid: zx(5), database: databaseWith(5) });
  await append(6, 7);
  expect(await storageManager.inspection({ link: 1, zxid: zx(6), snapshotSizeFactor: 0 })).toMatchObject({
    atOrBelow: 6,
    above: 7,
  });
});
