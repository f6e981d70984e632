import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { DiskError } from "../../../src/base/ports.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { startPurgeSchedule } from "../../../src/server/disk/purge-schedule.ts";
import { SnapshotAbandonedError } from "../../../src/server/disk/served-snapshot.ts";
import { SnapshotWorker } from "../../../src/server/disk/snapshot-worker.ts";
import { startStallMonitor } from "../../../src/server/observability/stall-monitor.ts";
import { newSnapshotSource } from "../../support/servers/server-parts.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";

const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe("SnapshotWorker", () => {
  function create(minIntervalMs = 0) {
    const log = new RecordedLog();
    const clock = new VirtualClock({ elapsedMs: 5_000 });
    const failures: unknown[] = [];
    const times: number[] = [];
    const writes: { resolve: (zxid: number) => void; reject: (error: Error) => void }[] = [];
    const tree = { isServed: true };
    const worker = new SnapshotWorker({
      store: {
        write: () =>
          new Promise((resolve, reject) => {
            writes.push({
              resolve: (zxid) => resolve({ path: `snapshot.${zxid}`, zxid: zxid as Zxid, bytes: 10 }),
              reject,
            });
          }),
      },
      source: () => (tree.isServed ? newSnapshotSource() : undefined),
      clock,
      timer: clock,
      log,
      minIntervalMs,
      newest: undefined,
      failed: (error) => failures.push(error),
      observe: (elapsedMs) => times.push(elapsedMs),
    });
    return { log, clock, failures, times, writes, tree, worker };
  }

  it("writes one at a time and remembers the newest", async () => {
    const { log, clock, times, writes, worker } = create();
    worker.start();
    worker.start();
    expect(writes).toHaveLength(1);
    expect(log.messages("warn").join()).toMatch(/skipped/);
    await clock.advance(40);
    writes[0]!.resolve(7);
    await worker.idle();
    expect(worker.last).toEqual({ zxid: 7, timestampS: Math.floor(clock.now().wallMs / 1000) });
    expect(times).toEqual([40]);
    worker.start();
    expect(writes).toHaveLength(2);
    writes[1]!.resolve(9);
    await worker.idle();
    expect(worker.last?.zxid).toBe(9);
  });

  it("reports a failed snapshot and keeps the previous one as the newest", async () => {
    const { failures, writes, worker } = create();
    const failure = new Error("ENOSPC");
    worker.start();
    writes[0]!.reject(failure);
    await worker.idle();
    expect(failures).toEqual([failure]);
    expect(worker.last).toBeUndefined();
  });

  /** Returns a worker that began its first snapshot, of 10 bytes, 100 ms ago. */
  async function afterOne(minIntervalMs: number) {
    const made = create(minIntervalMs);
    made.worker.due(1);
    await made.clock.advance(100);
    made.writes[0]!.resolve(1);
    await made.worker.idle();
    return made;
  }

  it("defers snapshots during the minimum interval, and takes one when it ends", async () => {
    const { clock, log, writes, worker } = await afterOne(1000);
    worker.due(4);
    worker.due(5);
    await clock.advance(899);
    expect(writes).toHaveLength(1);
    await clock.advance(1);
    expect(writes).toHaveLength(2);
    writes[1]!.resolve(2);
    await clock.advance(5000);
    expect(writes).toHaveLength(2);
    expect(log.messages("warn")).toEqual([]);
  });

  it("ends the interval early when the log reaches the size of the last snapshot, and then restarts the count", async () => {
    const { clock, writes, worker } = await afterOne(1000);
    worker.due(4);
    worker.due(6);
    expect(writes).toHaveLength(2);
    writes[1]!.resolve(2);
    await worker.idle();
    worker.due(9);
    await clock.advance(999);
    expect(writes).toHaveLength(2);
    await clock.advance(1);
    expect(writes).toHaveLength(3);
  });

  it.each([0, 100])(
    "takes a snapshot immediately if an interval of %i ms has passed",
    async (minIntervalMs) => {
      const { writes, worker } = await afterOne(minIntervalMs);
      worker.due(1);
      expect(writes).toHaveLength(2);
    },
  );

  it("keeps a deferred snapshot through an election and a backup", async () => {
    const { clock, log, writes, tree, worker } = await afterOne(1000);
    worker.due(1);
    tree.isServed = false;
    await clock.advance(5000);
    let endBackup = (): void => {};
    void worker.exclusively(() => new Promise<void>((resolve) => (endBackup = resolve)));
    tree.isServed = true;
    await clock.advance(5000);
    expect(writes).toHaveLength(1);
    endBackup();
    await clock.advance(1000);
    expect(writes).toHaveLength(2);
    expect(log.messages("warn")).toEqual([]);
  });

  it("rolls the log only when a snapshot begins, and not while a restart would need three logs", async () => {
    const { clock, writes, worker } = await afterOne(1000);
    let rolls = 0;
    worker.useLog({ roll: () => rolls++ });
    worker.due(1);
    expect(rolls).toBe(0);
    await clock.advance(900);
    expect([rolls, writes.length]).toEqual([1, 2]);
    for (const zxid of [1, 10, 20]) worker.logStarted(zxid as Zxid);
    writes[1]!.reject(new SnapshotAbandonedError());
    await worker.idle();
    await clock.advance(1000);
    expect([rolls, writes.length]).toEqual([1, 3]);
    writes[2]!.resolve(20);
    await worker.idle();
    expect(worker.isOverdue).toBe(false);
  });

  it("writes a snapshot once a member serves whose restarts have added logs", async () => {
    const { clock, writes, tree, worker } = create();
    tree.isServed = false;
    for (const zxid of [1, 10]) worker.logStarted(zxid as Zxid);
    expect(worker.isOverdue).toBe(false);
    worker.logStarted(20 as Zxid);
    await clock.advance(5000);
    tree.isServed = true;
    await clock.advance(1000);
    expect(writes).toHaveLength(1);
  });

  it("only warns if an extra snapshot does not fit, but fails if one that is due does not", async () => {
    const { clock, log, failures, writes, worker } = create();
    const error = new DiskError("ENOSPC", "write", "snapshot.14");
    for (const zxid of [1, 10, 20]) worker.logStarted(zxid as Zxid);
    writes[0]!.reject(error);
    await worker.idle();
    worker.logStarted(30 as Zxid);
    await clock.advance(5000);
    expect([writes.length, failures]).toEqual([1, []]);
    expect(log.messages("warn").join()).toMatch(/no room for a snapshot/);
    worker.due(1);
    writes[1]!.reject(error);
    await worker.idle();
    expect(failures).toEqual([error]);
  });

  it("keeps a deferred snapshot when an operator's request fails", async () => {
    const { clock, writes, worker } = await afterOne(1000);
    worker.due(1);
    await expect(worker.onRequest(() => Promise.reject(new Error("no quorum")))).rejects.toThrow("no quorum");
    await clock.advance(900);
    expect(writes).toHaveLength(2);
  });

  it("drops a deferred snapshot when an operator takes one, and when the server stops", async () => {
    const { clock, writes, worker } = await afterOne(1000);
    worker.due(1);
    await worker.onRequest(async () => ({ path: "snapshot.2", zxid: 2 as Zxid, bytes: 10 }));
    await clock.advance(950);
    worker.due(1);
    worker.stopWaiting();
    worker.due(1);
    await clock.advance(5000);
    expect(writes).toHaveLength(1);
  });
});

