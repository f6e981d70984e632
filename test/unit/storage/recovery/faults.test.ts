import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { DIGEST_VERSION } from "../../../../src/core/tree/digest.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { encodeTxn } from "../../../../src/protocol/txn.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { truncateLog } from "../../../../src/storage/log/log-truncate.ts";
import { TxnLog } from "../../../../src/storage/log/txn-log.ts";
import { recover } from "../../../../src/storage/recovery/recovery.ts";
import { SnapshotStore } from "../../../../src/storage/snapshot/snapshot-store.ts";
import { StartRejectedError } from "../../../../src/storage/start-rejected-error.ts";
import {
  cleanTail,
  contentsOf,
  logBytes,
  newDisk,
  openDirectory,
  payloadOf,
  range,
  recoverZxids,
  scanLog,
  TURNS,
  vectorDisk,
  ZxidDatabase,
  zx,
} from "../../../support/data/storage.ts";
import { createBody, logged, newDatabase } from "../../../support/data/tree.ts";

const DIR = "/data/version-2";

/** Appends to the disk's log, one `commit` at a time. The last commit may not complete. */
async function write(disk: VirtualDisk, ...batches: readonly (readonly number[])[]): Promise<void> {
  const { logTail, directory } = await recoverZxids(disk);
  const clock = new VirtualClock();
  const log = new TxnLog({ disk, clock, directory: DIR, after: logTail, preAllocBytes: 4096 });
  for (const zxids of batches) {
    for (const zxid of zxids) log.append(zx(zxid), payloadOf(zxid));
    await log.commit();
  }
  await directory.release();
}

async function lastOf(disk: VirtualDisk): Promise<number> {
  const { lastZxid, directory } = await recoverZxids(disk);
  await directory.release();
  return lastZxid;
}

async function rejection(disk: VirtualDisk, recovering: () => Promise<unknown>): Promise<StartRejectedError> {
  const before = contentsOf(disk);
  const error = await recovering().catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(StartRejectedError);
  expect(contentsOf(disk)).toEqual(before);
  return error as StartRejectedError;
}

it("F40: the last txn of an epoch and the first of the next one are in one file", async () => {
  const disk = newDisk();
  const last = makeZxid(1, 0xffff_fffe);
  const before = new ZxidDatabase();
  before.zxid = last - 2;
  const directory = await openDirectory(disk);
  await new SnapshotStore({ disk, timer: TURNS, directory: DIR }).write(before.snapshotSource());
  const log = new TxnLog({
    disk,
    clock: new VirtualClock(),
    directory: DIR,
    after: cleanTail(last - 2),
    preAllocBytes: 4096,
  });
  const zxids = [last - 1, last, makeZxid(2, 1), makeZxid(2, 2)];
  for (const zxid of zxids) {
    log.append(zx(zxid), payloadOf(zxid));
    await log.commit();
  }
  await directory.release();
  const names = disk.paths().filter((path) => path.includes("/log."));
  expect(names).toEqual([`${DIR}/log.1fffffffd`]);
  expect(scanLog(disk.get(names[0]!)!).records.map(({ zxid }) => zxid)).toEqual(zxids);
  expect(await lastOf(disk)).toBe(makeZxid(2, 2));
});

describe("F57: a torn last record on k of three servers, after a power failure", () => {
  it.each([1, 2, 3])(
    "F57: k = %i: txns that a quorum had synced are on a quorum, and all servers start",
    async (k) => {
      const after: VirtualDisk[] = [];
      for (const server of [1, 2, 3]) {
        const disk = newDisk(server);
        await write(disk, range(1, 10), [11]);
        // On k of them the power fails between the write of 11 and its sync. Part of the record has reached the disk.
        if (server <= k) {
          const path = `${DIR}/log.1`;
          const last = scanLog(disk.get(path)!).records.at(-1)!;
          disk.put(path, Buffer.from(disk.get(path)!).fill(0, last.offset + 40));
        }
        after.push(disk.reboot("lost"));
      }
      const ends: number[] = [];
      for (const disk of after) ends.push(await lastOf(disk));
      expect(ends).toEqual([1, 2, 3].map((at) => (at <= k ? 10 : 11)));
      // It was acknowledged if two had synced it, and then any two servers include one that has it.
      if (k === 1) for (const away of [0, 1, 2]) expect(ends.filter((_, at) => at !== away)).toContain(11);
      // The first append removes the torn tail, and the log continues.
      for (const [at, disk] of after.entries()) {
        await write(disk, range(ends[at]! + 1, 14));
        expect(await lastOf(disk.reboot("lost"))).toBe(14);
      }
    },
  );

  it("F57: synced txns survive, whichever parts of the unsynced write have reached the disk", async () => {
    for (let seed = 1; seed <= 40; seed++) {
      const disk = newDisk(seed);
      await write(disk, range(1, 10));
      // The failure comes one disk change later each time: during the write, after it, and before the sync.
      disk.cutPowerAt(disk.changes + (seed % 3));
      await write(disk, range(11, 30)).catch(() => undefined);
      expect(await lastOf(disk.reboot("torn", createPrng(seed)))).toBeGreaterThanOrEqual(10);
    }
  });
});

