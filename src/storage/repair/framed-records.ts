import { Buffer } from "node:buffer";
import { nextZxid, type Zxid } from "../../protocol/zxid.ts";
import { intactPayloadAt, payloadZxid, RECORD_FRAME_BYTES, writeRecord } from "../log/log-format.ts";
import { readLog } from "../log/log-reader.ts";
import type { DataFiles } from "./log-hole.ts";

/** A record as it is in a log file, with its checksum, length and end byte. */
export interface FramedRecord {
  readonly zxid: Zxid;
  readonly frame: Buffer;
}

/** Returns the record that starts at offset `at`, if it is complete and intact. */
export function framedRecordAt(bytes: Buffer, at: number): FramedRecord | undefined {
  const payload = intactPayloadAt(bytes, at);
  if (payload === undefined) return undefined;
  const zxid = payloadZxid(payload);
  const frame = bytes.subarray(at, at + RECORD_FRAME_BYTES + payload.length);
  return zxid === undefined ? undefined : { zxid, frame };
}

/** Returns the intact records with which `bytes` start. */
export function framedRecordsIn(bytes: Buffer): FramedRecord[] {
  const records: FramedRecord[] = [];
  for (let at = 0, record = framedRecordAt(bytes, 0); record !== undefined;) {
    records.push(record);
    at += record.frame.length;
    record = framedRecordAt(bytes, at);
  }
  return records;
}

/** Reads the records above `after` until they total `wantedBytes`, or until the log ends or cannot be read. */
export async function readFramedRecords(files: DataFiles, after: Zxid, wantedBytes: number): Promise<Buffer> {
  const { disk, directory, recordBytesMax } = files;
  const range = { from: nextZxid(after), through: Number.MAX_SAFE_INTEGER as Zxid };
  const frames: Buffer[] = [];
  let total = 0;
  try {
    for await (const records of readLog({ disk, directory: directory.logDir, recordBytesMax, ...range })) {
      for (const { bytes } of records) {
        const frame = Buffer.allocUnsafe(RECORD_FRAME_BYTES + bytes.length);
        total += writeRecord(frame, 0, bytes);
        frames.push(frame);
        if (total >= wantedBytes) return Buffer.concat(frames);
      }
    }
  } catch {
    // This log may be damaged too, or a file was purged meanwhile. The records before that place are still good.
  }
  return Buffer.concat(frames);
}
