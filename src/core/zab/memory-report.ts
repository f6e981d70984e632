// A learner reports how large a tree it can hold with each reply to a PING, so that the leader's `MemoryGuard` can
// reject writes that a voter has no memory for (docs/internals/memory-limit.md). The report has the form of an active
// session with the id 0, which never exists, so Apache ignores it. In place of the timeout it has the capacity
// in KiB.
import { JuteReader } from "../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";
import { memberOf } from "../quorum/membership.ts";
import type { PeerContext } from "./peer-context.ts";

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

/**
 * Passes the report in the data of a learner's PING, if there is one, to the guard. Only a voter's report counts: an
 * observer, or a server that is waiting to be added, must not stop the writes of an ensemble that does not need it.
 */
export function readMemoryReport(data: Uint8Array | null, sid: number, { server, view }: PeerContext): void {
  if (data === null || data.length < REPORT_BYTES || server === null) return;
  const reader = new JuteReader(data);
  if (!reader.readInt64().isZero()) return;
  const kib = reader.readInt();
  const isVoter = memberOf(view.committed, sid)?.peerType === "participant";
  if (isVoter && kib > 0) server.memory.memberReported(sid, kib * KIB);
  else server.memory.memberLeft(sid);
}
