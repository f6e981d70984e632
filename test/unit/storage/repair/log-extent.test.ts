import { expect, test } from "vitest";
import { findExtent } from "../../../../src/storage/repair/log-extent.ts";
import { logBytes, newDisk, openDirectory, range } from "../../../support/data/storage.ts";

const EPOCH = 2 ** 32;
const EMPTY = Buffer.alloc(0);
const withHole = (...zxids: number[]) => logBytes(zxids).fill(0xee, 40, 50);

test.each<[string, Record<string, Buffer>, number, boolean]>([
  ["a hole in an older log", { "log.1": withHole(1, 2), "log.3": logBytes([3, 4]) }, 4, true],
  ["an empty newest log", { "log.1": logBytes([1, 2]), "log.3": logBytes([]) }, 2, true],
  ["a destroyed newest log", { "log.1": logBytes([1, 2]), "log.3": withHole(3) }, 2, false],
  ["a torn last write", { "log.1": logBytes([1, 2]).subarray(0, -20) }, 1, true],
  ["no last end byte", { "log.1": logBytes([1, 2]).subarray(0, -1) }, 2, true],
  ["records behind zeroed sectors", { "log.1": logBytes(range(1, 40)).fill(0, 1024, 1536) }, 40, false],
  ["a repeated record behind a hole", { "log.1": withHole(1, 2, 3, 2) }, 3, false],
  ["an epoch that was never accepted", { "log.1": withHole(1, EPOCH + 1, 2 * EPOCH + 1) }, EPOCH + 1, false],
  ["a later snapshot", { "log.1": logBytes([1, 2]), "snapshot.1": EMPTY, "snapshot.9": EMPTY }, 9, true],
  ["no readable record", { "log.6": withHole(6), "snapshot.5": EMPTY }, 5, false],
])("the extent of data with %s", async (_, files, lastZxid, isExact) => {
  const disk = newDisk();
  for (const [name, bytes] of Object.entries(files)) disk.put(`/data/version-2/${name}`, bytes);
  const directory = await openDirectory(disk);
  expect(await findExtent({ disk, directory, recordBytesMax: 4096 }, 1)).toEqual({ lastZxid, isExact });
});
