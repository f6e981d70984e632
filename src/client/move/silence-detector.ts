import type { Zxid } from "../../protocol/zxid.ts";
import { type DialTarget, targetKeyOf } from "../machine/server-list.ts";
import type { ConnectionTracker } from "./connection-tracker.ts";
import type { MoveDeadlines } from "./move-deadlines.ts";
import type { MoverReady } from "./mover-io.ts";
import { SERVERS_MIN } from "./server-rotation.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** A server that owes a reply counts as silent once it has sent nothing for this long. */
const SILENCE_MS_MAX = 2_000;
/**
 * When the application is about to time out or the session's lease is about to end, a shorter silence counts too, but
 * none below this fraction of the session's timeout.
 */
const SILENCE_MIN = 1 / 8;
const MISSED_HEARTBEATS = 2;
/**
 * The fraction of the session's timeout that a probe may take. A direct client gives as much to one of three servers.
 */
const PROBE = 1 / 3;
/**
 * A session with more watches than this does not leave a silent server. If the other servers have little memory, they
 * may all decline the move, and the session would have given up a server that may yet recover.
 */
export const LEAVING_WATCH_BYTES_MAX = 1024 * 1024;

/**
 * Tells `SessionMover` when to leave a server that sends nothing
 * (docs/internals/session-moves.md#a-stall-costs-no-more-than-without-moves). It first asks the other servers whether
 * they would take the session, and leaves only for one that has accepted such a *probe*.
 *
 * A slow disk causes no move, because its server still sends heartbeats. Nor should an election, during which no member
 * replies to a probe. When the first member does reply, the session waits for a grace period, in which its own server
 * can resume too. Times are monotonic milliseconds.
 */
export class SilenceDetector {
  /** When the server last sent anything. */
  receivedMs = 0;
  /** The interval between the server's heartbeats, as it has announced it. */
  heartbeatMs = NEVER;
  /** The servers that have accepted a probe during this silence, by key. */
  readonly #ready = new Set<string>();
  readonly #tracker: ConnectionTracker;
  readonly #deadlines: MoveDeadlines;
  #probedMs = -NEVER;
  #leaveAtMs = NEVER;

  constructor(tracker: ConnectionTracker, deadlines: MoveDeadlines) {
    this.#tracker = tracker;
    this.#deadlines = deadlines;
  }

  get isProbing(): boolean {
    return this.#probedMs !== -NEVER;
  }

  get #silenceMsMin(): number {
    return Math.min(this.#deadlines.timeoutMs * SILENCE_MIN, SILENCE_MS_MAX);
  }

  /**
   * How long the session stays after another server has accepted a probe. Probes are repeated after half of this time.
   */
  get #graceMs(): number {
    return this.#silenceMsMin / 4;
  }

  /** Ends a silence. */
  received(nowMs: number): void {
    this.receivedMs = nowMs;
    if (!this.isProbing) return;
    this.#probedMs = -NEVER;
    this.#leaveAtMs = NEVER;
    this.#ready.clear();
  }

  /** When to leave if a server is ready, and otherwise when to probe. Infinity if it is too late for a move. */
  get nextDeadline(): number {
    if (this.#ready.size > 0) return this.#leaveAtMs;
    const sinceMs = Math.max(this.#tracker.awaitedSinceMs, this.receivedMs);
    const silentAtMs = Math.min(
      this.receivedMs + MISSED_HEARTBEATS * this.heartbeatMs,
      sinceMs + SILENCE_MS_MAX,
      Math.max(this.#deadlines.leaveByMs, sinceMs + this.#silenceMsMin),
    );
    // Probes begin one grace period before the server counts as silent, so that the session can leave at that moment.
    const atMs = Math.max(silentAtMs - this.#graceMs, this.#probedMs + this.#graceMs / 2);
    return this.#deadlines.allowsLeavingSilent(atMs, false) ? atMs : NEVER;
  }

  /** Call it at the deadline. Returns the servers to leave for, or else the probes to send. */
  tick(current: DialTarget, all: readonly DialTarget[], nowMs: number): DialTarget[] | MoverReady["probes"] {
    const { isQuiet, watchBytes } = this.#tracker;
    // The move can make the silent server close the previous connection: if the new handshake reaches that same server,
    // or if the leader rejects a pending write from it. Such a move must end within the *lease*, the time for which the
    // session is certain to exist.
    const servers = all.filter((server) =>
      this.#deadlines.allowsLeavingSilent(nowMs, !isQuiet || targetKeyOf(server) === targetKeyOf(current)),
    );
    const ready = servers.filter((server) => this.#ready.has(targetKeyOf(server)));
    // The first probe goes to only one server, because each may cost a TLS handshake, and all clients of a silent
    // server send theirs at once.
    const other = servers.find((server) => targetKeyOf(server) !== targetKeyOf(current));
    const only = this.isProbing || all.length < SERVERS_MIN ? undefined : other;
    this.#probedMs = nowMs;
    this.#ready.clear();
    if (watchBytes > LEAVING_WATCH_BYTES_MAX) return undefined;
    return ready.length > 0 ? ready : { servers, only, endsMs: nowMs + this.#deadlines.timeoutMs * PROBE };
  }

  /**
   * Records that a server has accepted a probe. Returns false if its journal of txns begins too late to replay what
   * this session has missed.
   */
  probeAccepted(server: DialTarget, journalStart: Zxid, nowMs: number): boolean {
    if (journalStart > this.#tracker.position) return false;
    if (this.#ready.size === 0) this.#leaveAtMs = nowMs + this.#graceMs;
    this.#ready.add(targetKeyOf(server));
    return true;
  }
}
