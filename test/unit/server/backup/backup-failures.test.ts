import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { BackupArchive } from "../../../../src/backup/backup-archive.ts";
import { BackupRun } from "../../../../src/backup/backup-run.ts";
import type { Disk } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { UNLIMITED_MEMORY, type WorkingMemory } from "../../../../src/base/working-memory.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { startBackupSchedule } from "../../../../src/server/backup/backup-schedule.ts";
import { BackupService } from "../../../../src/server/backup/backup-service.ts";
import { checkedSnapshot } from "../../../../src/server/backup/checked-snapshot.ts";
import { ExactSnapshot } from "../../../../src/server/backup/exact-snapshot.ts";
import { serverSource } from "../../../../src/server/backup/server-source.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { newDisk, zx } from "../../../support/data/storage.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { type Overrides, override } from "../../../support/override.ts";
import { assembleServer, CALLER, partsWithHistory } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

describe("a snapshot for a backup", () => {
  test.each([
    [-1, 507],
    [0, 500],
  ])("with %i bytes to spare ends with %i if its write fails, and keeps no memory", async (spare, status) => {
    const { parts, config, machine, storage } = await assembleServer();
    const freeBytes = machine().database.tree.approximateDataBytes + config.storage.preallocateBytes + spare;
    let claims = 0;
    const workingMemory = {
      claim() {
        claims++;
        return { grow() {}, release: () => claims-- };
      },
    } satisfies Overrides<WorkingMemory>;
    vi.spyOn(storage.snapshots, "write").mockRejectedValueOnce(new Error("I/O error"));
    const backups = new BackupService(
      partsWithHistory({ ports: { workingMemory, measureDisk: async () => ({ freeBytes }) } }, parts),
    );
    await expect(backups.snapshot(CALLER)).rejects.toMatchObject({ status });
    expect(claims).toBe(0);
  });

  test("closes its file when the download ends early", async () => {
    const close = vi.fn();
    const disk = {
      openRead: async () => ({ size: 2, read: async () => 1, close }),
    } satisfies Overrides<Disk>;
    const taken = await new BackupService(
      partsWithHistory({ ports: { disk }, snapshots: { onRequest: async () => ({}) } }),
    ).snapshot(CALLER);
    for await (const _chunk of taken.read()) break;
    expect(close).toHaveBeenCalledOnce();
  });

  test.each(["count", "digest"])("is rejected if its %s differs", async (what) => {
    const { machine, ports } = await assembleServer();
    const snapshot = new ExactSnapshot(machine, ports);
    vi.spyOn(snapshot, "digest").mockReturnValue(
      what === "digest" ? { zxid: zx(0), version: 2, treeDigest: new Int64(1, 1) } : undefined,
    );
    const source = checkedSnapshot(snapshot, {
      znodes: machine().database.tree.nodeCount + Number(what === "count"),
    });
    expect(() => {
      while (!source.writeNext(new JuteWriter(), 4096));
    }).toThrow("differs from the tree");
  });

  test("fails with the reason for which its memory was revoked", async () => {
    const { machine, clock } = await assembleServer();
    const claim = vi.fn().mockReturnValue({ grow() {}, release() {} });
    const snapshot = new ExactSnapshot(machine, {
      timer: clock,
      workingMemory: override({ ...UNLIMITED_MEMORY }, { claim }),
    });
    claim.mock.lastCall![1](new Error("revoked"));
    snapshot.close();
    expect(() => snapshot.writeNext(new JuteWriter(), 1)).toThrow("revoked");
  });

  test("is unavailable after a change of role, and on a read-only server", async () => {
    const { parts, machine, view } = await assembleServer();
    const current = vi.fn(machine);
    const source = serverSource(partsWithHistory({ machine: current }, parts));
    const { chunks } = await source.snapshot();
    current.mockReturnValue(newMachine());
    const read = async () => {
      for await (const _chunk of chunks);
    };
    await expect(read()).rejects.toMatchObject({ status: 503 });
    vi.spyOn(view, "serverState").mockReturnValue("read-only");
    await expect(source.checkpoint()).rejects.toMatchObject({ status: 503 });
  });

  test("names its server by the end of a long data directory", async () => {
    const source = serverSource(
      partsWithHistory({ config: { files: { dataDir: `/${"d".repeat(300)}é"1` } } }),
    );
    expect((await source.checkpoint()).servers).toEqual([`${"d".repeat(257)}__1`]);
  });
});

test.each([
  [1, 300_000],
  [3, 1_200_000],
  [20, 86_400_000],
])("%i crashes during backups count as failures, and delay the next by %i ms", async (crashes, delayMs) => {
  const [registerGauges, after] = [vi.fn(), vi.fn(() => () => {})];
  onTestFinished(
    startBackupSchedule(
      partsWithHistory({
        config: { backup: { location: "/backups", intervalMs: 3_600_000 }, files: { dataDir: "/data" } },
        ports: { disk: { size: async () => crashes }, timer: { after }, log: SILENT_LOG },
        metrics: { registry: { registerGauges } },
      }),
    ),
  );
  await nextTurn();
  expect([registerGauges.mock.lastCall![0].backup_failures(), after.mock.calls]).toEqual([
    crashes,
    [[delayMs, expect.any(Function)]],
  ]);
});

test("a first scheduled backup may not begin a branch, and logs its warnings", async () => {
  const [clock, disk, { machine }, warn] = [new VirtualClock(), newDisk(), new CoreHarness(), vi.fn()];
  await disk.makeDirectory("/data");
  vi.spyOn(BackupArchive.prototype, "passwordWarnings").mockReturnValue(["first", "second"]);
  const take = vi.spyOn(BackupRun.prototype, "take");
  await new Promise((ended) =>
    onTestFinished(
      startBackupSchedule(
        partsWithHistory({
          config: { backup: { location: "/backups", intervalMs: 3_600_000 }, files: { dataDir: "/data" } },
          ports: { clock, timer: clock, disk, rng: createPrng(1), log: { warn, info: ended, error: ended } },
          metrics: { registry: { registerGauges() {} } },
          view: { isServing: () => true, serverState: () => "leader", quorum: () => null },
          machine: () => machine,
        }),
      ),
    ),
  );
  expect(warn.mock.calls).toEqual(["first", "second"].map((text) => [{ location: "/backups" }, text]));
  expect(take.mock.lastCall![1].mayBranch).toBe(false);
});