describe("F58: a corrupt record in the middle of a log", () => {
  it("F58: the start fails with the file and offset, and no byte is changed", async () => {
    const disk = newDisk();
    await write(disk, range(1, 20));
    const path = `${DIR}/log.1`;
    const { records } = scanLog(disk.get(path)!);
    const bytes = Buffer.from(disk.get(path)!);
    bytes[records[9]!.offset + 40]! ^= 1;
    disk.put(path, bytes);
    const refused = await rejection(disk, () => recoverZxids(disk));
    expect(refused).toMatchObject({ reason: "log-corrupt", file: path, offset: records[9]!.offset });
    expect(refused.message).toContain("Txns up to 0x9 are readable");
  });

  it("F58: a wrong end byte or a zero length is not treated as the end of the log (storage-formats 2.6)", async () => {
    for (const damage of ["end byte", "length"]) {
      const disk = newDisk();
      await write(disk, range(1, 20));
      const path = `${DIR}/log.1`;
      const { records } = scanLog(disk.get(path)!);
      const bytes = Buffer.from(disk.get(path)!);
      if (damage === "end byte") bytes[records[10]!.offset - 1] = 0;
      else bytes.writeInt32BE(0, records[9]!.offset + 8);
      disk.put(path, bytes);
      expect((await rejection(disk, () => recoverZxids(disk))).reason).toBe("log-corrupt");
    }
  });
});

describe("F59: the newest snapshot is corrupt, and an older one and logs exist", () => {
  const open = async (disk: VirtualDisk) => {
    const directory = await openDirectory(disk);
    try {
      return await recover({ disk, directory, createTarget: () => newDatabase() });
    } finally {
      await directory.release();
    }
  };
  const damage = (disk: VirtualDisk, name: string): void => {
    const bytes = Buffer.from(disk.get(`${DIR}/${name}`)!);
    bytes[bytes.length >> 1]! ^= 1;
    disk.put(`${DIR}/${name}`, bytes);
  };

  it("F59: the log after the older one yields the same tree (Apache's standalone-fuzzy)", async () => {
    const whole = await open(vectorDisk("standalone-fuzzy"));
    const disk = vectorDisk("standalone-fuzzy");
    damage(disk, "snapshot.4f2");
    const { lastZxid, skippedSnapshots, target } = await open(disk);
    expect(skippedSnapshots.map(({ zxid }) => zxid)).toEqual([0x4f2]);
    expect(lastZxid).toBe(whole.lastZxid);
    expect(target.mismatches).toEqual([]);
    expect(target.tree.treeDigest()).toEqual(whole.target.tree.treeDigest());
  });

  it("F59: the start fails if the log after the older one has a gap (Apache's ensemble/s1)", async () => {
    expect((await open(vectorDisk("ensemble/s1"))).snapshotZxid).toBe(makeZxid(1, 0x20));
    const disk = vectorDisk("ensemble/s1");
    damage(disk, "snapshot.100000020");
    const refused = await rejection(disk, () => open(disk));
    expect(refused.reason).toBe("log-gap");
    expect(refused.message).toContain("0x0 is followed by 0x100000021");
    expect(refused.message).toContain("snapshot.100000020");
    // The same applies if it is missing.
    await disk.remove(`${DIR}/snapshot.100000020`);
    expect((await rejection(disk, () => open(disk))).reason).toBe("log-gap");
  });
});

