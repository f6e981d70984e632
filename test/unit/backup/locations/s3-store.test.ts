import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, expect, test, vi } from "vitest";
import { ChangingSource, modelOf } from "../../../../sim/backup/changing-source.ts";
import { BackupArchive, isReadable } from "../../../../src/backup/backup-archive.ts";
import { restoreBackup } from "../../../../src/backup/restore-backup.ts";
import { type BackupPolicy, takeBackup } from "../../../../src/backup/take-backup.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { list, verify } from "../../../../src/cli/commands/backup/backup-commands.ts";
import { backupContext } from "../../../support/cli/command-contexts.ts";
import { Bucket, md5, s3Error } from "../../../support/data/bucket.ts";

/** Three series. The first two have a full and an incremental backup. */
async function threeSeries() {
  const bucket = new Bucket();
  const rng = createPrng(2);
  const source = new ChangingSource(createPrng(1));
  const archive = new BackupArchive(bucket.store);
  const take = (policy?: BackupPolicy) => takeBackup(source.write(3), archive, rng, policy);
  for (let count = 0; count < 3; count++) await take({ isFull: true });
  const run = async (command: typeof list) => {
    const lines: string[] = [];
    const print = (text: string) => void lines.push(text);
    const code = await command(backupContext({ archive, print }));
    return `exit ${code}\n${lines.join("\n")}`;
  };
  return { bucket, source, archive, take, run, names: [...bucket.objects.keys()].sort() };
}

describe.each([
  ["archived", s3Error("InvalidObjectState", 403)],
  ["missing", s3Error("NoSuchKey", 404)],
])("a part that is %s", (kind, error) => {
  test("blocks only its own series", async () => {
    const { bucket, source, archive, take, run, names } = await threeSeries();
    bucket.getErrors.set(names[0]!, error);
    const problem = `s3://bucket/${names[0]} is ${kind}`;
    expect(modelOf((await restoreBackup(archive)).database)).toEqual(source.written.at(-1)!.model);
    await expect(restoreBackup(archive, { zxid: source.written[3]!.zxid })).rejects.toMatchObject({ kind });
    await expect(restoreBackup(archive, { timeMs: 4e12 })).rejects.toMatchObject({ kind: "out-of-range" });
    expect(await run(list)).toMatch(new RegExp(`^exit 0.*${problem}`, "s"));
    expect(await run(verify)).toMatch(new RegExp(`^exit 1.*${problem}.*3 of 5`, "s"));
    expect(await take()).toMatchObject({ added: [{ parent: names[4] }], warnings: [] });
    expect((await take({ keepCount: 2 })).removed).toEqual([names[1], names[0]]);
  });

  test("in the newest series is never skipped by a restore, and leads to a full backup", async () => {
    const { bucket, archive, take, run, names } = await threeSeries();
    bucket.getErrors.set(names[4]!, error);
    await expect(restoreBackup(archive)).rejects.toThrow(`${names[4]} is ${kind}`);
    expect(await run(list)).toMatch(/^exit 1/);
    expect((await take()).added).toMatchObject([{ parent: null }]);
  });
});

test("an archived series is kept for the retention period", async () => {
  const { bucket, take, names } = await threeSeries();
  for (const name of names.slice(0, 2)) bucket.getErrors.set(name, s3Error("InvalidObjectState", 403));
  expect((await take({ keepCount: 2, fullIntervalMs: 60_000 })).removed).toEqual([]);
});

test("any other failure to read a part fails the command, and names the object", async () => {
  const { bucket, archive, names } = await threeSeries();
  bucket.getErrors.set(names[0]!, s3Error("InternalError", 500));
  await expect(archive.catalog()).rejects.toThrow(`s3://bucket/${names[0]}: getObject failed`);
});

describe("Object Lock", () => {
  test("each chunk of a large upload has a checksum", async () => {
    const bucket = new Bucket();
    await bucket.store.write("large", Readable.from([Buffer.alloc(9_000_000, 1)]));
    expect(bucket.objects.get("large")?.length).toBe(9_000_000);
  });

  test("a locked part keeps its series from being removed until a later backup", async () => {
    const { bucket, archive, take, names } = await threeSeries();
    bucket.locked.add(names[3]!);
    expect(await take({ keepCount: 1 })).toMatchObject({
      removed: [names[1], names[0]],
      warnings: [
        expect.stringContaining(`could not be removed yet: 2. s3://bucket/${names[3]} may not be removed`),
      ],
    });
    expect((await archive.catalog()).filter(isReadable)).toHaveLength(4);
    bucket.locked.clear();
    expect(await take({ keepCount: 1 })).toMatchObject({ removed: [names[3], names[2]], warnings: [] });
  });

  test("a backup that fails its check and cannot be withdrawn reports both", async () => {
    const { bucket, source, take } = await threeSeries();
    vi.spyOn(bucket.locked, "has").mockReturnValue(true);
    vi.spyOn(source, "checkpoint").mockResolvedValue({ ...(await source.checkpoint()), digest: "1" });
    await expect(take({ isFull: true })).rejects.toThrow(/is broken.*may not be removed/);
  });
});

describe("an interrupted download", () => {
  const BYTES = Buffer.from(createPrng(1).bytes(1000));
  const bucketWith = (settings: Partial<Bucket>) => {
    const bucket = Object.assign(new Bucket(), settings);
    bucket.objects.set("part", BYTES);
    return bucket;
  };

  test("resumes at the next byte of the same object as long as it makes progress", async () => {
    const bucket = bucketWith({ cuts: [100, 0, 0, 200, 0, 700] });
    expect(await buffer(bucket.store.read("part"))).toEqual(BYTES);
    expect(bucket.gets.slice(1).map(({ Range, IfMatch }) => [Range, IfMatch])).toEqual(
      [100, 100, 100, 300, 300].map((start) => [`bytes=${start}-`, md5(BYTES)]),
    );
  });

  test.each([true, false])("yields each byte once (the store honours Range: %s)", async (honoursRange) => {
    for (const bytesMax of [undefined, 500]) {
      const { store } = bucketWith({ honoursRange, cuts: [100, 50, 300] });
      expect(await buffer(store.read("part", bytesMax))).toEqual(BYTES.subarray(0, bytesMax));
    }
  });

  test.each([true, false])("fails if the object changes (If-Match works: %s)", async (honoursIfMatch) => {
    const bucket = bucketWith({ honoursIfMatch, cuts: [100] });
    const chunks = bucket.store.read("part")[Symbol.asyncIterator]();
    await chunks.next();
    bucket.objects.set("part", Buffer.alloc(1000));
    await expect(chunks.next()).rejects.toThrow("s3://bucket/part was replaced during its download");
  });

  test("fails after three attempts without a new byte", async () => {
    const { store } = bucketWith({ cuts: [100, 0, 0, 0] });
    await expect(buffer(store.read("part"))).rejects.toThrow(
      "s3://bucket/part: the download was interrupted at byte 100",
    );
  });
});
