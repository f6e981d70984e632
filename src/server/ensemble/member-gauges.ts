import { quorumRoundTripMs } from "../../core/quorum/quorum-distance.ts";
import { quorumSystemOf } from "../../core/quorum/quorum-system.ts";
import { Leader } from "../../core/zab/leader/leader.ts";
import { Learner } from "../../core/zab/learner/learner.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { LinkId } from "../../core/zab/peer-io.ts";
import type { ServedLearner } from "../../core/zab/serving-learners/served-learner.ts";
import type { QuorumGaugeName } from "../../metrics/gauge-table.ts";
import type { GaugeSource, MetricsRegistry } from "../../metrics/metrics-registry.ts";

type GaugedPeer = Pick<Peer, "role" | "view" | "peerStats" | "isServing">;

/**
 * Returns the gauges that `mntr` shows for a member of an ensemble (operations 3.2). A gauge that only a leader has is
 * null on the other members.
 */
export function memberGauges(
  peer: GaugedPeer,
  elapsedMs: () => number,
): Readonly<Record<QuorumGaugeName, GaugeSource>> {
  const onLeader =
    (read: (leader: Leader) => number): GaugeSource =>
    () =>
      peer.role instanceof Leader && peer.isServing ? read(peer.role) : null;
  const voters = (): ReadonlySet<number> => quorumSystemOf(peer.view.committed).voters;
  const followers = (): ServedLearner[] => syncedLearners(peer).filter(({ isObserver }) => !isObserver);
  const { peerStats } = peer;
  return {
    quorum_size: () => voters().size,
    synced_observers: () =>
      peer.isServing && peer.role?.state !== "observing"
        ? syncedLearners(peer).filter(({ isObserver }) => isObserver).length
        : null,
    learners: onLeader((leader) => leader.learners.size),
    synced_followers: onLeader(() => followers().filter(({ sid }) => voters().has(sid)).length),
    synced_non_voting_followers: onLeader(() => followers().filter(({ sid }) => !voters().has(sid)).length),
    pending_syncs: onLeader(({ pendingSyncs }) => pendingSyncs),
    leader_uptime: onLeader(({ servingSinceMs }) => elapsedMs() - (servingSinceMs ?? elapsedMs())),
    last_proposal_size: onLeader(() => peerStats.lastProposalBytes),
    max_proposal_size: onLeader(() => peerStats.maxProposalBytes),
    min_proposal_size: onLeader(() => peerStats.minProposalBytes),
  };
}

/** Registers the round trips to other members. One that has not been measured is left out. */
export function registerRoundTrips(registry: MetricsRegistry, peer: GaugedPeer): void {
  const recentMs = (): Map<number, number> => {
    const { role } = peer;
    if (!(role instanceof Leader)) return new Map();
    return new Map(
      syncedLearners(peer).flatMap((learner) => {
        const ms = role.pingTimes.roundTripMsOf(learner);
        return ms === undefined ? [] : [[learner.sid, ms] as const];
      }),
    );
  };
  const byKey = (series: Iterable<readonly [number, number]>): [string, number][] =>
    [...series].map(([sid, ms]) => [String(sid), ms]);
  registry.registerGaugeSets({
    round_trip_ms: () => byKey(recentMs()),
    lowest_round_trip_ms: () => byKey(peer.peerStats.lowestRoundTripsMs()),
  });
  registry.registerGauges({
    quorum_round_trip_ms: () => {
      if (!(peer.role instanceof Leader)) return null;
      const times = recentMs();
      const system = quorumSystemOf(peer.view.committed);
      return quorumRoundTripMs(system, peer.role.leaderSid, (sid) => times.get(sid)) ?? null;
    },
  });
}

/** The learners that are in sync with this server, a leader or a follower that feeds observers. */
export function syncedLearners({ role }: Pick<Peer, "role">): ServedLearner[] {
  const learners =
    role instanceof Leader ? role.learners : role instanceof Learner ? role.observers : NO_LEARNERS;
  return [...learners.values()].filter(({ phase }) => phase === "serving");
}

const NO_LEARNERS: ReadonlyMap<LinkId, ServedLearner> = new Map();
