import { describe, expect, it } from "vitest";
import type { CrashKind, VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { SetAside } from "../../src/storage/set-aside/set-aside.ts";
import { setName } from "../../src/storage/set-aside/set-names.ts";
import { completeInstall, prepareInstall } from "../../src/storage/snapshot/snapshot-install.ts";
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

async function install(disk: VirtualDisk, leader: ZxidDatabase): Promise<Zxid | undefined> {
  const directory = await openDirectory(disk);
  const store = new SnapshotStore({ disk, timer: TURNS, directory: directory.snapDir, sliceBytes: 256 });
  const set = new SetAside({ disk, directory }, setName("dropped", 0));
  await prepareInstall({ disk, directory }, set, { state: "doubtful", after: zx(0), last: zx(HISTORY_LAST) });
  await store.writeForInstall(leader.snapshotSource());
  return await completeInstall({ disk, directory });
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

it("changes nothing if no installation is pending", async () => {
  const disk = await build(SCENARIOS[0]!);
  const before = disk.changes;
  expect(
    await completeInstall({ disk: disk.reboot("kept"), directory: await openDirectory(disk.reboot("kept")) }),
  ).toBeUndefined();
  expect(disk.changes).toBe(before);
});
