// A stop or the next tick arrives while the server looks after its history or its set-aside files.

import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { DirectoryOwner } from "../../../../src/server/disk/directory-owner.ts";
import { SetAsideWatch } from "../../../../src/server/disk/set-aside-watch.ts";
import type { HistoryMaintenance } from "../../../../src/server/history/history-maintenance.ts";
import { watchHistoryStart } from "../../../../src/server/history/history-start.ts";
import { startHistoryMaintenance } from "../../../../src/server/history/maintenance-schedule.ts";
import { WorkShare } from "../../../../src/server/history/work-share.ts";
import { Lazy } from "../../../../src/server/lazy.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { setName } from "../../../../src/storage/set-aside/set-names.ts";
import { combinations } from "../../../support/combinations.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { logBytes, newDisk, openDirectory, recoverZxids } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import type { Overrides } from "../../../support/override.ts";
import {
  newPorts,
  partsWithHistory,
  serverContext,
  serverParts,
} from "../../../support/servers/server-parts.ts";

test("the watch of set-aside files stops after its pending check, and schedules no other", async () => {
  const [clock, disk, lists] = [new VirtualClock(), newDisk(), new HeldCalls()];
  disk.put(
    `/data/version-2/${setName("dropped", 1)}.doubtful`,
    Buffer.from(JSON.stringify({ after: 3, last: 9 })),
  );
  const files = { disk, directory: await openDirectory(disk) };
  const watch = new SetAsideWatch(files, { clock, timer: clock, log: SILENT_LOG }, new DirectoryOwner());
  await watch.load();
  vi.spyOn(disk, "list").mockImplementationOnce((path) => lists.call().then(() => disk.list(path)));
  const stop = watch.start();
  await clock.advance(0);
  const stopped = stop();
  expect(await hasSettled(stopped)).toBe(false);
  await lists.resolve(0);
  expect([await hasSettled(stopped), clock.nextDeadlineMs]).toEqual([true, Infinity]);
});

test("a stop ends the pause between two slices of indexing, and no slice follows", async () => {
  const [clock, slice] = [new VirtualClock(), vi.fn()];
  const share = new WorkShare({ clock, timer: clock }, () => 0);
  const work = share.run(slice).then(() => share.run(slice));
  share.stop();
  expect(await hasSettled(work)).toBe(true);
  expect(slice).toHaveBeenCalledOnce();
});

test("a stop waits for a maintenance whose code is still loading", async () => {
  const [clock, loads, stops] = [new VirtualClock(), new HeldCalls(), new HeldCalls()];
  const machine = newMachine({ database: { lastProcessedZxid: 1 } });
  const { history } = partsWithHistory({ history: { maintenance: { updateIndex() {}, stop: stops.call } } });
  const stop = startHistoryMaintenance(
    serverParts({
      config: { audit: { isEnabled: false, recordsClients: false } },
      ports: { clock, timer: clock },
      machine: () => machine,
    }),
    new Lazy(() => loads.call().then(() => history)),
  );
  await clock.advance(10_000);
  const stopped = stop();
  await loads.resolve(0);
  expect(await hasSettled(stopped)).toBe(false);
  await stops.resolve(0);
  await stopped;
});

test("the start of history is read once at a time, and again after a failure", async () => {
  const [clock, lists] = [new VirtualClock(), new HeldCalls()];
  watchHistoryStart(
    serverContext({
      ports: { clock, timer: clock, disk: { list: lists.call } },
    }),
  );
  for (const read of [0, 1]) {
    await clock.advance(30_000);
    expect(lists.count).toBe(read + 1);
    await lists.reject(read, new Error("failed"));
  }
});

test.each(combinations(["isEnabled", "recordsClients"], [0, 3]))(
  "with %s, writers are saved each second and at a stop after %i s, and a failure is logged once",
  async (setting, seconds) => {
    const [clock, warn] = [new VirtualClock(), vi.fn()];
    const maintenance = {
      saveWriters: vi.fn().mockRejectedValue(new Error("full")),
      stop: vi.fn(),
    } satisfies Overrides<HistoryMaintenance>;
    const stop = startHistoryMaintenance(
      serverParts({
        config: { audit: { isEnabled: false, recordsClients: false, [setting]: true } },
        ports: { clock, timer: clock, log: { warn } },
      }),
      new Lazy(async () => partsWithHistory({ history: { maintenance } }).history),
    );
    await clock.advance(seconds * 1000);
    await stop();
    expect([maintenance.saveWriters, maintenance.stop, warn].map(({ mock }) => mock.calls.length)).toEqual([
      seconds,
      1,
      Math.min(1, seconds),
    ]);
    expect(clock.nextDeadlineMs).toBe(Infinity);
  },
);

test("the pauses of indexing follow the recent load, and a reset of the counter is no lull", async () => {
  let [elapsedMs, requests] = [0, 0];
  const after = vi.fn((_ms: number, resume: () => void) => resume());
  const share = new WorkShare(
    newPorts({ clock: { now: () => ({ elapsedMs }) }, timer: { after } }),
    () => requests,
  );
  for (requests of [5000, 5001, 9000, 300, 301]) {
    elapsedMs += 1000;
    await share.run(() => elapsedMs++);
  }
  expect(after.mock.calls.map(([ms]) => ms)).toEqual([66, 1, 66, 66, 1]);
});

test("the start of history is read again within a second of a purge", async () => {
  const [clock, disk, owner] = [new VirtualClock(), newDisk(), new DirectoryOwner()];
  const { directory } = await recoverZxids(disk);
  disk.put(`${directory.logDir}/log.1`, logBytes([1, 2]));
  watchHistoryStart(
    serverContext({
      ports: { clock, timer: clock, disk },
      storage: { directory, owner },
    }),
  );
  await nextTurn();
  const list = vi.spyOn(disk, "list");
  for (const isPurged of [false, true, false]) {
    list.mockClear();
    if (isPurged) await owner.replace(async () => {});
    await clock.advance(1000);
    expect(list.mock.calls.length > 0).toBe(isPurged);
  }
});
