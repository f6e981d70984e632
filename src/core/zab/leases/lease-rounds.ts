import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import { reportExpiryWait } from "./expiry-waits.ts";
import { encodeLease, type LeaseMessage } from "./lease-packets.ts";
import { MARGIN_TICKS } from "./lease-promises.ts";

const NEVER = Number.POSITIVE_INFINITY;

interface Reply extends LeaseMessage {
  readonly receivedMs: number;
}

/**
 * Runs the leader's rounds of LEASE packets. In a round, the leader sends LEASE to its followers, and each follower
 * reports its active sessions and replies. A voter can *promise* a member to let no session expire without that
 * member's report. With the promises of a quorum, the member can *extend* its leases: it keeps its clients connected
 * while it does not hear the leader. The rounds have two purposes:
 *
 * - Consent. A session that has timed out expires only after a quorum has replied, and after every member to which that
 *   quorum has made a promise has reported too. Such a member may still be answering the session's client.
 * - Extension. If the running voters are no quorum without some member, that member becomes a *holder*. The leader
 *   orders promises to the holders, and tells them how long they may extend their leases once a quorum has replied.
 *
 * `Leader` drives the rounds, and `lease-promises.ts` keeps each voter's promises. docs/internals/session-leases.md has
 * the argument.
 */
export class LeaseRounds {
  readonly #context: PeerContext;
  readonly #learners: ServedLearners;
  /** The latest reply on each follower's link. */
  readonly #replies = new WeakMap<ServedLearner, Reply>();
  /** When each follower's link last ended. The other members have been absent since this leader began to serve. */
  readonly #leftMs = new Map<number, number>();
  #servingSinceMs = NEVER;
  #round = 0;
  /** When the latest round began. */
  #startedMs = Number.NEGATIVE_INFINITY;
  /** The members for which the rounds currently order promises. */
  #holders: readonly number[] = [];
  /**
   * A follower that has replied to this round or a later one knows the current holders. It has therefore given up its
   * extension, unless it is one of them.
   */
  #holdersRound = 0;
  /** The end of the holders' extension on this leader's clock, or undefined until a quorum has promised it. */
  #extendedUntilMs: number | undefined;
  /** The members whose reports were missing when consent was last counted. They are only named in the log. */
  #missing: readonly number[] = [];
  /** The wait that was logged last, so that each wait is logged once. Undefined while no session waits. */
  #reportedWait: string | undefined;

  constructor(context: PeerContext, learners: ServedLearners) {
    this.#context = context;
    this.#learners = learners;
  }

  /** When the next session times out, unless a round has already begun since that time. */
  get nextDeadline(): number {
    const dueMs = this.#dueMs;
    return dueMs > this.#startedMs ? dueMs : NEVER;
  }

