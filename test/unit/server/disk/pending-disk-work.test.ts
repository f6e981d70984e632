// A job, a write or a stop arrives while other work on the data directory is still running.

import { describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { NO_LINEAGE } from "../../../../src/core/zab/lineage/lineage.ts";
import { encodeAck } from "../../../../src/core/zab/packets.ts";
import type { PeerReady, StorageJob } from "../../../../src/core/zab/peer-io.ts";
import { DirectoryOwner } from "../../../../src/server/disk/directory-owner.ts";
import { DiskWatch } from "../../../../src/server/disk/disk-watch.ts";
import { NeededLogs } from "../../../../src/server/disk/needed-logs.ts";
import { SnapshotAbandonedError } from "../../../../src/server/disk/served-snapshot.ts";
import { SnapshotWorker } from "../../../../src/server/disk/snapshot-worker.ts";
import { SpaceKeeper } from "../../../../src/server/disk/space-keeper.ts";
import { DurableQueue } from "../../../../src/server/ensemble/durable-queue.ts";
import { EpochStore } from "../../../../src/server/ensemble/epoch-store.ts";
import { CommitRecorder } from "../../../../src/server/ensemble/safety/commit-recorder.ts";
import { SafetyFiles } from "../../../../src/server/ensemble/safety/safety-files.ts";
import { Timeline } from "../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { COMMITTED, decodeSafetyRecord } from "../../../../src/storage/directory/safety-record.ts";
import { newDisk, payloadOf, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import {
  dataDirectory,
  newPeer,
  newPorts,
  newSnapshotSource,
  peerReady,
  storageConfig,
} from "../../../support/servers/server-parts.ts";

describe("DirectoryOwner", () => {
  test("starts a job only when the previous one has ended, even with a failure", async () => {
    const [owner, jobs] = [new DirectoryOwner(), new HeldCalls()];
    const failure = owner.replace(jobs.call).catch((error) => error);
    await hasSettled(owner.replace(jobs.call));
    expect(jobs.count).toBe(1);
    await jobs.reject(0, "failed");
    expect([await failure, jobs.count]).toEqual(["failed", 2]);
  });

  test("outdates what a reader has listed during a replacement", async () => {
    const [owner, jobs] = [new DirectoryOwner(), new HeldCalls()];
    await hasSettled(owner.replace(jobs.call));
    const during = owner.changes;
    await jobs.resolve(0);
    expect(owner.changes).toBeGreaterThan(during);
  });

  test("plans no clean-up from the files of an unfinished replacement", async () => {
    const [owner, jobs, plans] = [new DirectoryOwner(), new HeldCalls(), new HeldCalls()];
    await hasSettled(owner.replace(jobs.call));
    await hasSettled(owner.cleanUp(plans.call));
    expect(plans.count).toBe(0);
    await jobs.resolve(0);
    expect(plans.count).toBe(1);
  });
});

describe("SnapshotWorker", () => {
  /** A restart would need three logs, so an extra snapshot is wanted. */
  function overdue() {
    const [clock, writes, jobs] = [new VirtualClock(), new HeldCalls(), new HeldCalls()];
    const worker = new SnapshotWorker({
      store: { write: () => writes.call().then(() => ({ path: "snapshot.9", zxid: zx(9), bytes: 1 })) },
      source: () => newSnapshotSource(),
      clock,
      timer: clock,
      log: SILENT_LOG,
      minIntervalMs: 0,
      newest: undefined,
      neededLogs: new NeededLogs([1, 2, 3].map(zx), zx(0)),
      failed() {},
      observe() {},
    });
    return { worker, clock, writes, jobs };
  }

  test("runs two jobs that have waited for one snapshot in turn", async () => {
    const { worker, writes, jobs } = overdue();
    worker.start();
    void worker.exclusively(jobs.call);
    void worker.exclusively(jobs.call);
    await writes.resolve(0);
    expect(jobs.count).toBe(1);
    await jobs.resolve(0);
    expect(jobs.count).toBe(2);
  });

  test("postpones an extra snapshot until a job has ended", async () => {
    const { worker, clock, writes, jobs } = overdue();
    void worker.exclusively(jobs.call);
    worker.startEarly();
    worker.startIfOverdue();
    expect(writes.count).toBe(0);
    await jobs.resolve(0);
    await clock.advance(10_000);
    expect(writes.count).toBe(1);
  });

  test.each([false, true])(
    "repeats an abandoned snapshot unless it has stopped (stopped: %s)",
    async (stops) => {
      const { worker, clock, writes } = overdue();
      worker.start();
      if (stops) worker.stopWaiting();
      await writes.reject(0, new SnapshotAbandonedError());
      await clock.advance(10_000);
      expect(writes.count).toBe(stops ? 1 : 2);
    },
  );
});

test("DiskWatch measures a hanging disk only once at a time", async () => {
  const [clock, calls] = [new VirtualClock(), new HeldCalls()];
  const measure = () => calls.call().then(() => null);
  const watch = new DiskWatch(["/data"], measure, new Timeline(clock), {
    clock,
    timer: clock,
    log: SILENT_LOG,
  });
  await clock.advance(60_000);
  expect(calls.count).toBe(1);
  await calls.resolve(0);
  void watch.disks();
  expect(calls.count).toBe(2);
});

describe("SpaceKeeper", () => {
  /** Each `write` is larger than the free space, so it starts a check and waits for it. */
  async function measured() {
    const [clock, checks, disk] = [new VirtualClock(), new HeldCalls(), newDisk()];
    await disk.makeDirectory("/data");
    const measureDisk = () => checks.call().then(() => ({ freeBytes: 9000, totalBytes: 10_000 }));
    const keeper = new SpaceKeeper(
      storageConfig({ purgeIntervalMs: 1, purgeRetainCount: 3, historyKeep: null }),
      newPorts({ disk, clock, timer: clock, log: SILENT_LOG, measureDisk }),
      dataDirectory(),
      new DirectoryOwner(),
    );
    await hasSettled(keeper.makeRoom());
    await checks.resolve(0);
    const file = await keeper.logDisk.create("/data/log.1");
    return { keeper, clock, checks, write: () => file.write(new Uint8Array(10_000), 0) };
  }

  test("holds no write during a replacement, which the purge has to wait for", async () => {
    const { keeper, write } = await measured();
    const jobs = new HeldCalls();
    const earlier = write();
    expect(await hasSettled(earlier)).toBe(false);
    await hasSettled(keeper.replacing(0, jobs.call));
    expect([await hasSettled(earlier), await hasSettled(write())]).toEqual([true, true]);
    await jobs.reject(0, new Error("failed"));
    expect(await hasSettled(write())).toBe(false);
  });

  test.each([20_000, 40_000])("gives a check its own deadline after one that took %i ms", async (tookMs) => {
    const { clock, checks, write } = await measured();
    await hasSettled(write());
    await clock.advance(tookMs);
    await checks.resolve(1);
    const written = write();
    await clock.advance(20_000);
    expect(await hasSettled(written)).toBe(false);
    await checks.resolve(2);
    expect(await hasSettled(written)).toBe(true);
  });

  test("starts no queued check after a stop", async () => {
    const { keeper, checks } = await measured();
    await hasSettled(Promise.all([keeper.makeRoom(), keeper.makeRoom()]));
    void keeper.stop();
    await checks.resolve(1);
    expect(checks.count).toBe(2);
  });
});

describe("CommitRecorder", () => {
  /** Txn 2 is committed while the record of txn 1 is being written. */
  async function overtaken() {
    const [clock, writes] = [new VirtualClock(), new HeldCalls()];
    const disk = newDisk(1, {
      delay: async (operation) => (operation === "write" ? writes.call() : undefined),
    });
    disk.put("/data/myid", Buffer.from("1"));
    const at = (zxid: number) => ({ committed: zx(zxid), committedChange: undefined });
    const recorder = new CommitRecorder(newPorts({ disk, timer: clock, log: SILENT_LOG }), "/data", at(0));
    for (const zxid of [1, 2]) {
      recorder.record(at(zxid));
      await clock.advance(1000);
    }
    const durable = () => decodeSafetyRecord(disk.reboot("lost").get(`/data/${COMMITTED}`)!)!.readZxid();
    return { recorder, clock, writes, durable };
  }

  test("writes a commit that arrived during a write afterwards", async () => {
    const { clock, writes, durable } = await overtaken();
    expect(writes.count).toBe(1);
    await writes.resolve(0);
    await clock.advance(1000);
    await writes.resolve(1);
    await clock.advance(1000);
    expect(durable()).toBe(2);
  });

  test("stops after the pending write and the last one, and leaves no timer", async () => {
    const { recorder, clock, writes, durable } = await overtaken();
    const stopped = recorder.stop();
    for (const write of [0, 1]) {
      expect([await hasSettled(stopped), writes.count]).toEqual([false, write + 1]);
      await writes.resolve(write);
    }
    await stopped;
    expect([durable(), clock.nextDeadlineMs]).toEqual([2, Infinity]);
  });
});

describe("DurableQueue", () => {
  const ACK = { link: 1, bytes: encodeAck(zx(5)) };
  const RELOAD: StorageJob = { kind: "reload" };
  const TRUNCATE: StorageJob = { kind: "truncate", zxid: zx(4) };

  function create() {
    const [writes, send, step] = [new HeldCalls(), vi.fn(), vi.fn()];
    const { call } = writes;
    const queue = new DurableQueue({
      send,
      step,
      storeEpochs: call,
      storeMemberships: call,
      perform: () => call().then(() => ({ kind: "snapshotInstalled", zxid: zx(0) })),
      failed() {},
    });
    const add = (work: Partial<PeerReady>) => queue.add(peerReady(work));
    return { queue, add, writes, step, sent: () => send.mock.calls.flat(2) };
  }

  test.each([
    ["epochs", { epochs: { accepted: 1 }, sendAfterPersist: [ACK], jobs: [RELOAD] }],
    ["a job", { jobs: [TRUNCATE, RELOAD] }],
  ])("does nothing more after a stop during the write of %s", async (_name, work) => {
    const { queue, add, writes, step, sent } = create();
    add(work);
    const stopped = queue.stop();
    await writes.resolve(0);
    expect([await hasSettled(stopped), writes.count, sent()]).toEqual([true, 1, []]);
    expect(step).not.toHaveBeenCalled();
  });

  test("writes nothing that arrives after a stop", async () => {
    const { queue, add, writes } = create();
    await queue.stop();
    add({ epochs: { accepted: 1 } });
    expect(writes.count).toBe(0);
  });

  test("does not count a late flush of the old log for the truncated one", async () => {
    const { queue, add, writes, sent } = create();
    add({ jobs: [TRUNCATE] });
    queue.persisted(zx(9));
    add({ append: [{ zxid: zx(5), bytes: payloadOf(5) }], sendAfterPersist: [ACK] });
    await writes.resolve(0);
    expect(sent()).toEqual([]);
    queue.persisted(zx(5));
    expect(sent()).toEqual([ACK]);
  });
});

test("EpochStore writes no lineage before the record of standalone use is gone", async () => {
  const [disk, removals] = [newDisk(), new HeldCalls()];
  await disk.makeDirectory("/data");
  const files = override(new SafetyFiles(disk, "/data", SILENT_LOG), {
    removeStandaloneRecord: removals.call,
    lineageFile: () => ({ name: "lineage", bytes: Buffer.of(1) }),
  });
  const store = new EpochStore(disk, "/data", files, newPeer());
  const stored = store.store({ lineage: NO_LINEAGE });
  await nextTurn();
  expect(disk.get("/data/lineage")).toBeUndefined();
  await removals.resolve(0);
  await stored;
  expect(disk.get("/data/lineage")).toBeDefined();
});

test("EpochStore prepares the epoch after that of a candidate", async () => {
  const disk = newDisk();
  await disk.makeDirectory("/data");
  const store = new EpochStore(
    disk,
    "/data",
    new SafetyFiles(disk, "/data", SILENT_LOG),
    newPeer({ acceptedEpoch: 1 }),
  );
  store.candidateSeen(5);
  await store.settled();
  expect(disk.paths().map((path) => Number(Buffer.from(disk.get(path)!).toString()))).toEqual([6]);
});

test("CommitRecorder records a change that becomes known without a further commit", async () => {
  const disk = newDisk();
  await disk.makeDirectory("/data");
  const recorder = new CommitRecorder(newPorts({ disk, timer: new VirtualClock() }), "/data", {
    committed: zx(9),
    committedChange: undefined,
  });
  const committedChange = { min: zx(3), max: zx(4) };
  recorder.record({ committed: zx(9), committedChange });
  await recorder.stop();
  expect(await new SafetyFiles(disk, "/data", SILENT_LOG).read({ current: 1, accepted: 1 })).toMatchObject({
    committed: 9,
    committedChange,
  });
});
