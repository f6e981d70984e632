// Snapshots and logs are on two disks, and room on one does not help the other.
import { expect, test } from "vitest";
import { measureDataDisks, shortDisks, untilRoom } from "../../../src/storage/disk-room.ts";
import { newDisk } from "../../support/data/storage.ts";

const directory = { snapDir: "/snapshots", logDir: "/logs" };
const BOTH = Object.values(directory);
const SUBSETS = [[], [directory.snapDir], [directory.logDir], BOTH].map((folders) => [folders]);

const withRoomIn = (folders: readonly string[]) => async (folder: string) => ({
  totalBytes: 1000,
  freeBytes: folders.includes(folder) ? 600 : 200,
});

async function shortWithRoomIn(folders: readonly string[], snapshotRoomBytes = 0) {
  const files = { disk: newDisk(), directory };
  return shortDisks(await measureDataDisks(files, withRoomIn(folders), snapshotRoomBytes));
}

test.each(SUBSETS)("with room in %j, the other disks are short", async (folders) => {
  const short = await shortWithRoomIn(folders);
  expect(short.map((disk) => disk.directory)).toEqual(BOTH.filter((folder) => !folders.includes(folder)));
});

test("only the disk of the snapshots needs room for them", async () => {
  expect(await shortWithRoomIn(BOTH, 500)).toMatchObject([{ directory: directory.snapDir }]);
});

test.each(SUBSETS)("a purge that has freed %j ends only if that is every short disk", async (folders) => {
  const short = await shortWithRoomIn([]);
  const measured = await untilRoom(short, withRoomIn(folders))(() => 0);
  const counted = await untilRoom(short, withRoomIn([]))((folder) => (folders.includes(folder) ? 400 : 0));
  expect([measured, counted]).toEqual([folders === BOTH, folders === BOTH]);
});
