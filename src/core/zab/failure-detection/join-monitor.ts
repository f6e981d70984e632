import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import { Leader } from "../leader/leader.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Role } from "../role.ts";
import { CHANGE_STEPS } from "./flush-probe.ts";
import { EPOCH_OVERDUE, type StatusMessage } from "./status-message.ts";
import type { StatusSender } from "./status-sender.ts";

const CHECKS_PER_TICK = 4;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Tells a slow leader change from a failed one, between the start of a role and its service. The quorum link is silent
 * while either side waits for its disk, so a learner queries its leader on the election port.
 */
export class JoinMonitor {
  readonly #context: PeerContext;
  readonly #sender: StatusSender;
  readonly #leave: (reason: string) => void;
  #checkAtMs = NEVER;
  /** How long a named successor may be silent or lack a quorum. An elected leader has `initLimit`, as in Apache. */
  #limitMs = NEVER;
  /** The time since the role began or its leader last replied. It is counted in checks, so a pause here adds none. */
  #waitedMs = 0;
  #hasReplied = false;
  /** As a learner, when it began to time its own disk, because the leader's epoch had not arrived. */
  #probedAtMs = NEVER;
  /** As a leader that waited for its disk at the last check, the voters that find its epoch overdue. */
  #overdueFor: Set<number> | undefined;
  /** The epoch in which this member last withdrew. If it is elected again, the others have found no other leader. */
  #withdrawnInEpoch: number | undefined;

  /** @param leave ends the current role */
  constructor(context: PeerContext, sender: StatusSender, leave: (reason: string) => void) {
    this.#context = context;
    this.#sender = sender;
    this.#leave = leave;
  }

  get nextDeadline(): number {
    return this.#checkAtMs;
  }

  /** @param isNamed whether the previous leader has named this role's leader, without an election */
  roleBegins(isNamed: boolean): void {
    const { nowMs } = this.#context;
    this.#limitMs = isNamed ? takeoverLimitMs(this.#context) : NEVER;
    this.#waitedMs = 0;
    this.#hasReplied = false;
    this.#probedAtMs = NEVER;
    this.#overdueFor = undefined;
    this.#checkAtMs = nowMs + this.#intervalMs;
  }

  tick(role: Role | null): void {
    const { hold, nowMs } = this.#context;
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = NEVER;
    if (role === null || role.isServing) return;
    this.#checkAtMs = nowMs + this.#intervalMs;
    this.#waitedMs += this.#intervalMs;
    this.#overdueFor = this.#awaitsOwnDisk(role) ? (this.#overdueFor ?? new Set()) : undefined;
    if (role instanceof Learner) this.#queryLeader(role);
    else if (isEstablishing(role)) hold.renew();
    else if (role instanceof Leader && this.#waitedMs >= this.#limitMs)
      this.#leave("no quorum is connected to this successor");
  }

  received(from: number, { kind, token }: StatusMessage, role: Role | null): void {
    if (kind === "lagging" && token === EPOCH_OVERDUE && this.#awaitsOwnDisk(role)) this.#countOverdue(from);
    // A leader that gives up closes its links, which a learner that is still dialling would not notice.
    if (!(role instanceof Learner) || from !== role.leaderSid || role.phase === "dialling") return;
    this.#waitedMs = 0;
    this.#hasReplied = true;
    if (kind === "establishing") this.#context.hold.renew();
  }

  #awaitsOwnDisk(role: Role | null): boolean {
    return isEstablishing(role) && !this.#context.isQuiet;
  }

  /** A leader withdraws for a quorum with faster disks, and is in no election until its own flush has ended. */
  #countOverdue(sid: number): void {
    const { currentEpoch, detectionTimeMs, view } = this.#context;
    const voters = this.#overdueFor?.add(sid);
    if (voters === undefined || !containsAllQuorums(view, voters)) return;
    if (detectionTimeMs === NEVER || this.#withdrawnInEpoch === currentEpoch) return;
    this.#withdrawnInEpoch = currentEpoch;
    this.#leave(`the flush of its epoch is overdue, and servers ${[...voters].join(", ")} have faster disks`);
  }

  /** Only a comparison with this member's own disk tells a leader's hung disk from storage that is slow for all. */
  #isEpochOverdue(): boolean {
    const { detectionTimeMs, flushProbe, isStopping, learnerType, mayVote, nowMs, roundTrips } =
      this.#context;
    if (detectionTimeMs === NEVER || isStopping || !mayVote || learnerType === "observer") return false;
    if (this.#probedAtMs === NEVER) {
      this.#probedAtMs = nowMs;
      flushProbe.start(nowMs);
    }
    const changeMs = CHANGE_STEPS * (flushProbe.durationMs(nowMs) + roundTrips.typicalMs);
    return nowMs - this.#probedAtMs >= detectionTimeMs / 4 + changeMs;
  }

  #queryLeader({ leaderSid, phase, zabPhase }: Learner): void {
    const { currentEpoch: epoch, hold } = this.#context;
    const isWatched = this.#limitMs !== NEVER && zabPhase === "discovery";
    const isOverdue = phase === "introduced" && this.#isEpochOverdue();
    // A leader that sends packets but has never replied may run a version without status messages.
    if (isWatched && this.#waitedMs >= this.#limitMs && (this.#hasReplied || phase !== "acknowledged"))
      this.#leave(`server ${leaderSid} has not taken over, and has been silent for ${this.#waitedMs} ms`);
    else if (isWatched || isOverdue || hold.isActive) {
      this.#sender.send([leaderSid], {
        kind: "lagging",
        leaderSid,
        epoch,
        token: isOverdue ? EPOCH_OVERDUE : 0,
      });
    }
  }

  get #intervalMs(): number {
    return Math.ceil(Math.min(this.#context.tickMs, this.#limitMs) / CHECKS_PER_TICK);
  }
}

/** How long it may take until a quorum has connected to a new leader. */
export function takeoverLimitMs({ detectionTimeMs, roundTrips, syncLimitMs }: PeerContext): number {
  return Math.min(2 * (detectionTimeMs + roundTrips.typicalMs), syncLimitMs);
}

/** Whether a quorum is connected to this leader, which does not serve yet. No other leader can serve meanwhile. */
export function isEstablishing(role: Role | null): boolean {
  return role instanceof Leader && !role.isServing && role.isQuorumConnected;
}
