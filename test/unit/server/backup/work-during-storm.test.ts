import { expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { startBackupSchedule } from "../../../../src/server/backup/backup-schedule.ts";
import { CrashMarker } from "../../../../src/server/backup/crash-marker.ts";
import { optionalDisksOf } from "../../../../src/server/disk/optional-disks.ts";
import { ReadRound } from "../../../../src/transport/admission/read-round.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { partsWithHistory, serverParts } from "../../../support/servers/server-parts.ts";

it("a call of an optional disk waits for one round, although another follows", async () => {
  const size = vi.fn(async () => 7);
  const round = new ReadRound(0);
  const admission = { round };
  const result = optionalDisksOf(override(newDisk(), { size }), admission).history.size("file");
  await new Promise(setImmediate);
  expect(size).not.toHaveBeenCalled();
  admission.round = new ReadRound(0);
  round.resumeAll();
  expect(await result).toBe(7);
});

it.each([
  [12_000, 15_000],
  [100_000, 60_000],
])("a storm of %i ms delays a scheduled backup by %i ms", async (stormMs, delayMs) => {
  const clock = new VirtualClock();
  const { waits } = serverParts({ waits: { isOverloaded: true } });
  const startsMs = [] as number[];
  const backup = { location: "backups", intervalMs: 3_600_000 };
  const during = vi.spyOn(CrashMarker.prototype, "during").mockImplementation(async () => {
    startsMs.push(clock.now().elapsedMs);
    return backup.intervalMs;
  });
  onTestFinished(() => during.mockRestore());
  const stop = startBackupSchedule(
    partsWithHistory({
      config: { backup, files: { dataDir: "data" } },
      ports: { clock, timer: clock, disk: { size: async () => 0 } },
      metrics: { registry: { registerGauges() {} } },
      view: { isServing: () => true, serverState: () => "leader" },
      waits,
    }),
  );
  await new Promise(setImmediate);
  clock.after(stormMs, () => override(waits, { isOverloaded: false }));
  await clock.advance(120_000);
  await stop();
  expect(startsMs).toEqual([delayMs]);
});
