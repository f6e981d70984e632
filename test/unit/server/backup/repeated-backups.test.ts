import { describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { directoryStore } from "../../../../src/backup/locations/directory-store.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { UNLIMITED_MEMORY } from "../../../../src/base/working-memory.ts";
import { MetricsRegistry } from "../../../../src/metrics/metrics-registry.ts";
import { startBackupSchedule } from "../../../../src/server/backup/backup-schedule.ts";
import { BackupService } from "../../../../src/server/backup/backup-service.ts";
import { LastBackup } from "../../../../src/server/backup/last-backup.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { CALLER, partsWithHistory } from "../../../support/servers/server-parts.ts";

const INTERVAL_MS = 3_600_000;
const RETRY_MS = 300_000;

test("each outage of the location is retried and counted anew, and a former leader reports none", async () => {
  const [clock, disk, { machine }] = [new VirtualClock(), newDisk(), new CoreHarness()];
  await disk.makeDirectory("/data");
  const gauges: Record<string, () => number> = {};
  const serverState = vi.fn(() => "leader");
  let ended = (_delayMs: number): void => {};
  let next = (): void => {};
  const timer = {
    after(delayMs: number, action: () => void) {
      // Shorter timers belong to the running backup.
      if (delayMs > 0 && delayMs < 5000) return () => {};
      next = action;
      ended(delayMs);
      return () => {};
    },
  };
  const stop = startBackupSchedule(
    partsWithHistory({
      config: { backup: { location: "/backups", intervalMs: INTERVAL_MS }, files: { dataDir: "/data" } },
      ports: { clock, timer, disk, rng: createPrng(1), log: SILENT_LOG },
      metrics: { registry: { registerGauges: (added: object) => Object.assign(gauges, added) } },
      view: { isServing: () => true, serverState, quorum: () => null },
      waits: { isOverloaded: false },
      machine: () => machine,
    }),
  );
  onTestFinished(stop);
  /** The time until the next attempt, and the failures and the overdue time just before it. */
  const attempt = async () => {
    const delayMs = await new Promise<number>((resolve) => {
      ended = resolve;
      next();
    });
    await clock.advance(delayMs);
    return [delayMs, gauges.backup_failures!(), Math.round(gauges.backup_missed_intervals!() * INTERVAL_MS)];
  };
  expect(await attempt()).toEqual([INTERVAL_MS, 0, 0]);
  for (const role of ["leader", "follower", "leader"]) {
    serverState.mockReturnValue("leader");
    const list = vi.spyOn(disk, "list").mockRejectedValue(new Error("I/O error"));
    for (const count of [1, 2]) expect(await attempt()).toEqual([RETRY_MS, count, count * RETRY_MS]);
    list.mockRestore();
    serverState.mockReturnValue(role);
    expect(await attempt()).toEqual([role === "leader" ? INTERVAL_MS : 5000, 0, 0]);
  }
  // The leadership moves during a backup.
  vi.spyOn(disk, "list").mockImplementation(() => {
    serverState.mockReturnValue("follower");
    return Promise.reject(new Error("the server changed its role"));
  });
  expect([await attempt(), await attempt()]).toEqual([
    [0, 0, 0],
    [5000, 0, 0],
  ]);
});

describe("a scheduled backup beside a learner that catches up", () => {
  /** Resolves with the first pause of the backup, or with the wait for the next backup. */
  async function firstWait(freeMiB: number, log = SILENT_LOG) {
    const [clock, disk, { machine }] = [new VirtualClock(), newDisk(), new CoreHarness()];
    await disk.makeDirectory("/data");
    return new Promise<{ delayMs: number; resume: () => void; stop: () => Promise<void> }>((resolve) => {
      const after = (delayMs: number, resume: () => void) => {
        if (delayMs === 250 || delayMs >= RETRY_MS) resolve({ delayMs, resume, stop });
        return () => {};
      };
      const workingMemory = { ...UNLIMITED_MEMORY, freeBytes: () => freeMiB * 2 ** 20 };
      const quorum = () => ({ membership: [], isSyncingLearner: true });
      const stop = startBackupSchedule(
        partsWithHistory({
          config: { backup: { location: "/backups", intervalMs: INTERVAL_MS }, files: { dataDir: "/data" } },
          ports: { clock, timer: { after }, disk, rng: createPrng(1), log, workingMemory },
          metrics: { registry: { registerGauges() {} } },
          view: { isServing: () => true, serverState: () => "leader", quorum },
          waits: { isOverloaded: false },
          machine: () => machine,
        }),
      );
    });
  }

  test("pauses and logs why, and a shutdown ends the pause", async () => {
    const info = vi.fn();
    const { delayMs, resume, stop } = await firstWait(64, { ...SILENT_LOG, info });
    expect(delayMs).toBe(250);
    expect(info.mock.calls).toEqual([
      [expect.anything(), expect.stringContaining("while a member catches up")],
    ]);
    const stopped = stop();
    resume();
    await stopped;
  });

  test("continues if memory is short", async () => {
    const { delayMs, stop } = await firstWait(63);
    onTestFinished(stop);
    expect(delayMs).toBe(INTERVAL_MS);
  });
});

test.each([
  [["1"], true],
  [["1", "2"], false],
  [["1", "3"], false],
])("after backup 2, a location with %j has lost files: %s", async (names, expected) => {
  const disk = newDisk();
  await disk.makeDirectory("/data");
  const store = override(directoryStore(disk, "/my backups"), {
    location: "/my backups",
    names: async () => names,
  });
  const last = new LastBackup(disk, "/data");
  await last.record(store, "2");
  expect(await last.hasVanished(store)).toBe(expected);
});

describe("the commands for backups", () => {
  function service(bytes = new Uint8Array(1)) {
    const [clock, disk, { machine }] = [new VirtualClock(), newDisk(), new CoreHarness()];
    disk.put("/data/snapshot.1", bytes);
    const release = vi.fn();
    const backups = new BackupService(
      partsWithHistory({
        config: {
          admin: { allowsSnapshot: true, allowsRestore: true, rateLimiterIntervalMs: 10_000 },
          storage: { writesLastProcessedZxid: true },
          files: {},
        },
        ports: { clock, disk, log: SILENT_LOG, workingMemory: { claim: () => ({ release }) } },
        storage: { space: { makeRoom() {} }, storageFactory: { createDatabase: () => machine.database } },
        metrics: { registry: new MetricsRegistry() },
        snapshots: { onRequest: async () => ({ path: "/data/snapshot.1" }) },
        view: { isServing: () => true },
        restorer: { blocker() {} },
        machine: () => machine,
      }),
    );
    return {
      clock,
      release,
      snapshot: () => backups.snapshot(CALLER),
      restoreNothing: () => backups.restore(CALLER, (async function* () {})(), {}),
    };
  }

  test.each([256, 257, 600])("return a snapshot of %i KiB in chunks that stay valid", async (kib) => {
    const bytes = Buffer.alloc(kib * 1024, "pattern");
    const chunks: Uint8Array[] = [];
    for await (const chunk of (await service(bytes).snapshot()).read()) chunks.push(chunk);
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
  });

  test("have separate rate limits that count only successes, and free the memory of a failed restore", async () => {
    const { snapshot, restoreNothing, clock, release } = service();
    await snapshot();
    for (const waitS of [10, 5]) {
      await expect(snapshot()).rejects.toThrow(`try again in ${waitS} s`);
      await expect(restoreNothing()).rejects.toThrow("has no body");
      await clock.advance(5000);
    }
    await snapshot();
    expect(release).toHaveBeenCalledTimes(2);
  });
});

test("a voter finds the newest series without a call for each part", async () => {
  const [clock, disk] = [new VirtualClock(), newDisk()];
  await disk.makeDirectory("/data");
  for (const part of [0, 1, 2])
    disk.put(`/backups/00000001-000000ff-0000000${part}-aaaaaaaa.zkbackup`, Buffer.of());
  const size = vi.spyOn(disk, "size");
  const gauges: Record<string, () => number> = {};
  const stop = startBackupSchedule(
    partsWithHistory({
      config: {
        backup: { location: "/backups", intervalMs: INTERVAL_MS },
        files: { dataDir: "/data" },
        ensemble: { isDistributed: true },
      },
      ports: { clock, timer: clock, disk, rng: createPrng(1), log: SILENT_LOG },
      metrics: { registry: { registerGauges: (added: object) => Object.assign(gauges, added) } },
      view: { isServing: () => true, serverState: () => "follower", quorum: () => null },
      waits: { isOverloaded: false },
    }),
  );
  onTestFinished(stop);
  for (let minute = 0; minute < 7; minute++) await clock.advance(60_000);
  expect(gauges.backup_newest_series!()).toBe(0xff);
  expect(size.mock.calls.filter(([path]) => path.endsWith(".zkbackup"))).toEqual([]);
});
