import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, test, vi } from "vitest";
import { BackupRejectedError } from "../../../../src/backup/backup-rejected-error.ts";
import { type Chunks, inPieces } from "../../../../src/backup/format/byte-stream.ts";
import { decodeTxns, encodeTxns, encodeTxnsOrGap } from "../../../../src/backup/format/txn-stream.ts";
import { directoryStore } from "../../../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../../../src/backup/locations/file-store.ts";
import { loggedTxns } from "../../../../src/backup/source.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { Bucket, md5, s3Error } from "../../../support/data/bucket.ts";
import { newDisk, range, zx } from "../../../support/data/storage.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { override } from "../../../support/override.ts";

const PIECE_BYTES = 8 * 2 ** 20;

async function* streamOf(chunks: Uint8Array[], error?: Error): Chunks {
  yield* chunks;
  if (error !== undefined) throw error;
}

const collect = (chunks: Chunks): Promise<Buffer[]> => Readable.from(chunks).toArray();
const TXNS = range(1, 9).map((fill) => Buffer.alloc(32_764, fill));

test.each([0, 1, 2, 3, 9])("%i txns of half a batch each survive a round trip", async (count) => {
  const txns = TXNS.slice(0, count);
  const encoded = await collect(encodeTxns(streamOf(txns)));
  const decoded = await collect(decodeTxns(inPieces(streamOf(encoded), 1111), "x"));
  expect(decoded.map(md5)).toEqual(txns.map(md5));
});

test("a stream of txns that ends at any earlier byte is rejected", async () => {
  const bytes = await buffer(encodeTxns(streamOf([Buffer.from("ab"), Buffer.from("cd")])));
  for (const end of bytes.keys())
    await expect(collect(decodeTxns(streamOf([bytes.subarray(0, end)]), "x"))).rejects.toMatchObject({
      kind: "cut",
    });
});

test.each([0, 1, 3])("a gap in the log after %i txns reaches the receiver", async (count) => {
  const sent = encodeTxnsOrGap(streamOf(TXNS.slice(0, count), new BackupRejectedError("log-gone", "purged")));
  await expect(collect(decodeTxns(sent, "x"))).rejects.toMatchObject({ kind: "log-gone", message: "purged" });
});

test.each([decodeTxns, (chunks: Chunks) => inPieces(chunks, 10)])(
  "a reader that stops early closes its source (%#)",
  async (read) => {
    const source = encodeTxns(streamOf(TXNS));
    for await (const _ of read(source, "x")) break;
    expect((await collect(source)).length).toBe(0);
  },
);

test.each([
  ["a directory", () => directoryStore(newDisk(), "/b")],
  ["a file", () => new FileStore(newDisk(), createPrng(1), "/b/all")],
])("%s keeps large parts across a removal and a failed write", async (_, open) => {
  const store = open();
  const contentOf = (name: string) => Buffer.alloc(300_000, `part ${name}.`);
  for (const name of "abcd") await store.write(name, streamOf([contentOf(name)]));
  await store.remove(["a", "gone", "c"]);
  await expect(store.write("e", streamOf(TXNS, new Error("failed")))).rejects.toThrow("failed");
  for (const name of "bd")
    expect(md5(Buffer.concat(await collect(store.read(name))))).toBe(md5(contentOf(name)));
  for (const name of "ace")
    await expect(collect(store.read(name))).rejects.toMatchObject({ kind: "missing" });
});

test.each([
  [0, [1]],
  [1, [1, 2]],
])("an upload of one piece and %i bytes names the pieces %j", async (extra, numbers) => {
  const bucket = new Bucket();
  const complete = vi.spyOn(bucket, "completeMultipartUpload");
  await bucket.store.write("a", streamOf([Buffer.alloc(PIECE_BYTES + extra)]));
  const Parts = numbers.map((PartNumber) => ({ PartNumber, ETag: String(PartNumber) }));
  expect(complete.mock.calls[0]![0]).toMatchObject({ MultipartUpload: { Parts } });
});

test.each(["source", "uploadPart", "completeMultipartUpload"] as const)(
  "an upload is aborted if its %s fails, and reports that failure",
  async (step) => {
    const abortMultipartUpload = vi.fn().mockRejectedValue(s3Error("AccessDenied", 403));
    const bucket = Object.assign(new Bucket(), { abortMultipartUpload });
    const error = new Error("the first failure");
    if (step !== "source") vi.spyOn(bucket, step).mockRejectedValue(error);
    const source = streamOf([Buffer.alloc(PIECE_BYTES), Buffer.of(1)], step === "source" ? error : undefined);
    await expect(bucket.store.write("a", source)).rejects.toThrow(error.message);
    expect([abortMultipartUpload.mock.calls.length, bucket.objects.size, await collect(source)]).toEqual([
      1,
      0,
      [],
    ]);
  },
);

test("a failure of the disk is not reported as a gap in the log", async () => {
  const error = new Error("EIO");
  const txns = loggedTxns(
    override(new HistoryFixture().reader(), { txns: () => streamOf([], error) }),
    zx(1),
    zx(2),
  );
  await expect(collect(encodeTxnsOrGap(txns))).rejects.toBe(error);
});
