import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, test, vi } from "vitest";
import { FileStore } from "../../../../src/backup/locations/file-store.ts";
import { openArchive } from "../../../../src/backup/open-archive.ts";
import { takeBackup } from "../../../../src/backup/take-backup.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { UNLIMITED_MEMORY } from "../../../../src/base/working-memory.ts";
import { clones } from "../../../support/backup/clone-pair.ts";
import { newDisk } from "../../../support/data/storage.ts";

const content = () => Readable.from([Buffer.from("content")]);

test.each([
  ["/b/zk.bak", true],
  ["/b/existing", true],
  ["/b/old.d", false],
  ["/b/new.d/", false],
  ["/b/.hidden", false],
  ["/b/v1.2", false],
])("%s is one file: %s", async (location, isFile) => {
  const disk = newDisk();
  for (const path of ["/b/existing", "/b/old.d/notes"]) disk.put(path, Buffer.of());
  expect((await openArchive({ location }, { disk, rng: createPrng(1) })).store instanceof FileStore).toBe(
    isFile,
  );
});

test.each([
  ["S3://", "has no bucket"],
  ["s3:/a", "is not a file"],
  ["/b/00000001-00000000-00000000-00000000.zkbackup", "one part"],
])("%s is no location", async (location, message) => {
  await expect(openArchive({ location }, { disk: newDisk(), rng: createPrng(1) })).rejects.toThrow(message);
});

test("an indented second line of a password file causes a warning", async () => {
  const disk = newDisk();
  disk.put("/password", Buffer.from("key:\n  s3cr3t"));
  expect(
    (
      await openArchive({ location: "/b", passwordFile: "/password" }, { disk, rng: createPrng(1) })
    ).passwordWarnings(),
  ).toHaveLength(1);
});

test.each(["/b", "/b/zk.bak"])(
  "a backup to %s copes with short reads, closes its files, and reports its work",
  async (location) => {
    const disk = newDisk();
    const openRead = disk.openRead.bind(disk);
    let open = 0;
    disk.openRead = async (path) => {
      const reader = await openRead(path);
      open++;
      return {
        size: reader.size,
        read: (into, at) => reader.read(into.subarray(0, 50), at),
        close: async () => void open--,
      };
    };
    const { original, rng } = clones(0);
    const [streamed, progress] = [vi.fn(), vi.fn()];
    const archive = await openArchive(
      { location },
      { disk, rng, workingMemory: { ...UNLIMITED_MEMORY, streamed } },
      progress,
    );
    await takeBackup(original, archive, rng);
    const { bytes } = (await takeBackup(original.write(1), archive, rng)).added[0]!;
    expect([open, progress.mock.lastCall]).toEqual([0, ["Reading the backup back", bytes, bytes]]);
    expect(streamed).toHaveBeenCalled();
  },
);

test("a file store removes only its own drafts", async () => {
  const disk = newDisk();
  for (const name of ["a.1.unfinished", "a.2.unfinished.tmp", "b.1.unfinished"])
    disk.put(`/b/${name}`, Buffer.of());
  await new FileStore(disk, createPrng(1), "/b/a").write("part", content());
  expect(disk.paths()).toEqual(["/b/a", "/b/b.1.unfinished"]);
});

test.each([
  ["create", 1],
  ["rename", 1],
  ["rename", 2],
] as const)(
  "a writer that is overtaken before its %s number %i leaves the other's part",
  async (call, number) => {
    const disk = newDisk();
    const store = new FileStore(disk, createPrng(1), "/b/a");
    await store.write("old", content());
    const proceed = disk[call].bind(disk) as (...args: unknown[]) => never;
    let calls = 0;
    disk[call] = async (...args: unknown[]) => {
      if (++calls === number) {
        await store.write("new", content());
        await store.remove(["old"]);
      }
      return proceed(...args);
    };
    await expect(store.remove(["old"])).rejects.toThrow("Another backup has changed");
    expect(await text(store.read("new"))).toBe("content");
  },
);
