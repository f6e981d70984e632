// A stop or a further request arrives while a backup, a purge or a check for space is still running.

import { afterEach, describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { startBackupSchedule } from "../../../src/server/backup/backup-schedule.ts";
import { CrashMarker } from "../../../src/server/backup/crash-marker.ts";
import { DirectoryOwner } from "../../../src/server/disk/directory-owner.ts";
import { startPurgeSchedule } from "../../../src/server/disk/purge-schedule.ts";
import { SpaceKeeper } from "../../../src/server/disk/space-keeper.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { newDisk } from "../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";
import {
  dataDirectory,
  newPorts,
  partsWithHistory,
  storageConfig,
} from "../../support/servers/server-parts.ts";

const INTERVAL_MS = 1000;

afterEach(() => void vi.restoreAllMocks());

function keeperOf(clock: VirtualClock, runs: HeldCalls, owner = new DirectoryOwner()): SpaceKeeper {
  const measureDisk = () => runs.call().then(() => ({ freeBytes: 900_000, totalBytes: 1_000_000 }));
  const disk = newDisk();
  disk.put("/data/log.1", Buffer.of(1));
  return new SpaceKeeper(
    storageConfig({ purgeIntervalMs: 1, purgeRetainCount: 3, historyKeep: null }),
    newPorts({ disk, clock, timer: clock, log: SILENT_LOG, measureDisk }),
    dataDirectory(),
    owner,
  );
}

/** Each starts a schedule and returns the function that stops it. */
const SCHEDULES: Record<string, (clock: VirtualClock, runs: HeldCalls) => () => Promise<void>> = {
  backups(clock, runs) {
    vi.spyOn(CrashMarker.prototype, "during").mockImplementation(() => runs.call().then(() => INTERVAL_MS));
    return startBackupSchedule(
      partsWithHistory({
        config: { backup: { location: "/backups", intervalMs: INTERVAL_MS }, files: { dataDir: "/data" } },
        ports: { clock, timer: clock, disk: newDisk() },
        metrics: { registry: { registerGauges() {} } },
        view: { isServing: () => true, serverState: () => "leader" },
        waits: { isOverloaded: false },
      }),
    );
  },
  purges: (timer, runs) =>
    startPurgeSchedule({
      timer,
      log: SILENT_LOG,
      intervalMs: INTERVAL_MS,
      purge: () => runs.call().then(() => ({ removed: [], damaged: [] })),
    }),
  "checks for space"(clock, runs) {
    const keeper = keeperOf(clock, runs);
    keeper.start({ snapshotBytes: () => 100, startSnapshot() {}, warned() {} });
    return () => keeper.stop();
  },
};

describe.each(Object.entries(SCHEDULES))("scheduled %s", (_name, start) => {
  test.each([1, 2, 3])("do not overlap, and a stop waits for run %i and starts no other", async (last) => {
    const [clock, runs] = [new VirtualClock(), new HeldCalls()];
    const stop = start(clock, runs);
    const startedAfterIntervals = async (): Promise<number> => {
      await clock.advance(3 * INTERVAL_MS);
      await nextTurn();
      return runs.count;
    };
    for (let run = 1; run <= last; run++) {
      expect(await startedAfterIntervals()).toBe(run);
      if (run < last) await runs.resolve(run - 1);
    }

    const stopped = stop();

    expect(await hasSettled(stopped)).toBe(false);
    await runs.resolve(last - 1);
    expect(await hasSettled(stopped)).toBe(true);
    expect(await startedAfterIntervals()).toBe(last);
  });
});

test.each([1, 2])("an install makes its own room after %i pending checks that need none", async (pending) => {
  const [runs, owner] = [new HeldCalls(), new DirectoryOwner()];
  const cleanUp = vi.spyOn(owner, "cleanUp");
  const keeper = keeperOf(new VirtualClock(), runs, owner);
  for (let check = 0; check < pending; check++) void keeper.makeRoom();

  const purgesBeforeInstall = keeper.replacing(200_000, async () => cleanUp.mock.calls.length);

  await nextTurn();
  for (let check = 0; check < runs.count; check++) await runs.resolve(check);
  expect(await purgesBeforeInstall).toBe(1);
});

test.each<[string, () => Promise<void>]>([
  ["successful", () => Promise.resolve()],
  ["failed", () => Promise.reject(new Error("no room"))],
])("a %s backup ends only when its crash marker is gone", async (_name, backup) => {
  const [disk, removals] = [newDisk(), new HeldCalls()];
  disk.put("/data/myid", Buffer.from("1"));
  const remove = disk.remove.bind(disk);
  vi.spyOn(disk, "remove").mockImplementation((path) => removals.call().then(() => remove(path)));
  const marker = new CrashMarker(disk, "/data");

  const ended = marker.during(backup);

  expect([await hasSettled(ended), await marker.crashes()]).toEqual([false, 1]);
  await removals.resolve(0);
  expect([await hasSettled(ended), await marker.crashes()]).toEqual([true, 0]);
});
