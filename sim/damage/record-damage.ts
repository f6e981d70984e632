import type { Rng } from "../../src/base/ports.ts";
import { LOG_HEADER_BYTES } from "../../src/storage/log/log-format.ts";
import { framedRecordsIn } from "../../src/storage/repair/framed-records.ts";

/** Returns a view of each readable record of a log file. Changing a view changes the file's bytes. */
export function recordsOf(log: Buffer): Buffer[] {
  return framedRecordsIn(log.subarray(LOG_HEADER_BYTES)).map(({ frame }) => frame);
}

/** Flips one bit anywhere in `bytes`. */
export function flipBit(bytes: Uint8Array, rng: Rng): void {
  bytes[rng.below(bytes.length)]! ^= 1 << rng.below(8);
}

/** Damages one record: a bit anywhere, a bit of its checksum, length or txn header, its end byte, or all of it. */
export function damageRecord(record: Buffer, rng: Rng): void {
  const part = [record, record.subarray(0, 40), record.subarray(-1), undefined][rng.below(4)];
  if (part === undefined) record.set(rng.bytes(record.length));
  else flipBit(part, rng);
}
