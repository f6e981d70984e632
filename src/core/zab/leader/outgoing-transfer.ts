import { scaleTimeout } from "../../../base/scale-timeout.ts";
import { quorumSystemOf } from "../../quorum/quorum-system.ts";
import { containsAllQuorums, votersOf } from "../../quorum/quorum-view.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import { mayKeepLeading } from "../transfer/preferred-voters.ts";
import { encodeSuccessor, SUCCESSION_OFFER, type SuccessionReply } from "../transfer/transfer-packets.ts";

// These limits are extended by twice the measured time of a commit.
/** How long followers may take to reply to the offer. Writes continue meanwhile. */
export const OFFER_MAX_MS = 2000;
/** How long writes may be held for a transfer. */
export const DRAIN_MAX_MS = 1000;
/** How long the offer waits for a follower with a longer log. A slower one could outlast the drain or the shutdown. */
const LONGER_LOG_MAX_MS = 250;

const NO_QUORUM_LEFT = "the other voters are no quorum without this server";
const OBJECTIONS = {
  unlisted: "is not in its own preferredLeaders. Give all members the same list",
  slowDisk: "declines, because its disk is too slow for a change of leader that clients do not notice",
  unreachable:
    "declines, because no quorum could connect to it when it last tried to lead. Check its quorum port",
} as const;

/**
 * Returns the followers that got no snapshot when they connected, or else the one that got it first. A log begins at such
 * a snapshot, so as the leader, a later recipient might not be able to continue the scheduled backups.
 */
function withLongestLog(followers: readonly ServedLearner[]): ServedLearner[] {
  const beginOf = ({ syncMode, servingSinceMs }: ServedLearner): number =>
    syncMode === "SNAP" ? servingSinceMs : Number.NEGATIVE_INFINITY;
  const earliest = Math.min(...followers.map(beginOf));
  return followers.filter((each) => beginOf(each) === earliest);
}

/** Receives the end of an attempt. Exactly one method is called, unless the leader's role ends first. */
export interface TransferListener {
  /**
   * Whether the leader has started the transfer by itself, because `preferredLeaders` does not list it. Such a transfer
   * is given up if the successor reports one of the `OBJECTIONS`.
   */
  readonly isByPreference?: boolean;
  /** The attempt was not begun, or was aborted. The leader continues. */
  declined(outcome: "rejected" | "failed", reason: string): void;
  /** The learners have been sent the successor's id. The leader's role must end now. */
  directed(successor: number): void;
  /** No successor can be named. The leader's role must end, so that the others elect one. */
  needsElection(reason: string): void;
}

/** The parts of the leader that a transfer needs. */
interface OutgoingTransferDeps {
  readonly learners: ServedLearners;
  /** Whether no proposal and no change of the epoch is in progress. */
  isDrained(): boolean;
  /** How long the last commit took. */
  commitTimeMs(): number;
  /** Releases the writes that were held. */
  resume(): void;
  /** Sends a PING to the learners, ahead of the regular one. */
  ping(): void;
}

interface Attempt {
  readonly listener: TransferListener;
  readonly requested: number | undefined;
  /** Why no successor can be named, so that the leader must step down for an election. Otherwise undefined. */
  readonly blocker: string | undefined;
  /** The followers that have replied, in order, and whether each is willing to lead. */
  readonly replies: Map<ServedLearner, boolean>;
  /** The followers that have reported a slow disk or an unreachable quorum port. */
  readonly impaired: Set<ServedLearner>;
  successor: ServedLearner | undefined;
  /** Whether a follower is ready, but one with a longer log may still reply. */
  awaitsLongerLog: boolean;
  isDraining: boolean;
  /** When the offer or the drain began. */
  beganMs: number;
}

