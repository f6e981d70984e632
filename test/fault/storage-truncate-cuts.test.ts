import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../sim/virtual/virtual-clock.ts";
import { type CrashKind, VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../src/base/prng.ts";
import { LOG_HEADER_BYTES } from "../../src/storage/log/log-format.ts";
import { truncateLog } from "../../src/storage/log/log-truncate.ts";
import { setsOn, zxidsInSet } from "../support/data/set-aside.ts";
import { logBytes, openDirectory, payloadOf, range, recoverZxids, zx } from "../support/data/storage.ts";
import { HISTORY_LAST, writeHistory } from "../support/data/storage-history.ts";

/**
 * The power fails at every write boundary of a truncation. Recovery must find a prefix of the old history that reaches
 * at least the truncation point, and exactly that point once the truncation was acknowledged. As soon as
 * a txn is missing, a set must hold the whole old history and report it.
 */

async function expectSetAside(disk: VirtualDisk): Promise<void> {
  const set = setsOn(disk).find(({ state }) => state === "doubtful");
  expect(await zxidsInSet(disk, set!)).toEqual(range(1, HISTORY_LAST));
}

async function truncateWithCut(seed: number, kind: CrashKind, to: number, cutAt: number): Promise<boolean> {
  const rng = createPrng(seed);
  const disk = (await writeHistory([20, 40, 50], 5)).disk.reboot("kept", rng);
  const { directory } = await recoverZxids(disk);
  const drop = { state: "doubtful", after: zx(to), last: zx(HISTORY_LAST) } as const;
  disk.cutPowerAt(disk.changes + cutAt);
  const isDone = await truncateLog({ disk, directory, zxid: zx(to), drop }).then(
    () => true,
    () => false,
  );
  const rebooted = disk.reboot(kind, rng);
  const { lastZxid, target, directory: again } = await recoverZxids(rebooted);
  expect([...target.txns.keys()].sort((a, b) => a - b)).toEqual(range(1, lastZxid));
  if (lastZxid < HISTORY_LAST) await expectSetAside(rebooted);
  if (isDone) {
    expect(lastZxid).toBe(to);
    return true;
  }
  expect(lastZxid).toBeGreaterThanOrEqual(to);
  // The leader repeats the truncation after the restart.
  await truncateLog({ disk: rebooted, directory: again, zxid: zx(to), drop });
  const last = rebooted.reboot("lost", rng);
  await expectSetAside(last);
  const after = await recoverZxids(last);
  expect(after.lastZxid).toBe(to);
  expect([...after.target.txns.keys()].sort((a, b) => a - b)).toEqual(range(1, to));
  return false;
}

describe("F25, F66: a power failure at every write boundary of a truncation", () => {
  it.each<CrashKind>(["lost", "kept", "torn", "reordered"])("unsynced writes %s", async (kind) => {
    for (const to of [58, 45, 44, 21, 7]) {
      let cuts = 0;
      while (!(await truncateWithCut(to * 100 + cuts, kind, to, cuts))) cuts++;
      expect(cuts).toBeGreaterThanOrEqual(2);
    }
  });
});

describe("a power failure at every write boundary of a truncation in pieces", () => {
  const large = (zxid: number) => payloadOf(zxid, Buffer.alloc(20_000, zxid));
  const drop = { state: "doubtful", after: zx(46), last: zx(HISTORY_LAST) } as const;

  it.each<CrashKind>(["lost", "kept", "reordered"])("unsynced writes %s", async (kind) => {
    const lengths = new Set<number>();
    for (let cutAt = 0, isDone = false; !isDone; cutAt++) {
      const rng = createPrng(cutAt);
      const { disk, directory } = await writeHistory([20, 40]);
      disk.put(`${directory.logDir}/log.2e`, logBytes(range(46, HISTORY_LAST), large));
      disk.capacityBytes = disk.usedBytes + 100_000;
      disk.cutPowerAt(disk.changes + cutAt);
      isDone = await truncateLog({ disk, directory, zxid: zx(46), drop }).then(
        () => true,
        () => false,
      );
      const rebooted = disk.reboot(kind, rng);
      rebooted.capacityBytes = disk.capacityBytes;
      const { lastZxid, directory: again } = await recoverZxids(rebooted);
      lengths.add(lastZxid);
      if (lastZxid < HISTORY_LAST) await expectSetAside(rebooted);
      await truncateLog({ disk: rebooted, directory: again, zxid: zx(46), drop });
      const last = rebooted.reboot("lost", rng);
      await expectSetAside(last);
      expect(setsOn(last).filter(({ state }) => state !== undefined)).toHaveLength(1);
      expect((await recoverZxids(last)).lastZxid).toBe(46);
    }
    expect(lengths.size).toBeGreaterThan(3);
  });
});

describe.each(["uncommitted", "doubtful"] as const)(
  "concurrent flushes of two directories, for %s txns",
  (state) => {
    /** Runs a truncation whose flushes end in the order that the seed selects. */
    async function truncate(source: VirtualDisk, to: number, seed: number, cutAt: number) {
      const clock = new VirtualClock();
      const rng = createPrng(seed);
      const delay = async (operation: string): Promise<void> => {
        if (operation.startsWith("sync"))
          await new Promise<void>((done) => clock.after(1 + rng.below(9), done));
      };
      const disk = new VirtualDisk({ rng, delay });
      for (const path of source.paths())
        disk.put(path.replace(/^\/data(?=.*log\.)/, "/logs"), source.get(path)!);
      const directory = await clock.runUntil(openDirectory(disk, "/data", "/logs"));
      disk.cutPowerAt(disk.changes + cutAt);
      const drop = { state, after: zx(to), last: zx(HISTORY_LAST) };
      await clock.runUntil(
        truncateLog({ disk, directory, zxid: zx(to), drop }).catch(({ code }) => expect(code).toBe("EPOWER")),
      );
      const isDone = !disk.isOff;
      const rebooted = disk.reboot("lost");
      const merged = new VirtualDisk({ rng });
      for (const path of rebooted.paths()) merged.put(path.replace("/logs", "/data"), rebooted.get(path)!);
      return { isDone, disk: merged };
    }

    it.each([58, 45])("a power failure during a truncation to %i destroys no txn", async (to) => {
      const source = (await writeHistory([20, 40])).disk;
      const records = logBytes(range(to + 1, HISTORY_LAST), payloadOf).subarray(LOG_HEADER_BYTES);
      for (const seed of range(1, 8)) {
        for (let cutAt = 0; ; cutAt++) {
          const { isDone, disk } = await truncate(source, to, seed, cutAt);
          const { lastZxid } = await recoverZxids(disk);
          expect(isDone ? [to] : [to, HISTORY_LAST]).toContain(lastZxid);
          expect(disk.paths().some((path) => Buffer.from(disk.get(path)!).includes(records))).toBe(true);
          const marked = setsOn(disk).find((set) => set.state === state);
          if (isDone || (state === "doubtful" && (lastZxid === to || marked !== undefined)))
            expect(await zxidsInSet(disk, marked!)).toEqual(range(1, HISTORY_LAST));
          if (isDone) break;
        }
      }
    });
  },
);