describe("F59: txns that only the newest snapshot holds, followed by a new epoch", () => {
  const EPOCH_2 = makeZxid(2, 0);
  const HISTORY = [...range(1, 50), EPOCH_2 + 1, EPOCH_2 + 2];
  /** With its digest, as a leader with the complete history proposes it. */
  const txns = (isDigested: boolean): Map<number, Uint8Array> => {
    const leader = newDatabase();
    return new Map(
      HISTORY.map((zxid) => {
        const txn = logged(zxid, createBody(`/n${zxid.toString(16)}`, null, { parentCVersion: zxid % 1000 }));
        leader.applyTxn(txn, NO_CHANGE_SINK);
        const digest = { version: DIGEST_VERSION, treeDigest: leader.tree.treeDigest() };
        return [zxid, encodeTxn(isDigested ? { ...txn, digest } : txn)];
      }),
    );
  };

  /**
   * An Apache learner that had `had` and received a snapshot of the leader's txns up to `snapshot`, which is now
   * damaged.
   */
  async function damaged(had: number, snapshot: number, isDigested: boolean): Promise<VirtualDisk> {
    const disk = newDisk();
    await disk.makeDirectory(DIR);
    const bytes = txns(isDigested);
    const store = new SnapshotStore({ disk, timer: TURNS, directory: DIR });
    for (const last of [0, snapshot]) {
      const database = newDatabase();
      for (const zxid of HISTORY) if (zxid <= last) database.replay(bytes.get(zxid)!);
      database.tree.lastProcessedZxid = zx(last);
      await store.write(database.snapshotSource());
    }
    const log = HISTORY.filter((zxid) => zxid <= had || zxid > EPOCH_2);
    disk.put(
      `${DIR}/log.1`,
      logBytes(log, (zxid) => bytes.get(zxid)!),
    );
    const name = `${DIR}/snapshot.${snapshot.toString(16)}`;
    disk.put(name, Buffer.from(disk.get(name)!.subarray(0, 200)));
    return disk.reboot("kept");
  }

  const open = async (disk: VirtualDisk) => {
    const directory = await openDirectory(disk);
    try {
      return await recover({ disk, directory, createTarget: () => newDatabase() });
    } finally {
      await directory.release();
    }
  };

  it.each([
    ["with digests", 50, true],
    ["without", 50, false],
    ["of the zxid at which the epoch begins", EPOCH_2, true],
    ["of the zxid at which the epoch begins, without digests", EPOCH_2, false],
  ])("F59: the start fails: %s", async (_, snapshot, isDigested) => {
    const disk = await damaged(10, snapshot, isDigested);
    const refused = await rejection(disk, () => open(disk));
    expect(refused.reason).toBe("log-gap");
    expect(refused.message).toContain("0xa is followed by 0x200000001");
    expect(refused.message).toContain(`snapshot.${snapshot.toString(16)}`);
  });

  it("F59: matching digests prove that nothing is missing", async () => {
    const disk = await damaged(50, EPOCH_2, true);
    const { lastZxid, target } = await open(disk);
    expect([lastZxid, target.mismatches]).toEqual([EPOCH_2 + 2, []]);
  });
});

describe("a leader whose default charset is ASCII has computed the digests of the second epoch", () => {
  const ZXIDS = [makeZxid(1, 1), makeZxid(1, 2), makeZxid(2, 1), makeZxid(2, 2)];

  it.each([
    ["a complete log has no gap", ZXIDS, undefined],
    ["a complete log replaces a damaged snapshot between the epochs", ZXIDS, undefined],
    ["a missing end of the first epoch is still found", ZXIDS.toSpliced(1, 1), ZXIDS[0]],
  ])("%s", async (title, kept, gapAfter) => {
    const utf8 = newDatabase();
    const ascii = newDatabase();
    const records = ZXIDS.map((zxid, at) => {
      const create = (top: string) =>
        logged(zxid, createBody(at === 0 ? top : `${top}/n${at}`, null, { parentCVersion: at || 1 }));
      utf8.applyTxn(create("/é日"), NO_CHANGE_SINK);
      ascii.applyTxn(create("/??"), NO_CHANGE_SINK);
      const treeDigest = (at < 2 ? utf8 : ascii).tree.treeDigest();
      return encodeTxn({ ...create("/é日"), digest: { version: DIGEST_VERSION, treeDigest } });
    });
    const disk = newDisk();
    const options = { disk, directory: await openDirectory(disk), createTarget: () => newDatabase() };
    await recover(options);
    disk.put(
      `${DIR}/log.100000001`,
      logBytes(kept, (zxid) => records[ZXIDS.indexOf(zx(zxid))]!),
    );
    if (title.includes("damaged")) disk.put(`${DIR}/snapshot.200000000`, Buffer.alloc(100, 1));
    const { lastZxid, epochGap } = await recover(options);
    expect([lastZxid, epochGap?.after]).toEqual([ZXIDS[3], gapAfter]);
  });
});

describe("F66: the power fails during log truncation", () => {
  it("F66: the log has either its whole old tail or the truncation, and a second truncation completes it", async () => {
    const ends = new Set<number>();
    for (let cutAt = 0; ; cutAt++) {
      const disk = newDisk();
      await write(disk, range(1, 10));
      const directory = await openDirectory(disk);
      disk.cutPowerAt(disk.changes + cutAt);
      const isDone = await truncateLog({ disk, directory, zxid: zx(6) }).then(
        () => true,
        () => false,
      );
      const next = disk.reboot("lost");
      const last = await lastOf(next);
      ends.add(last);
      expect(isDone ? [6] : [6, 10]).toContain(last);
      const again = await openDirectory(next);
      await truncateLog({ disk: next, directory: again, zxid: zx(6) });
      await again.release();
      expect(await lastOf(next.reboot("lost"))).toBe(6);
      if (isDone) break;
    }
    expect([...ends]).toContain(10);
  });
});
