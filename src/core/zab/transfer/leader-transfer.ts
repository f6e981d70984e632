import { scaleTimeout } from "../../../base/scale-timeout.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import { Leader } from "../leader/leader.ts";
import { DRAIN_MAX_MS, OFFER_MAX_MS } from "../leader/outgoing-transfer.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Role } from "../role.ts";
import { LeaderPreference } from "./leader-preference.ts";
import { mayKeepLeading } from "./preferred-voters.ts";
import type { TransferReply } from "./transfer-packets.ts";
import type { TransferResult } from "./transfer-result.ts";

/** The changes of role that a transfer causes. */
interface RoleChanges {
  /** Ends the current role, and joins `successor` without an election. */
  joinSuccessor(successor: number): void;
  /** Ends the current role, and starts an election. */
  stepDown(reason: string): void;
  /** Restarts the election, if there is one. */
  revote(): void;
}

interface Transfer {
  /** The leader at the time of the request. */
  readonly from: number;
  /** The successor that the learners were sent. It is cleared if an election becomes necessary after all. */
  successor: number | undefined;
  /** Why an election was necessary. */
  electionReason: string;
  /** When the result is reported at the latest. */
  readonly deadlineMs: number;
}

/** How long a leader that has stepped down is no candidate. The others need about 200 ms to elect one. */
const ABSTAIN_MAX_MS = 2000;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * A *transfer* hands the leadership to a successor without an election
 * (docs/internals/leader-changes.md#leadership-transfer). This class, which `Roles` owns, follows a transfer across
 * this member's roles, and reports its result as the event `transferEnded`. `leader/outgoing-transfer.ts` does the
 * leader's part.
 *
 * It also keeps this member's *abstention*: a time in which the member is no candidate, so that another one wins the
 * election. A member abstains after it has stepped down or failed as a leader, while its disk hangs, and while it
 * stops.
 */
export class LeaderTransfer {
  readonly #context: PeerContext;
  readonly #roles: RoleChanges;
  readonly #preference: LeaderPreference;
  #current: Transfer | undefined;
  #abstainsUntilMs = NEVER;
  #preferredSid: number | undefined;
  /** Whether this member abstains until its overdue flush has ended. */
  #awaitsFlush = false;
  /** The successor that the last leader has named, until this member serves again. */
  #namedSid: number | undefined;

  constructor(context: PeerContext, roles: RoleChanges) {
    this.#context = context;
    this.#roles = roles;
    this.#preference = new LeaderPreference(context);
  }

  /** Whether this member is no candidate in the election, so that another one wins. */
  get abstains(): boolean {
    return this.#abstainsUntilMs !== NEVER || this.#awaitsFlush || this.#context.isStopping;
  }

  /**
   * While this member abstains, it still backs any candidate that has this txn, which is its own last one. If another
   * voter has failed, the rest may be no quorum without this member's vote.
   */
  get requiredZxid(): Zxid | undefined {
    return this.abstains ? this.#context.lastZxid : undefined;
  }

  /** The requested successor, whose vote this member waits for while it abstains. */
  get preferredSid(): number | undefined {
    return this.#abstainsUntilMs === NEVER ? undefined : this.#preferredSid;
  }

  get nextDeadline(): number {
    return Math.min(this.#current?.deadlineMs ?? NEVER, this.#abstainsUntilMs);
  }

  /** Keeps this member from being a candidate for a moment. Call it before the election begins. */
  abstain(preferredSid?: number): void {
    this.#preferredSid = preferredSid;
    const { nowMs, syncLimitMs, tickMs } = this.#context;
    this.#abstainsUntilMs = nowMs + Math.min(scaleTimeout(ABSTAIN_MAX_MS, tickMs), syncLimitMs);
  }

  /**
   * Abstains if the flush that this member is timing is overdue. A new leader must flush its epoch, so if this member
   * won with a disk that hangs, all members would wait for it.
   */
  abstainIfDiskHangs(): void {
    const { detectionTimeMs, flushProbe, nowMs } = this.#context;
    // The timed flush begins half a detection time before the other voters leave their leader, so a quarter of the
    // detection time has passed by the start of the election.
    this.#awaitsFlush = flushProbe.isOverdue(nowMs, detectionTimeMs / 4);
    if (this.#awaitsFlush)
      this.#context.notice("warn", "this server has an overdue flush, so it is no candidate");
  }

  /**
   * Called when the timed flush has ended. If this member was abstaining because of it, it becomes a candidate again.
   */
  flushProbed(): void {
    if (!this.#awaitsFlush) return;
    this.#awaitsFlush = false;
    this.#roles.revote();
  }

  /** Stops waiting for the vote of a requested successor that has failed. */
  unreachable(sid: number): void {
    if (sid !== this.preferredSid) return;
    this.#preferredSid = undefined;
    this.#roles.revote();
  }

  /**
   * Starts a transfer for this server's operator. A request during another transfer is ignored, and gets the result of
   * that one.
   */
  request(role: Role | null, requested: number | undefined): void {
    if (this.#current !== undefined) return;
    if (role?.isServing && requested === role.leaderSid) {
      this.#finish("unchanged", requested, `server ${requested} already leads`);
    } else if (role instanceof Leader && role.isServing) {
      this.#lead(role, requested, () => {});
    } else if (role instanceof Learner && role.isServing) {
      this.#begin(role.leaderSid);
      const reason = role.requestTransfer(requested);
      if (reason !== undefined) this.replyReceived({ outcome: "rejected", reason });
    } else {
      this.#finish("rejected", undefined, `server ${this.#context.sid} has no serving leader`);
    }
  }

  /** Starts a transfer that a learner has requested. */
  forwarded(leader: Leader, requested: number | undefined, respond: (reply: TransferReply) => void): void {
    if (this.#current === undefined) this.#lead(leader, requested, respond);
    else respond({ outcome: "rejected", reason: "another transfer is in progress" });
  }

  /**
   * Handles the leader's reply to a request: it has declined, or steps down for an election. See also {@link directed}.
   */
  replyReceived({ outcome, reason }: TransferReply): void {
    const transfer = this.#current;
    if (transfer === undefined) return;
    if (outcome === "elected") transfer.electionReason = reason;
    else this.#finish(outcome, transfer.from, `leadership was not handed over: ${reason}`);
  }

  /** The leader has named its successor. This member joins it. */
  directed(successor: number): void {
    if (this.#current !== undefined) this.#current.successor = successor;
    this.#namedSid = successor;
    this.#roles.joinSuccessor(successor);
  }

  #begin(from: number): void {
    const { initLimitMs, nowMs, syncLimitMs, tickMs } = this.#context;
    const deadlineMs = nowMs + scaleTimeout(OFFER_MAX_MS + DRAIN_MAX_MS, tickMs) + syncLimitMs + initLimitMs;
    this.#current = { from, successor: undefined, electionReason: "the leader was lost", deadlineMs };
  }

  /** Starts the leader's part. `relay` passes a reply on to the learner that has requested the transfer, if one has. */
  #lead(
    leader: Leader,
    requested: number | undefined,
    relay: (reply: TransferReply) => void,
    isByPreference = false,
  ): void {
    const respond = (each: TransferReply): void => {
      relay(each);
      this.replyReceived(each);
    };
    this.#begin(leader.leaderSid);
    leader.startTransfer(requested, {
      isByPreference,
      declined: (outcome, reason) => respond({ outcome, reason }),
      directed: (successor) => {
        if (isByPreference) this.#preference.transferred(successor);
        this.directed(successor);
      },
      needsElection: (reason) => {
        respond({ outcome: "elected", reason });
        this.abstain(requested);
        this.#roles.stepDown(`stepping down for an ordinary election, because ${reason}`);
      },
    });
  }

  /**
   * Called when this member starts to look for a leader, which means that no named successor has taken over. A member
   * that is stopping reports a failure at once, and does not wait for the election.
   */
  searchBegan(): void {
    const transfer = this.#current;
    if (transfer === undefined) return;
    if (transfer.successor !== undefined)
      transfer.electionReason = `server ${transfer.successor} did not take over`;
    transfer.successor = undefined;
    if (this.#context.isStopping) this.#finish("failed", undefined, transfer.electionReason);
  }

  /** Called when this member begins to serve under `leader`. */
  established(leader: number): void {
    const transfer = this.#current;
    this.#abstainsUntilMs = NEVER;
    if (this.#namedSid !== undefined && this.#namedSid !== leader) this.#preference.failed(this.#namedSid);
    this.#namedSid = undefined;
    if (transfer === undefined) return;
    const { from } = transfer;
    const election = `an ordinary election, because ${transfer.electionReason}`;
    if (leader === transfer.successor)
      this.#finish("handedOver", leader, `server ${from} handed leadership over to server ${leader}`);
    else if (leader === from) this.#finish("failed", from, `server ${from} leads again after ${election}`);
    else this.#finish("elected", leader, `server ${leader} leads after ${election}`);
  }

  tick(role: Role | null): void {
    const { nowMs } = this.#context;
    if (role?.isServing) this.#preference.checkList();
    if (role instanceof Leader && role.isServing && this.#current === undefined) this.#followPreference(role);
    if (nowMs >= (this.#current?.deadlineMs ?? NEVER))
      this.#finish("failed", undefined, "this server has not joined a new leader in time");
    if (nowMs < this.#abstainsUntilMs) return;
    this.#abstainsUntilMs = NEVER;
    this.#roles.revote();
  }

  #followPreference(leader: Leader): void {
    const successor = this.#preference.nextSuccessor(leader);
    if (successor === undefined) return;
    this.#context.notice(
      "info",
      `this server is not in preferredLeaders, so it hands over to server ${successor}`,
    );
    this.#lead(leader, successor, () => {}, true);
  }

  #finish(outcome: TransferResult["outcome"], leader: number | undefined, message: string): void {
    this.#current = undefined;
    const isTemporary =
      leader !== undefined &&
      outcome !== "rejected" &&
      outcome !== "failed" &&
      !mayKeepLeading(this.#context, leader);
    const note = isTemporary
      ? `. This will not last, because server ${leader} is not in preferredLeaders`
      : "";
    this.#context.event({ kind: "transferEnded", result: { outcome, leader, message: message + note } });
  }
}
