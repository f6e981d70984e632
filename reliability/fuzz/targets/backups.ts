// The files of `menagerie backup`, read as a restore reads them.

import { ok } from "node:assert";
import { readdirSync, readFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { deflateRawSync } from "node:zlib";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { positionText } from "../../../src/backup/checkpoint.ts";
import {
  BackupPassword,
  checksum,
  FrameSeal,
  PREAMBLE_BYTES,
  TAG_BYTES,
} from "../../../src/backup/format/frame-seal.ts";
import { decodeContent, decodeHeader } from "../../../src/backup/format/part-codec.ts";
import { FileStore } from "../../../src/backup/locations/file-store.ts";
import { openArchive } from "../../../src/backup/open-archive.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { firstLine } from "../../../src/base/decode-text.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { Secret } from "../../../src/base/secret.ts";
import { listPages, PART, type Page } from "../../../test/support/data/s3-listing.ts";
import { newDisk } from "../../../test/support/data/storage.ts";
import { inTwoChunks, joinRecords, splitRecords, streamOf, type Target, texts } from "../target.ts";

const VECTORS = "test/golden/vectors/backups/version-1";
const RECORDED = `${VECTORS}/directory`;
/** The offset of the salt in a part. */
const SALT = { start: 16, end: 32 };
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
  const disk = newDisk();
  const path = "/backups/all.backup";
  await disk.makeDirectory("/backups");
  for (const name of NAMES) await new FileStore(disk, createPrng(1), path).write(name, partOf(name));
  return {
    seeds: [disk.get(path)!],
    rejections: [BackupRejectedError],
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
    rejections: [BackupRejectedError],
    async read(input) {
      const left = splitRecords(input);
      const files = new Map<string, Buffer>();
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

/** An encrypted part, with a correct checksum of its preamble. No changed part may be accepted. */
export async function encryptedParts(): Promise<Target> {
  const disk = newDisk();
  disk.put("/backups/all.backup", readFileSync(`${VECTORS}/encrypted.backup`));
  const store = new FileStore(disk, createPrng(1), "/backups/all.backup");
  const part = await buffer(store.read((await store.list())[0]!.name));
  const password = new BackupPassword(new Secret(firstLine(readFileSync(`${VECTORS}/password.txt`))));
  const checksumAt = PREAMBLE_BYTES - TAG_BYTES;
  return {
    seeds: [part],
    rejections: [BackupRejectedError],
    async read(input) {
      // The salt is kept, because each new one costs a key derivation, which is slow on purpose.
      part.copy(input, SALT.start, SALT.start, SALT.end);
      checksum(input.subarray(0, checksumAt)).copy(input, checksumAt);
      await buffer(decodeContent(streamOf(inTwoChunks(input)), "the part", password));
      ok(input.equals(part), "a changed part was accepted");
    },
  };
}

/** The official client types each field, but omits any that the store did not send. */
function pageOf(record: Buffer): Page {
  const [head, ...objects] = record
    .toString()
    .split("\n")
    .map((line) => Object.fromEntries(new URLSearchParams(line)));
  return {
    ...(head!.more !== undefined && { IsTruncated: head!.more === "true" }),
    ...(head!.next !== undefined && { NextContinuationToken: head!.next }),
    ...(objects.length > 0 && {
      Contents: objects.map(({ key, size }) => ({
        ...(key !== undefined && { Key: key }),
        ...(size !== undefined && { Size: Number(size) }),
      })),
    }),
  };
}

/** The pages of a listing of S3. Each is a record, with one line for its own fields and one for each object. */
export function s3Listings(): Target {
  const pages = texts(
    `more=true&next=a\nkey=zk/${PART}&size=70`,
    "more=true&next=b",
    "more=false\nkey=zk/notes&size=0",
  );
  return {
    seeds: [joinRecords(pages)],
    rejections: [BackupRejectedError],
    async read(input) {
      for (const { bytes } of await listPages(splitRecords(input).map(pageOf)))
        ok(Number.isSafeInteger(bytes) && bytes >= 0, `a part of ${bytes} bytes`);
    },
  };
}
