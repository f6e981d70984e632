import type { MoveDeadlines } from "./move-deadlines.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** The longest silence of a server that owes a reply. */
const SILENCE_MS_MAX = 2_000;
/** The shortest such silence that counts, as a fraction of the session's timeout. */
const SILENCE_MIN = 1 / 8;
const MISSED_HEARTBEATS = 2;

/**
 * Decides when a session leaves a server that sends nothing. A server with a slow disk still sends heartbeats. During
 * an election no member replies to a probe, and afterwards the session's own gets a grace period to serve again too.
 * Times are monotonic milliseconds.
 */
export class SilenceDetector {
  /** When the server last sent anything. */
  receivedMs = 0;
  /** The interval that the server has announced. Earlier versions send no heartbeats. */
  heartbeatMs = NEVER;
  /** The servers that have accepted a probe during this silence, by key. */
  readonly ready = new Set<string>();
  /** How long the first of them took to reply. */
  probeMs = 0;
  readonly #deadlines: MoveDeadlines;
  #probedMs = -NEVER;
  #leaveAtMs = NEVER;

  constructor(deadlines: MoveDeadlines) {
    this.#deadlines = deadlines;
  }

  get isProbing(): boolean {
    return this.#probedMs !== -NEVER;
  }

  get #silenceMsMin(): number {
    return Math.min(this.#deadlines.timeoutMs * SILENCE_MIN, SILENCE_MS_MAX);
  }

  /** The grace period. Probes are repeated twice as often. */
  get #graceMs(): number {
    return this.#silenceMsMin / 4;
  }

  /** Ends a silence. */
  received(nowMs: number): void {
    this.receivedMs = nowMs;
    if (!this.isProbing) return;
    this.#probedMs = -NEVER;
    this.#leaveAtMs = NEVER;
    this.ready.clear();
  }

  /** When to leave if a server is {@link ready}, and otherwise when to probe. Infinity if it is too late for a move. */
  nextDeadline(awaitedSinceMs: number): number {
    if (this.ready.size > 0) return this.#leaveAtMs;
    const sinceMs = Math.max(awaitedSinceMs, this.receivedMs);
    const silentAtMs = Math.min(
      this.receivedMs + MISSED_HEARTBEATS * this.heartbeatMs,
      sinceMs + SILENCE_MS_MAX,
      Math.max(this.#deadlines.leaveByMs, sinceMs + this.#silenceMsMin),
    );
    const atMs = Math.max(silentAtMs - this.#graceMs, this.#probedMs + this.#graceMs / 2);
    return this.#deadlines.allowsLeavingSilent(atMs, false) ? atMs : NEVER;
  }

  probed(nowMs: number): void {
    this.#probedMs = nowMs;
    this.ready.clear();
  }

  probeAccepted(key: string, probeMs: number, nowMs: number): void {
    if (this.ready.size === 0) {
      this.#leaveAtMs = nowMs + this.#graceMs;
      this.probeMs = probeMs;
    }
    this.ready.add(key);
  }
}
