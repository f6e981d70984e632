import { OpCode } from "../../../protocol/opcode.ts";
import { ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";

/** Per-connection statistics, as shown by the `cons` four-letter word and the `connections` admin command. */
export class ConnectionStats {
  packetsReceived = 0;
  packetsSent = 0;
  /**
   * The opcode of the last completed request, or null if there has been none. It is `OpCode.error` if that request was
   * rejected, and after a reset.
   */
  lastOperation: number | null = null;
  /** The xid of the last completed request, ignoring the reserved negative xids. -1 after a reset. */
  lastCxid = 0;
  /** The zxid of the last reply. -1 after a reset. */
  lastZxid: Zxid = ZXID_ZERO;
  /** When the last reply was sent (`Instant.elapsedMs`), or 0 if there has been none. */
  lastResponseElapsedMs = 0;
  lastLatencyMs = 0;
  maxLatencyMs = 0;
  /** Starts at 0, as in Apache, so a real minimum is reported only after the first reset. */
  #minLatencyMs = 0;
  #latencySumMs = 0;
  #completed = 0;

  get minLatencyMs(): number {
    return this.#completed === 0 ? 0 : this.#minLatencyMs;
  }

  get avgLatencyMs(): number {
    return this.#completed === 0 ? 0 : this.#latencySumMs / this.#completed;
  }

  countReply(xid: number, zxid: Zxid, operation: number, receivedAtMs: number, nowMs: number): void {
    // Reserved xids (such as a ping's) are negative and must not overwrite the last ordinary one.
    if (xid >= 0) this.lastCxid = xid;
    this.lastZxid = zxid;
    this.lastOperation = operation;
    this.lastResponseElapsedMs = nowMs;
    const latencyMs = nowMs - receivedAtMs;
    this.lastLatencyMs = latencyMs;
    if (latencyMs < this.#minLatencyMs) this.#minLatencyMs = latencyMs;
    if (latencyMs > this.maxLatencyMs) this.maxLatencyMs = latencyMs;
    this.#latencySumMs += latencyMs;
    this.#completed++;
  }

  /** Resets the statistics, for the `crst` four-letter word. */
  reset(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.lastOperation = OpCode.error;
    this.lastCxid = -1;
    this.lastZxid = ZXID_NONE;
    this.lastResponseElapsedMs = 0;
    this.lastLatencyMs = 0;
    this.maxLatencyMs = 0;
    this.#minLatencyMs = Number.POSITIVE_INFINITY;
    this.#latencySumMs = 0;
    this.#completed = 0;
  }
}
