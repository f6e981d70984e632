import { Summary } from "../../base/summary.ts";

/** Limits the per-learner metrics, which servers outside the configuration could otherwise grow without bound. */
const LEARNERS_MAX = 1000;

/** Why a leader keeps sessions beyond their timeout. `leases/expiry-waits.ts` describes each reason. */
export type ExpiryWait = "election" | "interruption" | "quorum" | "member";

/**
 * The statistics of a member of an ensemble, under ZooKeeper's metric names (operations 3). They outlive its roles.
 * They are plain fields that the metrics registry reads on demand. Times are in ms.
 */
export class PeerStats {
  readonly counters = {
    looking_count: 0,
    diff_count: 0,
    snap_count: 0,
    proposal_count: 0,
    commit_count: 0,
    revalidate_count: 0,
    request_commit_queued: 0,
    learner_proposal_received_count: 0,
    learner_commit_received_count: 0,
    quit_leading_due_to_disloyal_voter: 0,
  };
  readonly summaries = {
    election_time: new Summary(),
    /**
     * The time between two periods of service. The second summary counts it only if the server returns as the leader.
     */
    unavailable_time: new Summary(),
    leader_unavailable_time: new Summary(),
    /** The time from connecting to the leader until UPTODATE. */
    follower_sync_time: new Summary(),
    observer_sync_time: new Summary(),
    /** How many learners are being synchronised when another one begins, including that one. */
    inflight_snap_count: new Summary(),
    inflight_diff_count: new Summary(),
    /** The time from the txn's timestamp, which comes from the leader's clock, until the event on this server. */
    proposal_latency: new Summary(),
    proposal_ack_creation_latency: new Summary(),
    commit_propagation_latency: new Summary(),
    /** From proposing a txn to a quorum of acknowledgements. */
    quorum_ack_latency: new Summary(),
  };
  /**
   * The outcomes of the *holds*, in which this member keeps its clients connected during an election
   * (`client-hold.ts`). Apache has no such metrics.
   */
  readonly holds = {
    keptConnections: 0,
    resubmittedWrites: 0,
    /** Holds that ended by closing all connections. */
    abandoned: 0,
    /** The duration of each hold that ended with a new leader. */
    durationMs: new Summary(),
  };
  /** How often session expiry has begun to wait. Apache has no such metric. */
  readonly expiryWaits: Record<ExpiryWait, number> = { election: 0, interruption: 0, quorum: 0, member: 0 };
  readonly #ackLatencies = new Map<number, Summary>();
  readonly #lowestRoundTripsMs = new Map<number, number>();
  /** The sizes of the last, the smallest and the largest proposal. They are -1 before the first. */
  lastProposalBytes = -1;
  minProposalBytes = -1;
  maxProposalBytes = -1;

  proposed(bytes: number): void {
    this.counters.proposal_count++;
    this.lastProposalBytes = bytes;
    if (this.minProposalBytes < 0 || bytes < this.minProposalBytes) this.minProposalBytes = bytes;
    if (bytes > this.maxProposalBytes) this.maxProposalBytes = bytes;
  }

  /**
   * A server, this one or a learner, has acknowledged a proposal that was not committed, `latencyMs` after it was made.
   */
  acked(sid: number, latencyMs: number): void {
    let summary = this.#ackLatencies.get(sid);
    if (summary === undefined) {
      if (this.#ackLatencies.size >= LEARNERS_MAX) return;
      summary = new Summary();
      this.#ackLatencies.set(sid, summary);
    }
    summary.add(latencyMs);
  }

  /** By the id of the server that acknowledged. */
  ackLatencies(): Iterable<readonly [sid: number, latency: Summary]> {
    return this.#ackLatencies;
  }

  /**
   * Records the round trip of a leader's PING or a learner's probe. Only the shortest is kept, because either can take
   * longer than the network does, but never less.
   */
  timedRoundTrip(sid: number, ms: number): void {
    const lowestMs = this.#lowestRoundTripsMs.get(sid);
    if (lowestMs === undefined ? this.#lowestRoundTripsMs.size < LEARNERS_MAX : ms < lowestMs)
      this.#lowestRoundTripsMs.set(sid, ms);
  }

  /** By the id of each server that this one has led or followed. */
  lowestRoundTripsMs(): Iterable<readonly [sid: number, ms: number]> {
    return this.#lowestRoundTripsMs;
  }

  /** Resets the sizes for the `srst` command. The metrics registry resets the counters and summaries. */
  resetProposalSizes(): void {
    this.lastProposalBytes = this.minProposalBytes = this.maxProposalBytes = -1;
  }
}
