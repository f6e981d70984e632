// A disk is full or slow for the second time, or more than one disk is.

import { describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { DiskError } from "../../../../src/base/ports.ts";
import { DirectoryOwner } from "../../../../src/server/disk/directory-owner.ts";
import { DiskWatch } from "../../../../src/server/disk/disk-watch.ts";
import { SnapshotInterval } from "../../../../src/server/disk/snapshot-interval.ts";
import { SnapshotWorker } from "../../../../src/server/disk/snapshot-worker.ts";
import { SpaceKeeper } from "../../../../src/server/disk/space-keeper.ts";
import { Timeline } from "../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { newDisk, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import {
  dataDirectory,
  newPorts,
  newSnapshotSource,
  storageConfig,
} from "../../../support/servers/server-parts.ts";

const FULL = { freeBytes: 100, totalBytes: 1_000_000 };

describe("the keeper of a full disk", () => {
  function start() {
    const [disk, clock, owner] = [newDisk(), new VirtualClock(), new DirectoryOwner()];
    disk.put("/data/snapshot.1", Buffer.of(1));
    const purge = vi.spyOn(owner, "cleanUp");
    const putSpareSet = () =>
      disk.put("/data/dropped.20200101T000000000Z.uncommitted", Buffer.from('{"after":9,"last":9}'));
    const [measureDisk, warn] = [vi.fn(async () => FULL), vi.fn()];
    const keeper = new SpaceKeeper(
      storageConfig({ purgeIntervalMs: 1, purgeRetainCount: 3, historyKeep: null }),
      newPorts({ disk, clock, timer: clock, log: { warn }, measureDisk }),
      dataDirectory(),
      owner,
    );
    return { keeper, disk, clock, purge, measureDisk, warn, putSpareSet };
  }

  test("repeats a futile purge after a snapshot or a minute, and a useful one at once", async () => {
    const { keeper, disk, clock, purge, putSpareSet } = start();
    const purges = () => keeper.makeRoom().then(() => purge.mock.calls.length);
    expect([await purges(), await purges()]).toEqual([1, 1]);
    disk.put("/data/snapshot.2", Buffer.of(1));
    expect(await purges()).toBe(2);
    await clock.advance(59_000);
    expect(await purges()).toBe(2);
    await clock.advance(1000);
    putSpareSet();
    expect([await purges(), await purges()]).toEqual([3, 4]);
  });

  test("warns of each kind of problem once an hour", async () => {
    const { keeper, disk, clock, warn, putSpareSet } = start();
    for (const zxid of [2, 3, 4]) disk.put(`/data/snapshot.${zxid}`, Buffer.of(1));
    for (const warnings of [2, 2, 4]) {
      putSpareSet();
      await keeper.makeRoom();
      expect(warn).toHaveBeenCalledTimes(warnings);
      await clock.advance(1_800_000);
    }
  });

  test("holds writes again after a replacement, and resumes all of them when the check fails", async () => {
    const { keeper, measureDisk } = start();
    await keeper.replacing(1, async () => {});
    const checks = new HeldCalls();
    measureDisk.mockImplementation(() => checks.call().then(() => FULL));
    const files = [await keeper.logDisk.create("/data/a"), await keeper.snapshotDisk.create("/data/b")];
    void keeper.makeRoom();
    await files[0]!.write(new Uint8Array(40), 0);
    const writes = files.map((file) => file.write(new Uint8Array(40), 0));
    expect(await hasSettled(Promise.race(writes))).toBe(false);
    await checks.reject(0, new Error("I/O error"));
    expect(await hasSettled(Promise.all(writes))).toBe(true);
  });
});

test("each shortage of each measurable disk is reported", async () => {
  const [clock, warn] = [new VirtualClock(), vi.fn()];
  const size = { ...FULL };
  const measure = async (directory: string) => (directory === "/unknown" ? null : size);
  new DiskWatch(["/unknown", "/data", "/logs"], measure, new Timeline(clock), {
    clock,
    timer: clock,
    log: { ...SILENT_LOG, warn },
  });
  for (const freeBytes of [100, 900_000, 100]) {
    size.freeBytes = freeBytes;
    await clock.advance(10_000);
  }
  expect(warn.mock.calls.map(([{ directory }]) => directory)).toEqual(["/data", "/logs", "/data", "/logs"]);
});

