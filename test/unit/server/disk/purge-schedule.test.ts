import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { HOUR_MS } from "../../../../src/monitor/health/units.ts";
import { DirectoryOwner } from "../../../../src/server/disk/directory-owner.ts";
import { purgeIfNearlyFull, startPurges } from "../../../../src/server/disk/purge-schedule.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { dataDirectory, newPorts, storageConfig } from "../../../support/servers/server-parts.ts";

const DIRECTORY = dataDirectory("/snapshots", "/logs");
const spyOnPurges = () =>
  vi.spyOn(DirectoryOwner.prototype, "cleanUp").mockResolvedValue({ removed: [], damaged: [] });

afterEach(() => void vi.restoreAllMocks());

test.each([
  [0, null, 0],
  [0, {}, 5],
  [2, null, 3],
  [2, {}, 3],
])(
  "an interval of %i hours with the history %j purges %i times in four hours",
  async (hours, historyKeep, count) => {
    const [clock, purge] = [new VirtualClock(), spyOnPurges()];
    const stop = startPurges(
      storageConfig({ purgeIntervalMs: hours * HOUR_MS, historyKeep }),
      newPorts({ clock, timer: clock }),
      DIRECTORY,
      new DirectoryOwner(),
    );
    await nextTurn();
    await clock.advance(4.5 * HOUR_MS);
    await stop();
    expect(purge).toHaveBeenCalledTimes(count);
  },
);

test.each([
  ["/snapshots", 1, 1],
  ["/logs", 1, 1],
  ["/other", 1, 0],
  ["/logs", 0, 0],
])("if %s is full and the interval is %i, a start purges %i times", async (full, purgeIntervalMs, count) => {
  const purge = spyOnPurges();
  const measureDisk = async (folder: string) => ({ freeBytes: folder === full ? 1 : 1e9, totalBytes: 1e9 });
  await purgeIfNearlyFull(
    storageConfig({ purgeIntervalMs, historyKeep: null }),
    newPorts({ measureDisk }),
    DIRECTORY,
  );
  expect(purge).toHaveBeenCalledTimes(count);
});
