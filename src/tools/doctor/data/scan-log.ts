import { Buffer } from "node:buffer";
import type { Disk } from "../../../base/ports.ts";
import { HOUR_MS, MIB } from "../../../monitor/health/units.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { epochOf, type Zxid } from "../../../protocol/zxid.ts";
import type { LogEnd, LogRecord } from "../../../storage/log/log-format.ts";
import { visitRecords } from "../../../storage/log/log-reader.ts";

/** Far above the usual jute.maxbuffer, so that a record that is merely too large is not mistaken for damage. */
export const RECORD_BYTES_MAX = 256 * MIB;
/** Offsets in a txn's header. Reading only these fields is much faster than decoding each txn. */
const TIME_AT = 20;
const TYPE_AT = 28;

/** What the records of the logs add up to. */
export class Traffic {
  lastZxid = -1 as Zxid;
  lastTimeMs = 0;
  largest = { zxid: this.lastZxid, bytes: 0 };
  /** The txns of the last hour. */
  readonly recent = { txns: 0, sessions: 0, failures: 0, elections: 0, stepBackMs: 0 };
  readonly #sinceMs: number;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs - HOUR_MS;
  }

  add({ zxid, bytes }: LogRecord): void {
    if (zxid <= this.lastZxid) return;
    const header = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const timeMs = header.readIntBE(TIME_AT + 2, 6);
    if (bytes.length > this.largest.bytes) this.largest = { zxid, bytes: bytes.length };
    if (Math.max(timeMs, this.lastTimeMs) >= this.#sinceMs)
      this.#addRecent(zxid, timeMs, header.readInt32BE(TYPE_AT));
    this.lastZxid = zxid;
    this.lastTimeMs = timeMs;
  }

  #addRecent(zxid: Zxid, timeMs: number, type: number): void {
    const { recent } = this;
    recent.txns++;
    if (type === OpCode.createSession) recent.sessions++;
    if (type === OpCode.error) recent.failures++;
    if (this.lastZxid >= 0 && epochOf(zxid) !== epochOf(this.lastZxid)) recent.elections++;
    recent.stepBackMs = Math.max(recent.stepBackMs, this.lastTimeMs - timeMs);
  }
}

/** How a log file begins and ends. */
export interface LogScan {
  readonly firstZxid: Zxid | undefined;
  readonly end: LogEnd;
}

/** Verifies every record of a log file, and adds it to `traffic`. */
export async function scanLog(disk: Disk, path: string, traffic: Pick<Traffic, "add">): Promise<LogScan> {
  const first = await scanOnce(disk, path, traffic);
  if (first.end.kind === "clean") return first;
  // A write that overtakes the reader looks like damage. Real damage is at the same place in a second pass.
  const second = await scanOnce(disk, path, traffic);
  return second.end.offset > first.end.offset ? { ...second, end: { ...second.end, kind: "clean" } } : second;
}

async function scanOnce(disk: Disk, path: string, traffic: Pick<Traffic, "add">): Promise<LogScan> {
  let firstZxid: Zxid | undefined;
  const end = await visitRecords({ disk, recordBytesMax: RECORD_BYTES_MAX }, path, (record) => {
    firstZxid ??= record.zxid;
    traffic.add(record);
  });
  return { firstZxid, end };
}
