import { expect, it } from "vitest";
import { LOG_HEADER, LOG_HEADER_BYTES, writeRecord } from "../../../../src/storage/log/log-format.ts";
import { LogScanner } from "../../../../src/storage/log/log-scanner.ts";

/** Further into the file than any torn write can reach. */
const FAR = 5_000_000;

/** Returns a preallocated log file with a record at each of the given offsets. */
function logWithRecordsAt(...offsets: number[]): Buffer {
  const file = Buffer.alloc(FAR + 4096);
  file.set(LOG_HEADER);
  for (const [index, offset] of offsets.entries()) {
    const payload = Buffer.alloc(40, 1);
    payload.writeBigInt64BE(BigInt(index + 1), 12);
    writeRecord(file, offset, payload);
  }
  return file;
}

function endOf(file: Buffer): string {
  const scanner = new LogScanner();
  let at = 0;
  while (scanner.end === undefined) {
    const count = file.copy(scanner.space(), 0, at);
    at += count;
    if (count === 0) scanner.finish();
    else scanner.filled(count);
    while (scanner.next() !== undefined);
  }
  return scanner.end.kind;
}

it("accepts a long run of zeros at the end of the file", () => {
  expect(endOf(logWithRecordsAt(LOG_HEADER_BYTES))).toBe("clean");
});

it.each([
  ["between records", 100, "corrupt"],
  ["inside a record", 40, "corrupt"],
  ["at the file header", 0, "foreign"],
])("rejects a record after a long run of zeros that starts %s", (_where, start, kind) => {
  expect(endOf(logWithRecordsAt(LOG_HEADER_BYTES, FAR).fill(0, start, FAR))).toBe(kind);
});
