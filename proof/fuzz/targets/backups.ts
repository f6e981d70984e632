// The files of `menagerie backup`, read as a restore reads them.
import { readdirSync, readFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { deflateRawSync } from "node:zlib";
import { BackupRefused } from "../../../src/backup/backup-refused.ts";
import { positionText } from "../../../src/backup/checkpoint.ts";
import { FrameSeal } from "../../../src/backup/format/frame-seal.ts";
import { decodeContent, decodeHeader } from "../../../src/backup/format/part-codec.ts";
import { openArchive } from "../../../src/backup/open-archive.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { FileStore } from "../../../src/backup/stores/file-store.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { newDisk } from "../../../test/support/storage.ts";
import { joinRecords, splitRecords, streamOf, type Target } from "../target.ts";

const RECORDED = "test/golden/vectors/backups/version-1/directory";
const NAMES = readdirSync(RECORDED).sort();
const partOf = (name: string) => streamOf([readFileSync(`${RECORDED}/${name}`)]);

async function restore(location: string, files: ReadonlyMap<string, Buffer>): Promise<string> {
  const disk = newDisk();
  for (const [path, bytes] of files) disk.put(path, bytes);
  const { position } = await restoreBackup(await openArchive({ location }, { disk, rng: createPrng(1) }));
  return positionText(position);
}

/** One file with a full backup and an increment. */
export async function backupFiles(): Promise<Target> {
  const [disk, path] = [newDisk(), "/backups/all.backup"];
  await disk.makeDirectory("/backups");
  for (const name of NAMES) await new FileStore(disk, createPrng(1), path).write(name, partOf(name));
  return {
    seeds: [disk.get(path)!],
    refusals: [BackupRefused],
    read: (input) => restore(path, new Map([[path, input]])),
  };
}

/** The headers and contents of two parts, with correct checksums. A third record of a part is sealed as it is. */
export async function backupContents(): Promise<Target> {
  const records: Buffer[] = [];
  for (const name of NAMES) {
    records.push(Buffer.from(JSON.stringify(await decodeHeader(partOf(name), name))));
    records.push(await buffer(decodeContent(partOf(name), name)), Buffer.alloc(0));
  }
  return {
    seeds: [joinRecords(records)],
    refusals: [BackupRefused],
    async read(input) {
      const [left, files] = [splitRecords(input), new Map<string, Buffer>()];
      for (const name of NAMES) {
        const seal = await FrameSeal.create(undefined);
        const frames = left
          .splice(0, 3)
          .map((frame, at) => seal.seal(at === 1 ? deflateRawSync(frame) : frame));
        files.set(`/backups/${name}`, Buffer.concat([seal.preamble, ...frames]));
      }
      await restore("/backups", files);
    },
  };
}
