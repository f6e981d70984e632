import { expect, test } from "vitest";
import { ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupArchive } from "../../../src/backup/backup-archive.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../../src/backup/locations/file-store.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { takeBackup } from "../../../src/backup/take-backup.ts";
import { type Disk, DiskError } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { newDisk } from "../../support/data/storage.ts";

/** Takes two backups with `--full --keep 1`. The second runs entirely before the first one's disk call `step`. */
async function overtaken(step: number, seed: number, isOneFile: boolean) {
  const disk = newDisk();
  const rng = createPrng(seed);
  const source = new ChangingSource(createPrng(1));
  const archiveOn = (on: Disk) =>
    new BackupArchive(isOneFile ? new FileStore(on, rng, "/b/zk.bak") : directoryStore(on, "/b"));
  const take = (on: Disk) => takeBackup(source, archiveOn(on), rng, { isFull: true, keepCount: 1 });
  source.write(3);
  await take(disk);
  source.write(3);
  let calls = 0;
  const slow = new Proxy(disk, {
    get:
      (target, method) =>
      async (...args: unknown[]) => {
        if (calls++ === step) await take(disk);
        return Reflect.get(target, method).apply(target, args);
      },
  });
  const result = await take(slow).catch(String);
  if (calls <= step) return undefined;
  expect(modelOf((await restoreBackup(archiveOn(disk))).database)).toEqual(source.written.at(-1)!.model);
  return result;
}

async function failuresOf(seed: number, isOneFile: boolean): Promise<string[]> {
  const failures: string[] = [];
  for (let step = 0; ; step++) {
    const result = await overtaken(step, seed, isOneFile);
    if (result === undefined) return failures;
    if (typeof result === "string") failures.push(result);
    else if (result.warnings.some((text) => text.includes("not extended")))
      expect(result.removed).toEqual([]);
  }
}

test.each([3, 4])("an overtaken run fails only if its full backup is pruned (seed %i)", async (seed) => {
  const pruned = /00000002-\w+-00000000-\w+\.zkbackup is missing: another process has removed it$/;
  const failures = await failuresOf(seed, false);
  expect(failures.filter((failure) => !pruned.test(failure))).toEqual([]);
});

test("an overtaken run names the other writer of a single file", async () => {
  const named = /Another backup has changed|another process has removed it/;
  expect((await failuresOf(1, true)).filter((failure) => !named.test(failure))).toEqual([]);
});

test("an unfinished file is removed only by a part with later numbers", async () => {
  const disk = newDisk();
  const store = directoryStore(disk, "/b");
  const unfinished = "/b/00000002-00000000-00000000-00000000.zkbackup.tmp";
  await disk.makeDirectory("/b");
  disk.put(unfinished, Buffer.from("x"));
  await store.write("00000002-ffffffff-00000000-00000000.zkbackup", (async function* () {})());
  expect(disk.paths()).toContain(unfinished);
  await store.write("00000002-ffffffff-00000001-00000000.zkbackup", (async function* () {})());
  expect(disk.paths()).not.toContain(unfinished);
});

test("a file that the source lacks is not blamed on another run", async () => {
  const error = new DiskError("ENOENT", "open", "/data/version-2/log.1");
  async function* chunks() {
    yield new Uint8Array(1);
    throw error;
  }
  for (const store of [directoryStore(newDisk(), "/b"), new FileStore(newDisk(), createPrng(1), "/b/zk.bak")])
    await expect(store.write("part", chunks())).rejects.toBe(error);
});
