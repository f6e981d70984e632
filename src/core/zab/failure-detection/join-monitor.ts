import { Leader } from "../leader/leader.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Role } from "../role.ts";
import { encodeStatus, type StatusMessage } from "./status-message.ts";

const CHECKS_PER_TICK = 4;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Tells a slow leader change from a failed one, between the start of a role and its service. The quorum link is silent
 * while either side waits for its disk, so a learner queries its leader on the election port.
 */
export class JoinMonitor {
  readonly #context: PeerContext;
  readonly #leave: (reason: string) => void;
  #checkAtMs = NEVER;
  /** How long a named successor may be silent or lack a quorum. An elected leader has `initLimit`, as in Apache. */
  #limitMs = NEVER;
  /** The time since the role began or its leader last replied. It is counted in checks, so a pause here adds none. */
  #waitedMs = 0;
  #hasReplied = false;

  /** @param leave ends the current role */
  constructor(context: PeerContext, leave: (reason: string) => void) {
    this.#context = context;
    this.#leave = leave;
  }

  get nextDeadline(): number {
    return this.#checkAtMs;
  }

  /** @param isNamed whether the previous leader has named this role's leader, without an election */
  roleBegins(isNamed: boolean): void {
    const { detectionTimeMs, nowMs, roundTrips, syncLimitMs } = this.#context;
    this.#limitMs = isNamed ? Math.min(2 * (detectionTimeMs + roundTrips.typicalMs), syncLimitMs) : NEVER;
    this.#waitedMs = 0;
    this.#hasReplied = false;
    this.#checkAtMs = nowMs + this.#intervalMs;
  }

  tick(role: Role | null): void {
    const { hold, nowMs } = this.#context;
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = NEVER;
    if (role === null || role.isServing) return;
    this.#checkAtMs = nowMs + this.#intervalMs;
    this.#waitedMs += this.#intervalMs;
    if (role instanceof Learner) this.#queryLeader(role);
    else if (isEstablishing(role)) hold.renew();
    else if (role instanceof Leader && this.#waitedMs >= this.#limitMs)
      this.#leave("no quorum is connected to this successor");
  }

  received(from: number, { kind }: StatusMessage, role: Role | null): void {
    // A leader that gives up closes its links, which a learner that is still dialling would not notice.
    if (!(role instanceof Learner) || from !== role.leaderSid || role.phase === "dialing") return;
    this.#waitedMs = 0;
    this.#hasReplied = true;
    if (kind === "establishing") this.#context.hold.renew();
  }

  #queryLeader({ leaderSid, phase, zabPhase }: Learner): void {
    const { currentEpoch: epoch, hold, peerOutbox, sid } = this.#context;
    const isWatched = this.#limitMs !== NEVER && zabPhase === "discovery";
    // A leader that sends packets but has never replied may run a version without status messages.
    if (isWatched && this.#waitedMs >= this.#limitMs && (this.#hasReplied || phase !== "acknowledged"))
      this.#leave(`server ${leaderSid} has not taken over, and has been silent for ${this.#waitedMs} ms`);
    else if (isWatched || hold.isActive) {
      const payload = encodeStatus(sid, { kind: "lagging", leaderSid, epoch, token: 0 });
      peerOutbox.notify([{ to: leaderSid, payload }]);
    }
  }

  get #intervalMs(): number {
    return Math.ceil(Math.min(this.#context.tickMs, this.#limitMs) / CHECKS_PER_TICK);
  }
}

/** Whether a quorum is connected to this leader, which does not serve yet. No other leader can serve meanwhile. */
export function isEstablishing(role: Role | null): boolean {
  return role instanceof Leader && !role.isServing && role.isQuorumConnected;
}
