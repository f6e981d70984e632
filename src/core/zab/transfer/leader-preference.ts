import type { Membership } from "../../quorum/membership.ts";
import type { Leader } from "../leader/leader.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import { IN_SYNC_MS, mayKeepLeading, preferredVoters } from "./preferred-voters.ts";

/** Transfers to a member are forgotten this long after the last one. */
const FORGET_MS = 2 * 3_600_000;

/** What a leader knows about one connection of a follower. */
interface Standing {
  /** When the follower's current wait began: when it came into sync, after a silence, or at the last attempt. */
  sinceMs: number;
  /** How many transfers to the follower have been tried on this connection. */
  attempts: number;
}

/**
 * Decides when a leader that `preferredLeaders` does not list hands over, and to whom. Such a *transfer* changes the
 * leader without an election, and `LeaderTransfer` carries it out. A listed follower must first have been in sync for a
 * time that grows with each attempt (`IN_SYNC_MS`). The counts of transfers are kept across roles, so that a listed
 * member that keeps failing does not cause one change of leader after another.
 */
export class LeaderPreference {
  readonly #context: PeerContext;
  readonly #standings = new WeakMap<ServedLearner, Standing>();
  /** By server id: how often this member has handed over to that server, and when it last did. */
  readonly #transfers = new Map<number, { readonly count: number; readonly lastMs: number }>();
  #checkedMembership: Membership | undefined;
  #reportedObstacle: string | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Warns of ids that cannot lead, once for each configuration. A reconfig can change that at any time. */
  checkList(): void {
    const context = this.#context;
    if (this.#checkedMembership === context.view.committed) return;
    this.#checkedMembership = context.view.committed;
    const usable = preferredVoters(context);
    for (const sid of context.ensemble.preferredLeaders ?? []) {
      if (usable.includes(sid)) continue;
      const server = context.view.committed.servers.find(({ id }) => id === sid);
      const why =
        server === undefined
          ? "is not a member"
          : server.peerType === "observer"
            ? "is an observer"
            : "has the weight 0";
      context.notice("warn", `preferredLeaders names server ${sid}, which ${why}, so that id is ignored`);
    }
  }

  /** Returns the member that should take over now, and counts the attempt. Call it at each of the leader's ticks. */
  nextSuccessor(leader: Leader): number | undefined {
    const context = this.#context;
    if (context.isStopping || mayKeepLeading(context, context.sid)) return undefined;
    const learners = [...leader.learners.values()].filter(({ phase }) => phase === "serving");
    const due = learners.filter((learner) => this.#isDue(learner));
    const successor = preferredVoters(context)
      .map((sid) => due.find((learner) => learner.sid === sid))
      .find(Boolean);
    if (successor === undefined || this.#hasObstacle(learners)) return undefined;
    const standing = this.#standings.get(successor)!;
    standing.sinceMs = context.nowMs;
    standing.attempts++;
    return successor.sid;
  }

  transferred(sid: number): void {
    this.#transfers.set(sid, { count: this.#transfersTo(sid) + 1, lastMs: this.#context.nowMs });
  }

  /**
   * Notes that a named successor has not taken over. That has cost an outage, so that server must be in sync for the
   * longest time before it is tried again.
   */
  failed(sid: number): void {
    this.#transfers.set(sid, { count: IN_SYNC_MS.length, lastMs: this.#context.nowMs });
  }

  #transfersTo(sid: number): number {
    const transfers = this.#transfers.get(sid);
    return transfers !== undefined && this.#context.nowMs - transfers.lastMs < FORGET_MS
      ? transfers.count
      : 0;
  }

  /** Whether this follower has been in sync for long enough. A silence of more than a tick starts its wait again. */
  #isDue(learner: ServedLearner): boolean {
    const { nowMs, tickMs } = this.#context;
    const standing = this.#standings.getOrInsertComputed(learner, () => ({ sinceMs: nowMs, attempts: 0 }));
    if (nowMs - learner.lastContactMs > tickMs) standing.sinceMs = nowMs;
    const level = Math.min(standing.attempts + this.#transfersTo(learner.sid), IN_SYNC_MS.length - 1);
    return !learner.isObserver && nowMs - standing.sinceMs >= IN_SYNC_MS[level]!;
  }

  /**
   * Whether a transfer would disconnect clients, which one that nobody has asked for must not do. Each reason is logged
   * once.
   */
  #hasObstacle(learners: readonly ServedLearner[]): boolean {
    const apache = learners.find(({ isOurs }) => !isOurs);
    const obstacle =
      this.#context.ensemble.holdTimeMs === 0
        ? "leaderChange.holdTime is 0, or apacheTiming is set"
        : apache && `server ${apache.sid} runs Apache ZooKeeper`;
    if (obstacle !== undefined && obstacle !== this.#reportedObstacle)
      this.#context.notice(
        "warn",
        `this server is not in preferredLeaders, but keeps leading, because a transfer would disconnect clients: ${obstacle}`,
      );
    this.#reportedObstacle = obstacle;
    return obstacle !== undefined;
  }
}
