import { expect, test } from "vitest";
import { readRecords } from "../../../../src/history/index/read-records.ts";
import { RECORD_FRAME_BYTES, writeRecord } from "../../../../src/storage/log/log-format.ts";

function logWith(payloadBytes: number) {
  const bytes = Buffer.alloc(payloadBytes + RECORD_FRAME_BYTES);
  writeRecord(bytes, 0, Buffer.alloc(payloadBytes).fill(7, 32, 1000));
  const reads: number[] = [];
  const read = async (into: Uint8Array, position: number) => {
    reads.push(into.length);
    return bytes.copy(into, 0, position);
  };
  return { bytes, reads, size: bytes.length, read, close: async () => {} };
}

test("reads a record above 128 MiB", async () => {
  const records = await readRecords(logWith(2 ** 27 + 1), 0, 1);
  expect(records.map(({ bytes }) => bytes.length)).toEqual([2 ** 27 + 1]);
});

test("does not buffer a long record whose checksum is wrong", async () => {
  const log = logWith(2 ** 23);
  log.bytes[5000] = 1;
  expect(await readRecords(log, 0, 1)).toEqual([]);
  expect(Math.max(...log.reads)).toBeLessThan(2 ** 22);
});
