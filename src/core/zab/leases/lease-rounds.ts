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
 * A leader's rounds of LEASE packets. They obtain a quorum's consent before sessions expire, and its promises
 * (`lease-promises.ts`) for the members without which the running voters are no quorum.
 */
export class LeaseRounds {
  readonly #context: PeerContext;
  readonly #learners: ServedLearners;
  readonly #replies = new WeakMap<ServedLearner, Reply>();
  /** When each follower's link last ended. The other members have been absent since this leader began to serve. */
  readonly #leftMs = new Map<number, number>();
  #servingSinceMs = NEVER;
  #round = 0;
  #startedMs = Number.NEGATIVE_INFINITY;
  #holders: readonly number[] = [];
  /** The first round whose replies show that only these holders have an extension. */
  #holdersRound = 0;
  /** The end of their extension, once a quorum has promised it. */
  #extendedUntilMs: number | undefined;
  /** The holders whose reports the last count of consent lacked. */
  #missing: readonly number[] = [];
  /** The wait for consent that the log has named, until it ends. */
  #reportedWait: string | undefined;

  constructor(context: PeerContext, learners: ServedLearners) {
    this.#context = context;
    this.#learners = learners;
  }

  /** When sessions time out for which no round has begun. */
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

  /** Names what timed-out sessions still wait for, once the last round has had time to finish. */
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

  /** Releases the promises that the new followers have brought or made needless. */
  joined(): void {
    this.#servingSinceMs = Math.min(this.#servingSinceMs, this.#context.nowMs);
    // The first quorum of a term is usually about to grow.
    if (this.#holders.length > 0) this.#chooseHolders();
    this.requireNewReplies();
    this.#start();
  }

  /**
   * Call it when a voter may have assumed promises. Earlier replies must not release those, because a member can have
   * obtained an extension during a silence since its last reply.
   */
  requireNewReplies(): void {
    this.#holdersRound = this.#round + 1;
  }

  left({ isObserver, phase, sid }: ServedLearner): void {
    if (!isObserver && phase === "serving") this.#leftMs.set(sid, this.#context.nowMs);
  }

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
    if (containsAllQuorums(view, new Set([sid, ...promised.map((each) => each.sid)])))
      this.#extendedUntilMs = message.leaderMs + promises.roundMs;
    if (isFirst) this.#start();
  }

  /** A follower derives the length of its promises from its own settings, so those must equal this leader's. */
  #canPromise(follower: ServedLearner): boolean {
    return follower.makesPromises && this.#context.promises.agreesWith(this.#replies.get(follower)?.timing);
  }

  #knowsHolders(follower: ServedLearner): boolean {
    return (this.#replies.get(follower)?.round ?? -1) >= this.#holdersRound;
  }

  /** Returns whether the holders have changed. They stay while no quorum is heard, which is when they matter. */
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

  /** Whether a member that is not a holder has revoked its extension, or has been absent for longer than any lasts. */
  #hasNoExtension(member: number): boolean {
    const { nowMs, promises, sid } = this.#context;
    if (member === sid) return true;
    const learner = [...this.#learners].find((each) => each.sid === member && each.phase === "serving");
    if (learner === undefined)
      return nowMs - (this.#leftMs.get(member) ?? this.#servingSinceMs) >= promises.lengthMs;
    // A former voter revokes its extension when it begins to serve, which precedes its first report.
    if (learner.isObserver) return learner.reportedBeforeMs > 0;
    return !learner.makesPromises || this.#knowsHolders(learner);
  }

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
      // The reply's time in transit shortens the extension, so the clocks need not agree.
      const followerMs = reply && untilMs !== undefined ? reply.followerMs + untilMs - reply.receivedMs : 0;
      if (follower.makesPromises) peerOutbox.send(follower.link, encodeLease({ ...query, followerMs }));
    }
    this.#countConsent(nowMs);
  }

  /** Lets the sessions expire that had timed out at `timeMs`, if a quorum and its holders have reported since. */
  #countConsent(timeMs: number): void {
    const { promises, server, sid, tickMs } = this.#context;
    const hasReplied = (learner: ServedLearner): boolean =>
      !learner.makesPromises || (this.#replies.get(learner)?.leaderMs ?? -NEVER) >= timeMs;
    // A holder that has just rejoined has closed its connections, and no longer reports their sessions.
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