describe("purge schedule", () => {
  it("purges immediately and then at every interval, even after a failure, until it is stopped", async () => {
    const clock = new VirtualClock();
    const log = new RecordedLog();
    let count = 0;
    const stop = startPurgeSchedule({
      timer: clock,
      log,
      intervalMs: 1000,
      async purge() {
        if (++count === 2) throw new Error("EIO");
        return { removed: ["log.1"], damaged: count === 3 ? ["snapshot.5"] : [] };
      },
    });
    await settle();
    expect(count).toBe(1);
    await clock.advance(999);
    expect(count).toBe(1);
    await clock.advance(1);
    expect(count).toBe(2);
    await clock.advance(1000);
    expect(count).toBe(3);
    expect(log.messages("warn")).toEqual([
      "purge failed, the next one will try again: EIO",
      "purge: this snapshot is damaged; an older one is kept in its place",
    ]);
    await stop();
    await clock.advance(5000);
    expect(count).toBe(3);
  });

  it("does nothing with interval 0", async () => {
    const clock = new VirtualClock();
    let count = 0;
    const stop = startPurgeSchedule({
      timer: clock,
      log: new RecordedLog(),
      intervalMs: 0,
      async purge() {
        count++;
        return { removed: [], damaged: [] };
      },
    });
    expect(count).toBe(0);
    await clock.advance(100_000_000);
    await stop();
    expect(count).toBe(0);
  });
});

describe("stall monitor", () => {
  it("measures how late a timer fires, and logs delays above the thresholds", async () => {
    const clock = new VirtualClock();
    const log = new RecordedLog();
    const delays: number[] = [];
    let stalledMs = 0;
    const stop = startStallMonitor(
      { stallSampleMs: 500, stallInfoMs: 1000, stallWarnMs: 10_000 },
      {
        clock: { now: () => ({ elapsedMs: clock.now().elapsedMs + stalledMs, wallMs: 0 }) },
        timer: clock,
        log,
      },
      (delayMs) => delays.push(delayMs),
    );
    await clock.advance(500);
    stalledMs += 1500;
    await clock.advance(500);
    stalledMs += 20_000;
    await clock.advance(500);
    expect(delays).toEqual([0, 1500, 20_000]);
    expect(log.lines.map(({ level }) => level)).toEqual(["info", "warn"]);
    stop();
    await clock.advance(5000);
    expect(delays).toHaveLength(3);
  });
});
