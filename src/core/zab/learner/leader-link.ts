import { unreachable } from "../../../base/invariant.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { Join } from "../lineage/verdict.ts";
import type { PeerContext } from "../peer-context.ts";
import type { DurablePacket, LinkId, Packet } from "../peer-io.ts";
import type { ZabPhase } from "../role.ts";

/**
 * The phases of a learner's link to its leader (quorum-protocol 3.3):
 * - `dialling`: not connected yet
 * - `introduced`: waiting for LEADERINFO
 * - `acknowledged`: has accepted the epoch and is waiting for DIFF, TRUNC or SNAP
 * - `receiving`: receiving the leader's snapshot
 * - `cutting`: truncating the local log
 * - `syncing`: receiving the missing txns, up to NEWLEADER
 * - `installing`: saving the leader's history as a snapshot
 * - `following`: has the leader's history and is waiting for UPTODATE
 * - `serving`: serving clients
 */
export type FollowPhase =
  | "dialling"
  | "introduced"
  | "acknowledged"
  | "receiving"
  | "cutting"
  | "syncing"
  | "installing"
  | "following"
  | "serving";

/** The state of a learner's connection to its leader: the two endpoints, the protocol phase and the timeout. */
export class LeaderLink {
  readonly leaderSid: number;
  readonly isObserver: boolean;
  /** Whether this server writes a txn log. An observer can be configured not to. */
  readonly isLogging: boolean;
  readonly #context: PeerContext;
  phase: FollowPhase = "dialling";
  /** Whether the leader is a Menagerie server, which accepts cumulative ACKs. Apache needs one ACK per proposal. */
  isLeaderOurs = false;
  /** The result of comparing the histories, if the leader has described its own. */
  verdict: Join | undefined;
  /** The time at which the leader is considered dead if nothing more is received from it. */
  deadlineMs = Number.POSITIVE_INFINITY;
  /** Whether the other end replies to status messages on the election port. */
  hasStatusMessages = false;
  /** Whether the leader expires no session without the consent of a quorum. */
  asksConsent = false;
  /** When this learner last had a sign that the leader works. `LeaderMonitor` measures the leader's silence from it. */
  heardAtMs = 0;
  #id: LinkId = 0;
  #openedAtMs = 0;

  constructor(context: PeerContext, leaderSid: number) {
    this.#context = context;
    this.leaderSid = leaderSid;
    this.isObserver = context.learnerType === "observer";
    this.isLogging = !this.isObserver || context.ensemble.observersPersist;
  }

  /** The id of the link, or 0 while not connected. */
  get id(): LinkId {
    return this.#id;
  }

  /** When the link was opened (`Instant.elapsedMs`). */
  get openedAtMs(): number {
    return this.#openedAtMs;
  }

  /** Whether the sync is complete, so that new proposals are logged immediately. */
  get hasHistory(): boolean {
    return this.phase === "following" || this.phase === "serving";
  }

  get zabPhase(): ZabPhase {
    switch (this.phase) {
      case "dialling":
      case "introduced":
      case "acknowledged":
        return "discovery";
      case "receiving":
      case "cutting":
      case "syncing":
      case "installing":
      case "following":
        return "synchronization";
      case "serving":
        return "broadcast";
      default:
        return unreachable(this.phase, "learner phase");
    }
  }

  opened(id: LinkId): void {
    this.#id = id;
    this.#openedAtMs = this.#context.nowMs;
    this.phase = "introduced";
    this.restartClock();
  }

  /** Restarts the timeout. Called when data arrives from the leader and when a new phase begins. */
  restartClock(): void {
    const { initLimitMs, nowMs, syncLimitMs } = this.#context;
    this.deadlineMs = nowMs + (this.hasHistory ? syncLimitMs : initLimitMs);
  }

  /** The name and value of the current timeout, for log messages. */
  get limit(): string {
    const { initLimitMs, syncLimitMs } = this.#context;
    return this.hasHistory ? `syncLimit (${syncLimitMs} ms)` : `initLimit (${initLimitMs} ms)`;
  }

  send(bytes: Packet): void {
    this.#context.peerOutbox.send(this.#id, bytes);
  }

  sendDurable(bytes: DurablePacket): void {
    this.#context.peerOutbox.sendDurable(this.#id, bytes);
  }

  acknowledgeUpTo(zxid: Zxid): void {
    this.#context.peerOutbox.acknowledgeUpTo(this.#id, zxid);
  }

  /** Returns to dialling, because the link has ended before the leader's first packet. */
  closeWithoutReply(): void {
    this.close();
    this.phase = "dialling";
    this.deadlineMs = Number.POSITIVE_INFINITY;
  }

  /** Closes the link. Packets that arrive before the host has closed the socket are ignored. */
  close(): void {
    if (this.#id !== 0) this.#context.peerOutbox.close(this.#id);
    this.#id = 0;
  }
}