/**
 * The leader's part of a planned change of leader (decision 47), which `transfer/leader-transfer.ts` starts.
 * docs/internals/leader-changes.md#why-a-transfer-is-safe explains why it cannot lose a write. It has three steps:
 *
 * - Offer: the leader asks its followers whether they are ready, and chooses a successor. Writes continue.
 * - Drain: new writes are held until every proposal is committed, and the successor has acknowledged the last one.
 * - Hand over: the leader sends the successor's id to its learners, and ends its role.
 *
 * If the first or second step fails, the leader releases the held writes and continues. If Apache's members prevent a
 * direct transfer, the leader checks that the followers can elect a leader, drains, and steps down.
 */
export class OutgoingTransfer {
  readonly #context: PeerContext;
  readonly #deps: OutgoingTransferDeps;
  #attempt: Attempt | undefined;

  constructor(context: PeerContext, deps: OutgoingTransferDeps) {
    this.#context = context;
    this.#deps = deps;
  }

  get holdsWrites(): boolean {
    return this.#attempt?.isDraining === true;
  }

  get nextDeadline(): number {
    return this.#attempt?.awaitsLongerLog ? this.#longerLogEndMs(this.#attempt) : this.#stepEndMs;
  }

  #longerLogEndMs({ beganMs }: Attempt): number {
    return beganMs + LONGER_LOG_MAX_MS + this.#twoCommitsMs;
  }

  get #stepEndMs(): number {
    return this.#attempt === undefined ? Number.POSITIVE_INFINITY : this.#attempt.beganMs + this.#limitMs;
  }

  /** The time limit of the current step. */
  get #limitMs(): number {
    const limitMs = this.holdsWrites ? DRAIN_MAX_MS : OFFER_MAX_MS;
    return scaleTimeout(limitMs, this.#context.tickMs) + this.#twoCommitsMs;
  }

  /** A follower's reply may wait for the flush in progress and then for one more. */
  get #twoCommitsMs(): number {
    return Math.round(Math.min(2 * this.#deps.commitTimeMs(), this.#context.syncLimitMs));
  }

  /** @param requested the successor, or undefined for the first follower that is ready */
  start(requested: number | undefined, listener: TransferListener): void {
    const { isStopping, nowMs, peerOutbox } = this.#context;
    const blocker = this.#blocker(requested);
    const rejection = this.#rejection(requested, blocker);
    if (rejection !== undefined) {
      listener.declined("rejected", rejection);
    } else if (blocker !== undefined && (isStopping || listener.isByPreference)) {
      // A transfer at shutdown or for `preferredLeaders` never falls back to an election.
      listener.declined("rejected", blocker);
    } else {
      this.#attempt = {
        listener,
        requested,
        blocker,
        replies: new Map(),
        impaired: new Set(),
        successor: undefined,
        awaitsLongerLog: false,
        isDraining: false,
        beganMs: nowMs,
      };
      if (blocker !== undefined) this.#deps.ping();
      else
        for (const { isOurs, link } of this.#followers) if (isOurs) peerOutbox.send(link, SUCCESSION_OFFER);
      this.advance();
    }
  }

  /**
   * Handles a follower's reply to the offer. `wouldStay` is false if the follower's own `preferredLeaders` does not
   * list it, so that it would hand over again.
   */
  replyReceived(learner: ServedLearner, { isAvailable, wouldStay, impairment }: SuccessionReply): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    const objection = wouldStay ? impairment : "unlisted";
    if (attempt.listener.isByPreference && learner.sid === attempt.requested && objection !== undefined) {
      this.#abort(attempt, `server ${learner.sid} ${OBJECTIONS[objection]}`);
      return;
    }
    attempt.replies.set(learner, isAvailable);
    if (impairment !== undefined) attempt.impaired.add(learner);
  }

  /** Apache's followers understand no offer. Before an election, a reply to a PING shows that a follower is running. */
  pingReplyReceived(learner: ServedLearner): void {
    if (this.#attempt?.blocker !== undefined) this.#attempt.replies.set(learner, true);
  }

  /** Takes the next step if it is possible. Call it after a packet, a disk write, the loss of a link, and a tick. */
  advance(): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    const failure = attempt.isDraining ? undefined : this.#prepare(attempt);
    if (failure !== undefined) this.#abort(attempt, failure);
    else if (attempt.isDraining) this.#drain(attempt);
  }

  stop(): void {
    this.#attempt = undefined;
  }

  /** The followers that serve. */
  get #followers(): ServedLearner[] {
    return [...this.#deps.learners].filter(({ phase, isObserver }) => phase === "serving" && !isObserver);
  }

  /** The followers that may lead, or only the requested one. */
  #candidates(requested: number | undefined): ServedLearner[] {
    return this.#followers.filter(({ sid }) => this.#mayLead(sid) && sid === (requested ?? sid));
  }

  #mayLead(sid: number): boolean {
    const { voters, weightOf } = quorumSystemOf(this.#context.view.committed);
    return voters.has(sid) && weightOf(sid) > 0;
  }

  #isQuorum(followers: readonly ServedLearner[], ...others: number[]): boolean {
    return containsAllQuorums(this.#context.view, new Set([...others, ...followers.map(({ sid }) => sid)]));
  }

  /** Returns why the transfer is not even attempted, or undefined if it can begin. */
  #rejection(requested: number | undefined, blocker: string | undefined): string | undefined {
    if (this.#context.isStopping && this.#context.ensemble.hasApacheTiming) return "apacheTiming is set";
    if (requested !== undefined && !this.#mayLead(requested))
      return `server ${requested} is not a voter that may lead`;
    if (this.#candidates(requested).length === 0)
      return requested === undefined ? "no follower is in sync" : `server ${requested} is not in sync`;
    if (this.#leavesNoQuorum()) return NO_QUORUM_LEFT;
    if (blocker === undefined || this.#context.isStopping || this.#isQuorum(this.#followers))
      return undefined;
    return `${blocker}, and the followers that are in sync cannot elect a leader by themselves`;
  }

  /**
   * Whether this server is stopping, and `followers` are no quorum without it. It must not hand over then, because the
   * successor would grant sessions until it notices that its quorum has gone. Two voters with an oracle (`oracle.ts`)
   * are the exception, because the oracle may let the successor lead alone.
   */
  #leavesNoQuorum(followers: readonly ServedLearner[] = this.#followers): boolean {
    const { isStopping, oracle, view } = this.#context;
    if (!isStopping || (oracle !== undefined && votersOf(view).size === 2)) return false;
    return !this.#isQuorum(followers.filter((each) => this.#attempt?.replies.get(each) !== false));
  }

  /** Returns why a successor cannot be named, or undefined if it can. Apache's members understand no HANDOVER. */
  #blocker(requested: number | undefined): string | undefined {
    if (!this.#candidates(requested).some(({ isOurs }) => isOurs))
      return `${requested === undefined ? "every possible successor" : `server ${requested}`} runs Apache ZooKeeper`;
    const ours = this.#followers.filter(({ isOurs }) => isOurs);
    return this.#isQuorum(ours, this.#context.sid) ? undefined : "the Menagerie voters are not a quorum";
  }

  /** Continues the offer. Returns why the attempt has failed, or undefined if it goes on. */
  #prepare(attempt: Attempt): string | undefined {
    return attempt.blocker === undefined ? this.#chooseSuccessor(attempt) : this.#awaitElectors(attempt);
  }

  /** Begins to drain once the followers that have replied can elect a leader without this server. */
  #awaitElectors(attempt: Attempt): string | undefined {
    const { replies, requested } = attempt;
    const running = this.#followers.filter((each) => replies.has(each));
    const hasCandidate = this.#candidates(requested).some((each) => replies.has(each));
    if (hasCandidate && this.#isQuorum(running)) this.#beginDrain(attempt);
    else if (this.#context.nowMs >= this.#stepEndMs) {
      const silent = this.#followers.filter((each) => !replies.has(each)).map(({ sid }) => `server ${sid}`);
      const cause =
        silent.length === 0
          ? "a follower has disconnected"
          : `${silent.join(", ")} failed to answer within ${this.#limitMs} ms`;
      return `${cause}, so an election might fail`;
    }
    return undefined;
  }

  #beginDrain(attempt: Attempt): void {
    attempt.isDraining = true;
    attempt.beganMs = this.#context.nowMs;
  }

  /** Begins to drain once a successor and a quorum have replied. Returns why that will not happen, if it will not. */
  #chooseSuccessor(attempt: Attempt): string | undefined {
    const { nowMs, sid, tickMs } = this.#context;
    const { replies, requested } = attempt;
    const candidates = this.#candidates(requested).filter(
      (each) => each.isOurs && replies.get(each) !== false,
    );
    const who = requested === undefined ? "every possible successor" : `server ${requested}`;
    if (candidates.length === 0) return `${who} is stopping or has disconnected`;
    const replied = [...replies.keys()].filter((each) => this.#isConnected(each));
    // The candidates are ranked. The best are healthy and listed in `preferredLeaders`, because an unlisted one would
    // hand over again. An impaired one is the last resort. A lower rank is used only if the higher one is empty, or
    // none of its members has replied by the deadline.
    const healthy = candidates.filter((each) => !attempt.impaired.has(each));
    const listed = healthy.filter((each) => mayKeepLeading(this.#context, each.sid));
    const wanted = [listed, healthy, candidates].find((rank) =>
      rank.some((each) => nowMs < this.#stepEndMs || replied.includes(each)),
    );
    const ready = replied.filter((each) => wanted?.includes(each));
    const longest = withLongestLog(wanted ?? []);
    const best = ready.find((each) => longest.includes(each));
    attempt.awaitsLongerLog = best === undefined && ready.length > 0 && nowMs < this.#longerLogEndMs(attempt);
    attempt.successor = attempt.awaitsLongerLog ? undefined : (best ?? ready[0]);
    if (this.#leavesNoQuorum()) return NO_QUORUM_LEFT;
    const heard = this.#followers.filter(({ lastContactMs }) => nowMs - lastContactMs <= tickMs);
    if (attempt.successor !== undefined && this.#isQuorum(replied, sid) && !this.#leavesNoQuorum(heard)) {
      this.#beginDrain(attempt);
    } else if (nowMs >= this.#stepEndMs) {
      const silent = attempt.successor === undefined ? who : "a quorum";
      return `${silent} failed to answer within ${this.#limitMs} ms (stalled, or a version without hand-over)`;
    }
    return undefined;
  }

  #drain(attempt: Attempt): void {
    const { successor, requested, listener, blocker } = attempt;
    // The drain also waits for the ACKs of the server that is to lead next. Before an election that is the requested
    // server, which would lose without the last txn.
    const next = successor ?? this.#followers.find(({ sid }) => sid === requested);
    if (successor !== undefined && !(this.#isConnected(successor) && this.#mayLead(successor.sid))) {
      this.#abort(attempt, `server ${successor.sid} has disconnected or lost its vote`);
    } else if (this.#deps.isDrained() && next?.hasUnacked !== true) {
      this.#attempt = undefined;
      if (successor === undefined) listener.needsElection(blocker!);
      else this.#direct(successor, listener);
    } else if (this.#context.nowMs >= this.#stepEndMs) {
      this.#abort(attempt, `the writes in flight were not acknowledged within ${this.#limitMs} ms`);
    }
  }

  /**
   * Sends HANDOVER to the Menagerie learners that serve. The successor is notified first, because the others connect to
   * it.
   */
  #direct(successor: ServedLearner, listener: TransferListener): void {
    const { lastZxid, peerOutbox } = this.#context;
    const packet = encodeSuccessor(lastZxid, successor.sid);
    for (const { isOurs, phase, link } of new Set([successor, ...this.#deps.learners])) {
      if (isOurs && phase === "serving") peerOutbox.send(link, packet);
    }
    listener.directed(successor.sid);
  }

  #abort({ listener, isDraining }: Attempt, reason: string): void {
    this.#attempt = undefined;
    listener.declined("failed", reason);
    if (isDraining) this.#deps.resume();
  }

  #isConnected(learner: ServedLearner): boolean {
    return this.#deps.learners.get(learner.link) === learner;
  }
}
