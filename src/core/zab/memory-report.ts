// A learner reports how large a tree it can hold with each reply to a PING. The report has the form of an active
// session with the id 0, which never exists, so earlier versions ignore it. In place of the timeout it has KiB.
import { JuteReader } from "../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";

const KIB = 1024;
const KIB_MAX = 0x7fffffff;
const REPORT_BYTES = 12;

/** Begins the data of a PING with this server's report. A server without a limit sends none. */
export function writeMemoryReport(body: JuteWriter, guard: MemoryGuard): void {
  const { capacityBytes } = guard.check();
  if (!Number.isFinite(capacityBytes)) return;
  body.writeRaw(new Uint8Array(8));
  body.writeInt(Math.min(KIB_MAX, Math.max(1, Math.floor(capacityBytes / KIB))));
}

/** Passes the report in the data of a learner's PING, if there is one, to the guard. */
export function readMemoryReport(data: Uint8Array | null, sid: number, guard: MemoryGuard | undefined): void {
  if (data === null || data.length < REPORT_BYTES) return;
  const reader = new JuteReader(data);
  if (!reader.readInt64().isZero()) return;
  const kib = reader.readInt();
  if (kib > 0) guard?.memberReported(sid, kib * KIB);
}
