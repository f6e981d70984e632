import { expect, test } from "vitest";
import { adlerOf, isOneByteOff } from "../../../../src/storage/checksum.ts";
import { LogBatch } from "../../../../src/storage/log/log-batch.ts";
import { TORN_BYTES_MAX } from "../../../../src/storage/log/log-damage.ts";
import { isReadableToEnd, LOG_HEADER, logVersionOf } from "../../../../src/storage/log/log-format.ts";
import { visitRecords } from "../../../../src/storage/log/log-reader.ts";
import { settleLog } from "../../../../src/storage/log/log-tail-repair.ts";
import { MemoryDisk } from "../../../../src/testing/memory-disk.ts";
import { logBytes, newDisk, range, scanLog, zx } from "../../../support/data/storage.ts";

const sized = (bytes: number) => (zxid: number) => {
  const payload = Buffer.alloc(bytes, 7);
  payload.writeBigInt64BE(BigInt(zxid), 12);
  return payload;
};

test.each([
  [512, 1024, "torn"],
  [497, 1024, "torn"],
  [496, 1024, "corrupt"],
  [512, 1044, "torn"],
  [512, 1045, "corrupt"],
  [505, 520, "corrupt"],
  [500, 530, "corrupt"],
  [504, 512, "corrupt"],
  [513, 1024, "corrupt"],
  [512, 1023, "corrupt"],
])("zeros from %i to %i inside a record are %s", (from, to, kind) => {
  expect(scanLog(logBytes([1], sized(2000)).fill(0, from, to)).end.kind).toBe(kind);
});

test("a lost sector does not explain a wrong end byte", () => {
  expect(scanLog(logBytes([1], sized(2000)).fill(0, 512, 1024).fill(1, 2028)).end.kind).toBe("corrupt");
});

test("a sector of zeros in the data does not explain a zeroed byte of the checksum", () => {
  const bytes = logBytes([1], (zxid) => sized(2000)(zxid).fill(0, 484, 996));
  expect(scanLog(bytes.fill(0, 20, 21)).end.kind).toBe("corrupt");
});

test.each(range(16, 19))("a changed byte at %i, before the checksum, is damage", (at) => {
  expect(scanLog(logBytes([1]).fill(1, at, at + 1)).end.kind).toBe("corrupt");
});

test.each([
  [0, 255],
  [255, 0],
  [1, 2],
])("a byte that changes from %i to %i is recognised", (from, to) => {
  expect(isOneByteOff(Buffer.of(9, to, 9), adlerOf(Buffer.of(9, from, 9)))).toBe(true);
});

test.each([
  ["intact", (bytes: Buffer) => bytes, 3, "clean"],
  ["without the last end byte", (bytes: Buffer) => bytes.subarray(0, -1), 3, "unterminated"],
  ["with a changed byte", (bytes: Buffer) => bytes.fill(8, 2_000_000, 2_000_001), 1, "corrupt"],
  ["cut inside a record", (bytes: Buffer) => bytes.subarray(0, 2_000_000), 1, "corrupt"],
])("a log of growing records above the limit, %s", async (_, change, count, kind) => {
  const disk = newDisk();
  disk.put("/d/log.1", change(logBytes([1, 2, 3], (zxid) => sized(zxid * 800_000)(zxid))));
  const sizes: number[] = [];
  const end = await visitRecords(
    { disk, recordBytesMax: 99 },
    "/d/log.1",
    ({ bytes }) => void sizes.push(bytes.length),
  );
  expect([sizes, end.kind]).toEqual([[800_000, 1_600_000, 2_400_000].slice(0, count), kind]);
});

test("a torn record may have exactly the maximum size", () => {
  const bytes = logBytes([1], sized(100)).subarray(0, 90);
  expect([100, 99].map((limit) => scanLog(bytes, 50, limit).end.kind)).toEqual(["torn", "corrupt"]);
});

test("an intact record after lost sectors counts, whatever the limit", () => {
  const bytes = logBytes([1, 2], (zxid) => sized(zxid * 2000)(zxid)).fill(0, 512, 1024);
  expect(scanLog(bytes, 5000, 3000).end).toMatchObject({ kind: "torn", recordsAfter: 1 });
});

test("a damaged length cannot swallow even one record of the smallest size", () => {
  const bytes = logBytes([1, 2], sized(32)).fill(9, 20, 24);
  bytes.writeInt32BE(500, 24);
  expect(scanLog(bytes).end.kind).toBe("corrupt");
});

test("a file that ends inside the last zeros of a record is torn", () => {
  expect(scanLog(logBytes([1], (zxid) => sized(100)(zxid).fill(0, 90)).subarray(0, -5)).end.kind).toBe(
    "torn",
  );
});

test.each([0, 512])("a lost sector at %i is damage if more than one write follows", (at) => {
  const bytes = Buffer.concat([
    logBytes([1], sized(2000)).fill(0, at, at + 512),
    Buffer.alloc(TORN_BYTES_MAX),
    Buffer.of(1),
  ]);
  expect(isReadableToEnd(scanLog(bytes, 2 ** 20, 5000).end)).toBe(false);
});

test("a single record may be torn although it is larger than a batch", () => {
  const bytes = logBytes([1], sized(TORN_BYTES_MAX + 100)).fill(0, 512, 1024);
  expect(scanLog(bytes, 2 ** 20, 2 * TORN_BYTES_MAX).end.kind).toBe("torn");
});

test.each([1, 70, 5000])("offsets refer to the file when it is read %i bytes at a time", (chunk) => {
  expect(scanLog(logBytes([1, 2, 3, 2 ** 60], sized(87)), chunk)).toMatchObject({
    records: [{ offset: 16 }, { offset: 116 }, { offset: 216 }],
    end: { kind: "newer", offset: 316 },
  });
});

test("an incomplete header has no version", () => {
  for (const length of range(0, 15)) expect(logVersionOf(LOG_HEADER.subarray(0, length))).toBeUndefined();
});

test("settling a long log leaves its bytes as they are", async () => {
  const disk = new MemoryDisk();
  const bytes = Buffer.alloc(TORN_BYTES_MAX + 3, "abcdefg");
  await (await disk.create("/log.1")).write(bytes, 0);
  await settleLog(disk, "/", { name: "log.1", offset: bytes.length });
  expect(bytes.equals(await disk.readFile("/log.1"))).toBe(true);
});

test("a record that ends around the end of a batch's buffer is complete", () => {
  for (const size of range(65_504, 65_510)) {
    const batch = new LogBatch();
    batch.startsFile = true;
    batch.add(zx(1), sized(size)(1));
    expect(batch.encode(0).equals(logBytes([1], sized(size)))).toBe(true);
  }
});

test("a changed byte in a record that is larger than a batch is damage", () => {
  const bytes = logBytes([1], sized(TORN_BYTES_MAX + 100)).fill(8, 600, 601);
  expect(scanLog(bytes, 2 ** 20, 2 * TORN_BYTES_MAX).end.kind).toBe("corrupt");
});

test.each([9, 10, 11])("a record is torn if a lost sector had its first %i bytes", (count) => {
  const bytes = logBytes([1, 2], (zxid) => sized(zxid === 1 ? 483 - count : 70_000)(zxid));
  expect(scanLog(bytes.fill(0, 512 - count, 512)).end).toMatchObject({ kind: "torn", offset: 512 - count });
});
