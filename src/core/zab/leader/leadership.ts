import { COUNTER_MAX, makeZxid, type Zxid } from "../../../protocol/zxid.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LinkId } from "../peer-io.ts";
import type { ZabPhase } from "../role.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { Proposals } from "./proposals.ts";

/**
 * The phase that a leader has reached, and the deadline by which it must reach the next (quorum-protocol 3.2, 3.9):
 * - `discovery`: the leader collects the accepted epochs of a quorum, in order to choose a higher one
 * - `synchronization`: the leader has chosen its epoch, and waits until a quorum has accepted it and stored its history
 * - `broadcast`: a quorum has done both, and the leader serves clients
 *
 * `Leader` shares one instance among its parts.
 */
export class Leadership {
  readonly #context: PeerContext;
  /** The last zxid of this server when it became the leader. */
  readonly #history: Zxid;
  #phase: ZabPhase = "discovery";
  #deadlineMs = 0;
  /**
   * The deadlines of the followers that are receiving a large tree or log, until the broadcast begins. In this class, a
   * *transfer* is such a transfer of data, not one of the leadership.
   */
  readonly #transfers = new Map<LinkId, number>();
  /** When one of those transfers last made progress. */
  #progressedMs = 0;
  /** When each voter last looked for a leader, before the broadcast. */
  readonly #lookedAtMs = new Map<number, number>();
  #proposals: Proposals | undefined;
  #pingTokens = 0;
  /** The candidate epoch during discovery, and the leader's epoch afterwards. */
  epoch: number;

  constructor(context: PeerContext) {
    this.#context = context;
    this.#history = context.lastZxid;
    this.epoch = context.acceptedEpoch + 1;
    this.restartClock();
  }

  get phase(): ZabPhase {
    return this.#phase;
  }

  /** When the current step times out. It is infinite once the broadcast has begun. */
  get deadlineMs(): number {
    return this.#transfers.size === 0
      ? this.#deadlineMs
      : Math.max(this.#deadlineMs, ...this.#transfers.values());
  }

  /** Undefined until the broadcast begins. */
  get proposals(): Proposals | undefined {
    return this.#proposals;
  }

  /** The last proposed zxid, or the end of this server's history before the broadcast. */
  get lastProposed(): Zxid {
    return this.#proposals?.proposed ?? this.#history;
  }

  /**
   * Returns a new *token*: a zxid in epoch 0 for a PING. Learners copy the zxid into their replies, so the token
   * identifies the replies to that PING. A serving leader's other PINGs never have epoch 0.
   */
  nextPingToken(): Zxid {
    return makeZxid(0, (this.#pingTokens++ % COUNTER_MAX) + 1);
  }

  /** Gives the next step towards the broadcast a full `initLimit`. */
  restartClock(): void {
    this.#deadlineMs = this.#context.nowMs + this.#context.initLimitMs;
  }

  /**
   * Notes that the transfer of the history to a follower has made progress. The leader then waits for its quorum until
   * that follower's deadline, or until its link ends, because giving up would only repeat the long transfer.
   */
  awaitTransfer({ link, sid, deadlineMs }: Pick<ServedLearner, "link" | "sid" | "deadlineMs">): void {
    if (this.#phase !== "broadcast") this.#transfers.set(link, deadlineMs);
    this.#progressedMs = this.#context.nowMs;
    // This follower has joined. Its last vote came through the election port and may have arrived late, so that vote
    // must not make it look like a voter that still waits to join.
    this.#lookedAtMs.delete(sid);
  }

  /**
   * Notes that these voters are looking for a leader, and so may be waiting to join this one. See {@link isOverdue}.
   */
  votersLook(sids: readonly number[]): void {
    if (this.#phase !== "broadcast") for (const sid of sids) this.#lookedAtMs.set(sid, this.#context.nowMs);
  }

  /**
   * Whether this leader must give up waiting for its quorum. A follower is silent while it stores a large tree, so it
   * gets more time than `initLimit`. But it may also have failed. The extra time therefore applies only while no other
   * voter waits to join, which means that every voter that has looked for a leader has been in contact since.
   */
  isOverdue(learners: Iterable<ServedLearner>): boolean {
    const { initLimitMs, nowMs } = this.#context;
    if (nowMs >= this.deadlineMs) return true;
    if (nowMs < Math.max(this.#deadlineMs, this.#progressedMs + initLimitMs)) return false;
    // A link alone proves nothing. If it has been silent since the vote, it may be from before a crash of that voter.
    const hasJoined = ([voter, lookedAtMs]: [number, number]): boolean =>
      [...learners].some(
        ({ sid, phase, lastContactMs }) =>
          sid === voter && (phase === "synced" || lastContactMs >= lookedAtMs),
      );
    return ![...this.#lookedAtMs].every(hasJoined);
  }

  linkEnded(link: LinkId): void {
    this.#transfers.delete(link);
  }

  startSynchronization(): void {
    this.#phase = "synchronization";
    this.restartClock();
  }

  startBroadcast(proposals: Proposals): void {
    this.#phase = "broadcast";
    this.#transfers.clear();
    this.#deadlineMs = Number.POSITIVE_INFINITY;
    this.#proposals = proposals;
  }
}
