import { describe, expect, it } from "vitest";
import type { CrashKind, VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../src/base/prng.ts";
import { truncateLog } from "../../src/storage/log/log-truncate.ts";
import { setsOn, zxidsInSet } from "../support/data/set-aside.ts";
import { logBytes, payloadOf, range, recoverZxids, zx } from "../support/data/storage.ts";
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
    for (let [cutAt, isDone] = [0, false]; !isDone; cutAt++) {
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