test("what the server can delete counts as free, until other files leave too little even with it", async () => {
  const [clock, warn] = [new VirtualClock(), vi.fn()];
  const size = { freeBytes: 100_000, totalBytes: 1_000_000 };
  const ports = { clock, timer: clock, log: { ...SILENT_LOG, warn } };
  const watch = new DiskWatch(
    ["/data"],
    async () => size,
    new Timeline(clock),
    ports,
    async () => 150_000,
  );
  await clock.advance(5000);
  expect(watch.latest).toMatchObject([{ free_bytes: 100_000, reclaimable_bytes: 150_000 }]);
  expect(warn).not.toHaveBeenCalled();
  size.freeBytes = 40_000;
  await clock.advance(5000);
  expect(warn).toHaveBeenCalledOnce();
});

test("a disk with more than a fifth free is reported once it has too little for the snapshots", async () => {
  const [clock, warn] = [new VirtualClock(), vi.fn()];
  const size = { freeBytes: 300_000, totalBytes: 1_000_000 };
  const ports = { clock, timer: clock, log: { ...SILENT_LOG, warn } };
  new DiskWatch(
    ["/data"],
    async () => size,
    new Timeline(clock),
    ports,
    async () => 100_000,
    async () => 400_000,
  );
  await clock.advance(5000);
  expect(warn).not.toHaveBeenCalled();
  size.freeBytes--;
  await clock.advance(15_000);
  expect(warn).toHaveBeenCalledOnce();
});

test("early snapshots pause whenever one does not fit, until a regular one has been written", async () => {
  const [clock, failed] = [new VirtualClock(), vi.fn()];
  const write = vi.fn(async () => ({ zxid: zx(1), bytes: 1, path: "" }));
  const worker = new SnapshotWorker({
    newest: undefined,
    store: { write },
    source: newSnapshotSource,
    clock,
    timer: clock,
    log: SILENT_LOG,
    minIntervalMs: 0,
    failed,
    observe() {},
  });
  for (const writes of [2, 4]) {
    write.mockRejectedValueOnce(new DiskError("ENOSPC", "write", "/data"));
    for (const start of ["startEarly", "startEarly", "start"] as const) {
      worker[start]();
      await nextTurn();
    }
    expect(write).toHaveBeenCalledTimes(writes);
  }
  expect(failed).not.toHaveBeenCalled();
});

test.each([
  ["is due after the interval", 1],
  ["follows one that an operator has requested", 0],
])("a snapshot that %s and does not fit causes %i failures", async (_name, failures) => {
  const [clock, failed] = [new VirtualClock(), vi.fn()];
  const write = vi.fn(async () => ({ zxid: zx(1), bytes: 100, path: "" }));
  const worker = new SnapshotWorker({
    newest: undefined,
    store: { write },
    source: newSnapshotSource,
    clock,
    timer: clock,
    log: SILENT_LOG,
    minIntervalMs: 5000,
    failed,
    observe() {},
  });
  await worker.onRequest(write);
  worker.due(1);
  if (failures === 0) await worker.onRequest(write);
  write.mockRejectedValue(new DiskError("ENOSPC", "write", "/data"));
  await clock.advance(5000);
  worker.startEarly();
  await worker.idle();
  expect(failed).toHaveBeenCalledTimes(failures);
});

test("the retry of an abandoned snapshot does not wait for a deferred one", async () => {
  const [clock, tryStart] = [new VirtualClock(), vi.fn(() => true)];
  const interval = new SnapshotInterval({ clock, timer: clock, minIntervalMs: 60_000, tryStart });
  interval.began();
  interval.wrote(100);
  expect(interval.defers(1)).toBe(true);
  interval.retry();
  await clock.advance(1000);
  expect(tryStart).toHaveBeenCalledOnce();
});

test("only the log since the last snapshot makes another one early", async () => {
  const [disk, clock, startSnapshot] = [newDisk(), new VirtualClock(), vi.fn()];
  await disk.makeDirectory("/data");
  const measureDisk = async () => ({ freeBytes: 20_000, totalBytes: 100_000 });
  const keeper = new SpaceKeeper(
    storageConfig({ purgeIntervalMs: 1, purgeRetainCount: 3, historyKeep: null }),
    newPorts({ disk, clock, timer: clock, log: SILENT_LOG, measureDisk }),
    dataDirectory(),
    new DirectoryOwner(),
  );
  keeper.start({ snapshotBytes: () => 1000, startSnapshot, warned() {} });
  const [log, snapshot] = [
    await keeper.logDisk.create("/data/a"),
    await keeper.snapshotDisk.create("/data/b"),
  ];
  for (const [file, size, starts] of [
    [log, 3999, false],
    [log, 1, true],
    [snapshot, 1, false],
    [log, 4000, true],
  ] as const) {
    startSnapshot.mockClear();
    await file.write(new Uint8Array(size), 0);
    await keeper.makeRoom();
    expect(startSnapshot.mock.calls.length > 0).toBe(starts);
  }
});
