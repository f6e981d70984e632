import { describe, expect, it } from "vitest";
import type { CrashKind, VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../src/base/prng.ts";
import { SetAside } from "../../src/storage/set-aside/set-aside.ts";
import { setName } from "../../src/storage/set-aside/set-names.ts";
import { completeInstall, installSnapshot } from "../../src/storage/snapshot/snapshot-install.ts";
import { SnapshotStore } from "../../src/storage/snapshot/snapshot-store.ts";
import { setsOn, zxidsInSet } from "../support/data/set-aside.ts";
import {
  openDirectory,
  payloadOf,
  range,
  recoverZxids,
  TURNS,
  ZxidDatabase,
  zx,
} from "../support/data/storage.ts";
import { HISTORY_LAST, openLog, writeHistory } from "../support/data/storage-history.ts";

/**
 * The power fails at every write boundary while a leader's snapshot replaces this server's data. Recovery must find
 * either the complete old state or the leader's complete state, never a mix. In the second case, one set must hold the
 * whole old history and report it.
 */

const EPOCH_2 = 0x2_0000_0000;

interface Scenario {
  readonly name: string;
  /** Zxids of the leader's history. */
  readonly leader: readonly number[];
  /** The server's own snapshots. */
  readonly snapshots: readonly number[];
}

const SCENARIOS: Scenario[] = [
  {
    name: "the leader is ahead, in its own epoch",
    leader: [...range(1, 50), ...range(EPOCH_2 + 1, EPOCH_2 + 5)],
    snapshots: [0, 20, 40, 60],
  },
  { name: "the leader does not have the last txns", leader: range(1, 45), snapshots: [0, 20, 40, 60] },
  { name: "there is no snapshot at or below the leader's", leader: range(1, 7), snapshots: [20, 40, 60] },
  { name: "the leader is where this server is", leader: range(1, HISTORY_LAST), snapshots: [0, 20, 60] },
];

/** The leader's txns are distinguished by their data. */
function leaderDatabase(zxids: readonly number[]): ZxidDatabase {
  const database = new ZxidDatabase();
  for (const zxid of zxids) database.txns.set(zxid, Buffer.from(`leader's ${zxid}`).toString("hex"));
  database.snapshotLoaded(zx(zxids.at(-1)!));
  return database;
}

async function build({ snapshots }: Scenario): Promise<VirtualDisk> {
  const { disk, directory } = await writeHistory(snapshots);
  if (!snapshots.includes(0)) await disk.remove(`${directory.snapDir}/snapshot.0`);
  await disk.syncDirectory(directory.snapDir);
  return disk;
}

/** Recovers as a server does at startup, which first completes a pending installation. */
async function start(disk: VirtualDisk) {
  const directory = await openDirectory(disk);
  await completeInstall({ disk, directory });
  return await recoverZxids(disk, { directory });
}

async function install(disk: VirtualDisk, leader: ZxidDatabase): Promise<void> {
  const directory = await openDirectory(disk);
  const store = new SnapshotStore({ disk, timer: TURNS, directory: directory.snapDir, sliceBytes: 256 });
  const set = new SetAside({ disk, directory }, setName("dropped", 0));
  const drop = { state: "doubtful", after: zx(0), last: zx(HISTORY_LAST) } as const;
  await installSnapshot({ disk, directory, store, source: leader.snapshotSource(), set, drop });
}

/** Returns whether the installation was done before the power failed. */
async function installWithCut(scenario: Scenario, kind: CrashKind, cutAt: number): Promise<boolean> {
  const rng = createPrng(cutAt + 1);
  const disk = (await build(scenario)).reboot("kept", rng);
  const leader = leaderDatabase(scenario.leader);
  disk.cutPowerAt(disk.changes + cutAt);
  const isDone = await install(disk, leader).then(
    () => true,
    () => false,
  );
  // A second power failure, while the restart completes the interrupted installation.
  const second = disk.reboot(kind, rng);
  second.cutPowerAt(second.changes + (cutAt % 4));
  await start(second).catch(() => undefined);
  const rebooted = second.reboot(kind, rng);
  const { target, lastZxid, logTail, directory } = await start(rebooted);
  const isLeaders = [...target.txns.values()].some((hex) =>
    Buffer.from(hex, "hex").toString().startsWith("leader"),
  );
  if (isDone) expect(isLeaders).toBe(true);
  expect(setsOn(rebooted).map(({ state }) => state)).toEqual(isLeaders ? ["doubtful"] : []);
  if (isLeaders) {
    expect(await zxidsInSet(rebooted, setsOn(rebooted)[0]!)).toEqual(range(1, HISTORY_LAST));
    expect(target.txns).toEqual(leader.txns);
    expect(lastZxid).toBe(scenario.leader.at(-1));
  } else {
    expect([...target.txns.keys()].sort((a, b) => a - b)).toEqual(range(1, HISTORY_LAST));
    expect(lastZxid).toBe(HISTORY_LAST);
  }
  // The server must keep working afterwards.
  const log = openLog(rebooted, { directory, logTail });
  log.append(zx(lastZxid + 1), payloadOf(lastZxid + 1));
  await log.close();
  const after = await start(rebooted.reboot("lost", rng));
  expect(after.lastZxid).toBe(lastZxid + 1);
  expect(after.target.txns.size).toBe(target.txns.size + 1);
  return isDone;
}

describe.each(SCENARIOS)("a power failure at every write boundary of an installation: $name", (scenario) => {
  it.each<CrashKind>(["lost", "kept", "torn", "reordered"])("unsynced writes %s", async (kind) => {
    let cuts = 0;
    while (!(await installWithCut(scenario, kind, cuts))) cuts++;
    expect(cuts).toBeGreaterThan(4);
  });
});

it("keeps the old state if the marker cannot be written", async () => {
  const disk = (await build(SCENARIOS[0]!)).reboot("kept");
  disk.inject({ operation: "create", path: /doubtful$/, code: "EIO" });
  await expect(install(disk, leaderDatabase([99]))).rejects.toMatchObject({ code: "EIO" });
  expect(disk.paths().filter((path) => path.includes("install."))).toEqual([]);
  expect((await start(disk.reboot("kept"))).lastZxid).toBe(HISTORY_LAST);
});

it("marks the set if the snapshot's final name has become durable before the marker's", async () => {
  const disk = (await build(SCENARIOS[0]!)).reboot("kept");
  await install(disk, leaderDatabase([99]));
  const marker = disk.paths().find((path) => path.endsWith(".doubtful"))!;
  await disk.rename(marker, marker.replace("dropped.", "install.dropped."));
  const rebooted = disk.reboot("kept");
  await start(rebooted);
  expect(setsOn(rebooted.reboot("lost")).map(({ state }) => state)).toEqual(["doubtful"]);
});

it("changes nothing if no installation is pending", async () => {
  const disk = await build(SCENARIOS[0]!);
  const before = disk.changes;
  expect(
    await completeInstall({ disk: disk.reboot("kept"), directory: await openDirectory(disk.reboot("kept")) }),
  ).toBeUndefined();
  expect(disk.changes).toBe(before);
});
