import { expect, it } from "vitest";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { SnapshotStore } from "../../../../src/storage/snapshot/snapshot-store.ts";
import { StartRejectedError } from "../../../../src/storage/start-rejected-error.ts";
import {
  logBytes,
  newDisk,
  openDirectory,
  range,
  recoverZxids,
  TURNS,
  ZxidDatabase,
} from "../../../support/data/storage.ts";

const DIR = "/data/version-2";

/** A snapshot of the first 30 txns from a backup, and the disk's remaining log from txn 41 on. */
async function restored(): Promise<VirtualDisk> {
  const disk = newDisk();
  const directory = await openDirectory(disk);
  const database = new ZxidDatabase();
  database.zxid = 30;
  await new SnapshotStore({ disk, timer: TURNS, directory: DIR }).write(database.snapshotSource());
  await directory.release();
  disk.put(`${DIR}/log.29`, logBytes(range(41, 50)));
  return disk;
}

it("a snapshot and a log of different ages: each fix is listed with what it loses, and the last one works", async () => {
  const disk = await restored();
  const refused = await recoverZxids(disk).catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(StartRejectedError);
  const { message } = refused as StartRejectedError;
  expect(message).toContain(
    "txns are missing: 0x1e is followed by 0x29, at offset 16 of /data/version-2/log.29",
  );
  expect(message).toContain("Nothing on disk was changed. What can be done: (1) In an ensemble: ");
  expect(message).toContain("do not delete, cut or move files. Run menagerie recover");
  expect(message).toContain(
    "(2) A single server: the log must continue where the snapshot ends, even if they come from a backup. Look there, and wherever files " +
      "were moved to, for the log files with the txns from 0x1f on, or for a newer snapshot, put them beside the others, and start again. ",
  );
  expect(message).toContain(
    "(3) A single server without a backup: run menagerie recover with --keep. Or by hand: " +
      "copy version-2, move /data/version-2/log.29 and all later log files out of it, and start. " +
      "Then the server has every txn up to 0x1e, and all later ones are lost permanently.",
  );

  await disk.remove(`${DIR}/log.29`);
  expect((await recoverZxids(disk.reboot("kept"))).lastZxid).toBe(30);
});

/** It has a valid snapshot ending, but cannot be read. */
const DAMAGED_SNAPSHOT = Buffer.from("eeeeeeeeeeeeeeee000000012f", "hex");

async function rejectionOf(disk: VirtualDisk): Promise<string> {
  return recoverZxids(disk).then(
    () => "no rejection",
    (error: Error) => error.message,
  );
}

it.each([
  [1, true],
  [makeZxid(1, 1), true],
  [7, false],
])("a log from txn %i on is offered in place of damaged snapshots: %s", async (first, isOffered) => {
  const disk = newDisk();
  disk.put(`${DIR}/snapshot.0`, DAMAGED_SNAPSHOT);
  disk.put(`${DIR}/log.${first.toString(16)}`, logBytes([first]));
  expect((await rejectionOf(disk)).includes("Move the damaged snapshots out")).toBe(isOffered);
});

it("the fix for a gap also moves the damaged snapshots after it", async () => {
  const disk = await restored();
  disk.put(`${DIR}/snapshot.2d`, DAMAGED_SNAPSHOT);
  expect(await rejectionOf(disk)).toContain(`all later log files and ${DIR}/snapshot.2d out of it`);
});

it.each([
  [0, "nothing is missing if it is replayed on an empty tree"],
  [1, "does not show whether there were earlier txns"],
])("without a snapshot and digests, a log from the start of epoch %i: %s", async (epoch, advice) => {
  const disk = newDisk();
  const first = makeZxid(epoch, 1);
  disk.put(`${DIR}/log.${first.toString(16)}`, logBytes([first]));
  expect(await rejectionOf(disk)).toContain(advice);
});