  get #dueMs(): number {
    return this.#context.server?.sessions.global.nextDeadline ?? NEVER;
  }

  get #followers(): ServedLearner[] {
    return [...this.#learners].filter(({ isObserver, phase }) => !isObserver && phase === "serving");
  }

  /**
   * Begins a round when a session has timed out. While there are holders, promises or sessions that wait to expire, it
   * also begins one with each regular ping.
   */
  tick(isPingDue: boolean): void {
    const { nowMs, promises } = this.#context;
    if (isPingDue) this.#reportWait();
    // Without a quorum a round extends nothing, and would only prolong the promises to a member that has failed.
    const isRepeated =
      isPingDue &&
      this.#learners.formQuorum((each) => this.#isHeard(each)) &&
      (this.#chooseHolders() ||
        this.#holders.length > 0 ||
        promises.holders.length > 0 ||
        nowMs >= this.#dueMs);
    if (isRepeated || nowMs >= this.nextDeadline) this.#start();
  }

  /** Logs what the sessions that have timed out still wait for, once the last round has had time to finish. */
  #reportWait(): void {
    const { nowMs, server, tickMs } = this.#context;
    const lateMs = nowMs - tickMs / 4;
    const isWaiting =
      this.#dueMs <= this.#startedMs && server!.sessions.global.expiringBefore(lateMs).length > 0;
    const members = this.#learners.formQuorum((each) => this.#isHeard(each)) ? this.#missing : [];
    const wait = isWaiting ? members.join() : undefined;
    if (isWaiting && wait !== this.#reportedWait)
      reportExpiryWait(this.#context, members.length > 0 ? "member" : "quorum", members);
    this.#reportedWait = wait;
  }

  #isHeard({ lastContactMs }: ServedLearner): boolean {
    return this.#context.nowMs - lastContactMs <= this.#context.tickMs;
  }

  /**
   * Called when this leader begins to serve, and when a learner joins it. It begins a round, in order to release the
   * promises that are no longer needed with one more follower. A restarted follower has also forgotten its promises,
   * and *assumes* one to every voter until a round releases them.
   */
  joined(): void {
    this.#servingSinceMs = Math.min(this.#servingSinceMs, this.#context.nowMs);
    // Holders are revised here, but not chosen for the first time. A new leader begins with a bare quorum, whose
    // members would all be holders, and the other followers usually join a moment later.
    if (this.#holders.length > 0) this.#chooseHolders();
    this.requireNewReplies();
    this.#start();
  }

  /**
   * Stops treating earlier replies as proof that a follower has no extension. Call it when a voter may have assumed
   * promises. A follower can have obtained an extension from that voter since its last reply, while this leader was
   * silent. If the old reply released the assumed promise, a lock could expire while its client is still connected.
   */
  requireNewReplies(): void {
    this.#holdersRound = this.#round + 1;
  }

  /**
   * Notes when a follower's link has ended, because the promises to it can be released once it has been absent for long
   * enough.
   */
  left({ isObserver, phase, sid }: ServedLearner): void {
    if (!isObserver && phase === "serving") this.#leftMs.set(sid, this.#context.nowMs);
  }

  /** Handles a follower's reply to LEASE, which can complete both the consent to an expiry and an extension. */
  replied(follower: ServedLearner, message: LeaseMessage): void {
    const { nowMs, promises, sid, view } = this.#context;
    const isFirst = !this.#knowsHolders(follower);
    this.#replies.set(follower, { ...message, receivedMs: nowMs });
    promises.noteTiming(message.timing);
    this.#countConsent(message.leaderMs);
    if (!this.#knowsHolders(follower)) return;
    const promised = this.#followers.filter(
      (each) => this.#canPromise(each) && (this.#replies.get(each)?.round ?? 0) >= message.round,
    );
    // The extension counts from the start of the round, because each of these followers made its promises after that.
    if (containsAllQuorums(view, new Set([sid, ...promised.map((each) => each.sid)])))
      this.#extendedUntilMs = message.leaderMs + promises.roundMs;
    // The extension or the release that this reply allows reaches the followers only with another round.
    if (isFirst) this.#start();
  }

  /** A follower derives the length of its promises from its own settings, so those must equal this leader's. */
  #canPromise(follower: ServedLearner): boolean {
    return follower.makesPromises && this.#context.promises.agreesWith(this.#replies.get(follower)?.timing);
  }

  #knowsHolders(follower: ServedLearner): boolean {
    return (this.#replies.get(follower)?.round ?? -1) >= this.#holdersRound;
  }

  /**
   * Chooses as holders the members without which the running voters are no quorum, and returns whether the holders have
   * changed. While no quorum is heard they stay as they are, because that is when their extension is needed.
   */
  #chooseHolders(): boolean {
    const { oracle, sid, view } = this.#context;
    const heard = this.#followers.filter((each) => this.#isHeard(each));
    const running = [sid, ...heard.map((each) => each.sid)];
    if (oracle !== undefined || !containsAllQuorums(view, new Set(running))) return false;
    const isNeeded = (member: number): boolean =>
      !containsAllQuorums(view, new Set(running.filter((each) => each !== member)));
    const holders = heard.every((each) => this.#canPromise(each)) ? running.filter(isNeeded) : [];
    if (holders.join() === this.#holders.join()) return false;
    this.#holders = holders;
    this.requireNewReplies();
    this.#extendedUntilMs = undefined;
    return true;
  }

  /**
   * Whether a member that is not a holder is known to have no extension, so that the promises to it may be released. It
   * must either have given its extension up, or have been absent for longer than any extension lasts.
   */
  #hasNoExtension(member: number): boolean {
    const { nowMs, promises, sid } = this.#context;
    if (member === sid) return true;
    const learner = [...this.#learners].find((each) => each.sid === member && each.phase === "serving");
    if (learner === undefined)
      return nowMs - (this.#leftMs.get(member) ?? this.#servingSinceMs) >= promises.lengthMs;
    // An observer may be a former voter. It gives its extension up when it begins to serve, which is before its first
    // report of sessions.
    if (learner.isObserver) return learner.pingAfterReportMs > 0;
    return !learner.makesPromises || this.#knowsHolders(learner);
  }

  /** Begins a round: orders promises to the holders, and releases the promises to members that have no extension. */
  #start(): void {
    const { nowMs, peerOutbox, promises, sid } = this.#context;
    const followers = this.#followers;
    const holders = this.#holders;
    const untilMs = this.#extendedUntilMs;
    const named = followers.flatMap((each) => [each.sid, ...(this.#replies.get(each)?.holders ?? [])]);
    const released = [...new Set([sid, ...named, ...promises.holders])].filter(
      (each) => !holders.includes(each) && this.#hasNoExtension(each),
    );
    const query = { round: ++this.#round, leaderMs: nowMs, holders, released, timing: promises.timing };
    this.#startedMs = nowMs;
    promises.follow({ ...query, followerMs: untilMs ?? 0 });
    for (const follower of followers) {
      const reply = this.#replies.get(follower);
      // This converts the end of the extension to the follower's clock, as if its last reply had taken no time to
      // arrive. Any time in transit makes the extension end earlier, never later, so the two clocks need not agree.
      const followerMs = reply && untilMs !== undefined ? reply.followerMs + untilMs - reply.receivedMs : 0;
      if (follower.makesPromises) peerOutbox.send(follower.link, encodeLease({ ...query, followerMs }));
    }
    this.#countConsent(nowMs);
  }

  /**
   * Lets the sessions expire that had timed out at `timeMs`, if a quorum consents. A voter consents when it has replied
   * to a round that began at that time or later, and so has every member to which it has made a promise. A follower
   * that does not understand LEASE counts as having replied.
   */
  #countConsent(timeMs: number): void {
    const { promises, server, sid, tickMs } = this.#context;
    const hasReplied = (learner: ServedLearner): boolean =>
      !learner.makesPromises || (this.#replies.get(learner)?.leaderMs ?? -NEVER) >= timeMs;
    // A holder that has just rejoined has closed its old connections, and no longer reports their sessions. Its report
    // counts only after the margin, in which those clients notice the closed connection and reconnect.
    const reporters = this.#followers.filter(
      (each) => hasReplied(each) && timeMs - each.servingSinceMs >= MARGIN_TICKS * tickMs,
    );
    const hasReported = (holder: number): boolean =>
      holder === sid || reporters.some((each) => each.sid === holder);
    const consents = (learner: ServedLearner): boolean =>
      !learner.isObserver &&
      hasReplied(learner) &&
      (this.#replies.get(learner)?.holders ?? []).every(hasReported);
    const named = this.#followers.flatMap((each) => this.#replies.get(each)?.holders ?? []);
    this.#missing = [...new Set([...promises.holders, ...named])].filter((each) => !hasReported(each));
    if (promises.holders.every(hasReported) && this.#learners.formQuorum(consents))
      server?.sessions.allowExpiry(timeMs);
  }
}
