import type {
  BufferSizes,
  MemberAddresses,
  MemberInfo,
  ObserverInfo,
  QuorumStatus,
  UnservingState,
  ZabState,
} from "../../admin/quorum-view.ts";
import { hostAndPort } from "../../base/hosts.ts";
import type { Config } from "../../config/config.ts";
import { type HostPort, memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import { formatMembership } from "../../core/quorum/membership-text.ts";
import { Leader } from "../../core/zab/leader/leader.ts";
import { Learner } from "../../core/zab/learner/learner.ts";
import type { SafetyStatus } from "../../core/zab/lineage/safety-status.ts";
import { unverifiedVoters } from "../../core/zab/lineage/unverified-voters.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { LinkId } from "../../core/zab/peer-io.ts";
import type { ServedLearner } from "../../core/zab/serving-learners/served-learner.ts";
import type { LinkTraffic } from "./link-outbox.ts";
import { syncedLearners } from "./member-gauges.ts";

export interface MemberViewDeps {
  readonly peer: Pick<
    Peer,
    | "sid"
    | "state"
    | "role"
    | "leaderSid"
    | "server"
    | "database"
    | "view"
    | "peerStats"
    | "safety"
    | "isDamaged"
    | "lineage"
  >;
  readonly config: Pick<Config["ensemble"], "initLimitTicks" | "syncLimitTicks" | "membership">;
  /** The client address to show if this server's `server.N` line has none. */
  readonly clientAddress: HostPort | null;
  /** The role that a server with `member.seeds` wants. */
  readonly wantedRole?: ServerSpec["peerType"] | undefined;
  readonly traffic: (link: LinkId) => LinkTraffic;
  readonly doubtfulSets?: () => number;
}

/** The ensemble's state, as four-letter words and the AdminServer show it. */
export class MemberView implements QuorumStatus {
  readonly electionAlg = 3;
  readonly #deps: MemberViewDeps;
  /** The packet counts of the observers' links at the last `orst`. */
  readonly #sentBefore = new Map<LinkId, number>();

  constructor(deps: MemberViewDeps) {
    this.#deps = deps;
  }

  get isLeader(): boolean {
    return this.#deps.peer.server?.role === "leader";
  }

  get leaderId(): number {
    return this.#deps.peer.leaderSid ?? -1;
  }

  get leaderHost(): string {
    return this.#specOf(this.leaderId)?.addresses[0]?.host ?? "";
  }

  get peerState(): string {
    const { state, role } = this.#deps.peer;
    const phases = role === null ? [] : [role.zabPhase, role.syncMode?.toLowerCase()];
    return [state, ...phases].filter((word) => word !== undefined).join(" - ");
  }

  get unservingState(): UnservingState {
    return this.#deps.peer.role?.state ?? "leaderelection";
  }

  get zabState(): ZabState {
    return this.#deps.peer.role?.zabPhase ?? "election";
  }

  get observerMasterId(): number | null {
    const { server, role } = this.#deps.peer;
    return server?.role === "observer" && role instanceof Learner ? role.masterSid : null;
  }

  get proposalSizes(): BufferSizes | null {
    if (!this.isLeader) return null;
    const { lastProposalBytes, minProposalBytes, maxProposalBytes } = this.#deps.peer.peerStats;
    return { lastBytes: lastProposalBytes, minBytes: minProposalBytes, maxBytes: maxProposalBytes };
  }

  get initLimitTicks(): number {
    return this.#deps.config.initLimitTicks;
  }

  get syncLimitTicks(): number {
    return this.#deps.config.syncLimitTicks;
  }

  get isObserver(): boolean {
    return this.#own?.peerType === "observer";
  }

  get membership(): readonly string[] {
    return formatMembership(this.#deps.peer.view.committed).split("\n");
  }

  get votingView(): readonly MemberInfo[] {
    const { servers } = this.#deps.peer.view.committed;
    return servers.filter(({ peerType }) => peerType === "participant").map(infoOf);
  }

  get syncedObserverCount(): number {
    return this.#observers().length;
  }

  get syncedObservers(): Iterable<ObserverInfo> {
    return this.#observers().map((learner) => this.#observerInfo(learner));
  }

  /** Whether this server leads, and waits for a learner to receive and store what it has missed. */
  get isSyncingLearner(): boolean {
    const { role } = this.#deps.peer;
    if (role instanceof Leader)
      for (const { phase } of role.learners.values()) if (phase === "syncing") return true;
    return false;
  }

  /** How many snapshots this process has begun to send to learners. */
  get sentSnapshots(): number {
    return this.#deps.peer.peerStats.counters.snap_count;
  }

  get quorumAddress(): MemberAddresses {
    return everywhere(this.#own === undefined ? [] : quorumAddresses(this.#own));
  }

  get electionAddress(): MemberAddresses {
    return everywhere(this.#own === undefined ? [] : electionAddresses(this.#own));
  }

  get clientAddress(): string {
    return textOf(this.#own?.client ?? this.#deps.clientAddress);
  }

  get isVoting(): boolean {
    const { peer } = this.#deps;
    return memberOf(peer.view.committed, peer.sid)?.peerType === "participant";
  }

  get isJoining(): boolean {
    const { peer, wantedRole } = this.#deps;
    if (wantedRole === undefined) return false;
    return !this.isVoting && memberOf(peer.view.committed, peer.sid)?.peerType !== wantedRole;
  }

  get doubtfulSets(): number {
    return this.#deps.doubtfulSets?.() ?? 0;
  }

  get isDamaged(): boolean {
    return this.#deps.peer.isDamaged;
  }

  get safety(): SafetyStatus | undefined {
    return this.#deps.peer.safety;
  }

  get unverifiedVoters(): readonly number[] {
    const { lineage: tracker, sid } = this.#deps.peer;
    if (!this.isLeader || tracker === undefined) return [];
    const others = this.votingView.map(({ serverId }) => serverId).filter((id) => id !== sid);
    return unverifiedVoters(tracker.lineage, tracker.seen, others);
  }

  resetProposalSizes(): void {
    this.#deps.peer.peerStats.resetProposalSizes();
  }

  resetObserverStatistics(): void {
    this.#sentBefore.clear();
    for (const learner of this.#observers()) {
      learner.packetsReceived = 0;
      learner.requests = 0;
      this.#sentBefore.set(learner.link, this.#deps.traffic(learner.link).packetsSent);
    }
  }

  /** This server's `server.N` entry, even after it has been removed from the configuration. */
  get #own(): ServerSpec | undefined {
    return this.#specOf(this.#deps.peer.sid);
  }

  #specOf(sid: number): ServerSpec | undefined {
    const { committed, lastSeen } = this.#deps.peer.view;
    const { membership } = this.#deps.config;
    for (const each of [committed, lastSeen, membership]) {
      const spec = each === null ? undefined : memberOf(each, sid);
      if (spec !== undefined) return spec;
    }
    return undefined;
  }

  #observers(): ServedLearner[] {
    return syncedLearners(this.#deps.peer).filter(({ isObserver }) => isObserver);
  }

  #observerInfo({ link, remote, sid, establishedWallMs, packetsReceived, requests }: ServedLearner) {
    const { packetsSent, queuedPackets, queuedBytes } = this.#deps.traffic(link);
    const { role, database } = this.#deps.peer;
    return {
      remoteAddress: `/${remote}`,
      serverId: sid,
      establishedWallMs,
      queuedPackets,
      queuedPacketsBytes: queuedBytes,
      packetsReceived,
      packetsSent: packetsSent - (this.#sentBefore.get(link) ?? 0),
      requests,
      // The learner receives this zxid with the next PING at the latest.
      lastZxid: role instanceof Leader ? role.lastProposed : database.lastProcessedZxid,
    };
  }
}

/** Reports all addresses as reachable, because this server does not test them. */
function everywhere(all: readonly string[]): MemberAddresses {
  return { all, reachable: all };
}

function infoOf(spec: ServerSpec): MemberInfo {
  return {
    serverId: spec.id,
    serverAddresses: quorumAddresses(spec),
    electionAddresses: electionAddresses(spec),
    clientAddress: textOf(spec.client),
    learnerType: spec.peerType,
  };
}

function quorumAddresses({ addresses }: ServerSpec): string[] {
  return addresses.map(({ host, quorumPort }) => hostAndPort(host, quorumPort));
}

function electionAddresses({ addresses }: ServerSpec): string[] {
  return addresses.map(({ host, electionPort }) => hostAndPort(host, electionPort));
}

function textOf(endpoint: HostPort | null): string {
  return endpoint === null ? "" : hostAndPort(endpoint.host, endpoint.port);
}
