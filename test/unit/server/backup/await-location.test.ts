// Starting a process copies the server's page tables, which pauses it for longer the larger its tree is.
import { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { startBackupSchedule } from "../../../../src/server/backup/backup-schedule.ts";
import { LastBackup } from "../../../../src/server/backup/last-backup.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { partsWithHistory } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

/** A follower that has already seen a backup. */
async function follower() {
  const clock = new VirtualClock();
  const disk = newDisk();
  const list = vi.spyOn(disk, "list");
  const found = vi.spyOn(LastBackup.prototype, "nameIn").mockResolvedValue("a backup");
  const stop = startBackupSchedule(
    partsWithHistory({
      config: {
        backup: { location: "/backups.d/zk", intervalMs: 3_600_000 },
        ensemble: { isDistributed: true },
        files: { dataDir: "/data" },
      },
      ports: { clock, timer: clock, disk, measureDisk: async () => ({ freeBytes: 1 }) },
      metrics: { registry: { registerGauges() {} } },
      view: { isServing: () => true, serverState: () => "follower" },
      waits: { isOverloaded: false },
    }),
  );
  onTestFinished(stop);
  await vi.waitFor(() => expect(found).toHaveBeenCalled());
  const spawn = vi.spyOn(ChildProcess.prototype as ChildProcess & { spawn(): unknown }, "spawn");
  const look = async (): Promise<void> => {
    list.mockClear();
    await clock.advance(60_000);
    // One listing opens the location, and the other reads its parts.
    await vi.waitFor(() => expect(list).toHaveBeenCalledTimes(2));
  };
  const children = () => spawn.mock.contexts as ChildProcess[];
  return { look, stop, children };
}

describe.runIf(process.platform === "linux")("a voter that watches a backup directory", () => {
  test("starts one process for all its listings, and ends it when it stops", async () => {
    const { look, stop, children } = await follower();
    for (let i = 0; i < 3; i++) await look();
    expect(children()).toHaveLength(1);
    await Promise.all([once(children()[0]!, "exit"), stop()]);
  });

  test("replaces that process if it is killed", async () => {
    const { look, children } = await follower();
    await look();
    const [first] = children();
    expect(first!.kill("SIGKILL")).toBe(true);
    await once(first!, "exit");
    await look();
    expect(children()).toHaveLength(2);
  });
});
