import { containsAllQuorums, votersOf } from "../../quorum/quorum-view.ts";
import { Leader } from "../leader/leader.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Role } from "../role.ts";
import { takeoverLimitMs } from "./join-monitor.ts";
import { DIAL_OVERDUE, DIALLING, type StatusMessage } from "./status-message.ts";
import type { StatusSender } from "./status-sender.ts";

/** A dial is overdue after this many checks, so that a pause of this process does not count. */
const CHECKS = 4;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Keeps a member whose quorum port is unreachable from winning one election after another. Only a leader needs that
 * port, so such a member looks healthy until it has won. It then withdraws, and lets the others go first.
 */
export class PortMonitor {
  readonly #context: PeerContext;
  readonly #sender: StatusSender;
  readonly #leave: (reason: string) => void;
  #beganMs = 0;
  #isNamed = false;
  #checkAtMs = NEVER;
  #checks = 0;
  /** The voters whose dials to this leader are overdue. */
  readonly #overdueFor = new Set<number>();
  /** The epoch in which this member last gave up leading without a quorum. */
  #failedInEpoch = -1;

  // The rest describes the time since this member last served.
  /** How many voters it last withdrew for. If it has won again, they have no other leader, so it takes more. */
  #withdrawnFor = 0;
  /** The leader that has withdrawn for this member. No second one is asked to, as all handshakes may just be slow. */
  #withdrawnSid: number | undefined;
  #failures = 0;
  #abstentionsLeft = 0;

  /** @param leave ends the current role */
  constructor(context: PeerContext, sender: StatusSender, leave: (reason: string) => void) {
    this.#context = context;
    this.#sender = sender;
    this.#leave = leave;
  }

  get nextDeadline(): number {
    return this.#checkAtMs;
  }

  roleBegins(isNamed: boolean): void {
    this.#beganMs = this.#context.nowMs;
    this.#isNamed = isNamed;
    this.#checks = 0;
    this.#overdueFor.clear();
    this.#scheduleCheck();
  }

  /** A single short attempt proves nothing, because an election can end with a winner that the voters have left. */
  roleEnded(role: Role | null): void {
    if (!awaitsConnections(role)) return;
    const context = this.#context;
    const isSuspect = ++this.#failures > 1 || this.#isNamed || this.#overdueFor.size > 0;
    if (!isSuspect && context.nowMs - this.#beganMs < takeoverLimitMs(context)) return;
    if (isSuspect) context.unreachedAtMs = context.nowMs;
    this.#failedInEpoch = context.currentEpoch;
    // The rest of a minority may have the same fault, and each of them wins once.
    this.#abstentionsLeft = Math.floor(votersOf(context.view).size / 2);
    context.notice(
      "warn",
      "no quorum has connected to this leader, so it is no candidate at the start of the next election. If they are " +
        "running, check that they can reach its quorum port",
    );
  }

  /** Whether this member abstains at the start of the search that begins now. */
  takeAbstention(): boolean {
    if (this.#abstentionsLeft === 0) return false;
    this.#abstentionsLeft--;
    return true;
  }

  established(leaderSid: number): void {
    this.#checkAtMs = NEVER;
    this.#withdrawnFor = this.#failures = this.#abstentionsLeft = 0;
    this.#withdrawnSid = undefined;
    if (leaderSid === this.#context.sid) this.#context.unreachedAtMs = Number.NEGATIVE_INFINITY;
  }

  tick(role: Role | null): void {
    const { currentEpoch: epoch, nowMs } = this.#context;
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = NEVER;
    if (!isDialling(role)) return;
    this.#scheduleCheck();
    const { leaderSid } = role;
    const isOverdue = ++this.#checks >= CHECKS && leaderSid === (this.#withdrawnSid ?? leaderSid);
    this.#sender.send([leaderSid], {
      kind: "lagging",
      leaderSid,
      epoch,
      token: isOverdue ? DIAL_OVERDUE : DIALLING,
    });
  }

  /** Returns true if the message has had its reply, or needs none. */
  received(from: number, message: StatusMessage, role: Role | null): boolean {
    const { kind, leaderSid, epoch, token } = message;
    if (kind === "leaderless" && from === leaderSid && isDialling(role) && from === role.leaderSid) {
      this.#withdrawnSid ??= from;
      this.#leave(`server ${from} has given up leading before this server could connect to its quorum port`);
      return true;
    }
    if (kind !== "lagging" || (token !== DIALLING && token !== DIAL_OVERDUE)) return false;
    if (token === DIAL_OVERDUE && awaitsConnections(role)) return this.#countOverdue(from);
    if (role instanceof Leader || epoch > this.#failedInEpoch) return false;
    this.#sender.send([from], { ...message, kind: "leaderless" });
    return true;
  }

  /** Withdraws once these voters could elect another leader with this member's vote. Returns whether it has. */
  #countOverdue(from: number): boolean {
    const { detectionTimeMs, sid, view } = this.#context;
    if (!votersOf(view).has(from) || detectionTimeMs === NEVER) return false;
    const voters = [...this.#overdueFor.add(from)];
    if (voters.length <= this.#withdrawnFor || !containsAllQuorums(view, new Set([sid, ...voters])))
      return false;
    this.#withdrawnFor = voters.length;
    this.#leave(`server ${voters.join(" and ")} cannot connect to the quorum port of this leader`);
    return true;
  }

  #scheduleCheck(): void {
    const { detectionTimeMs, nowMs } = this.#context;
    this.#checkAtMs =
      detectionTimeMs === NEVER ? NEVER : nowMs + Math.ceil(takeoverLimitMs(this.#context) / CHECKS);
  }
}

function awaitsConnections(role: Role | null): boolean {
  return role instanceof Leader && role.zabPhase === "discovery";
}

function isDialling(role: Role | null): role is Learner {
  return role instanceof Learner && role.phase === "dialling";
}
