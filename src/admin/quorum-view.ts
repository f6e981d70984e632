import type { SafetyStatus } from "../core/zab/lineage/safety-status.ts";

/** A member's quorum or election addresses. With `multiAddress.enabled` there can be several. */
export interface MemberAddresses {
  /** `host:port`, as configured. */
  readonly all: readonly string[];
  /** The ones that passed the last reachability check; equal to `all` while nothing is checked. */
  readonly reachable: readonly string[];
}

/** A member of the current configuration, for `voting_view`. */
export interface MemberInfo {
  readonly serverId: number;
  readonly serverAddresses: readonly string[];
  readonly electionAddresses: readonly string[];
  /** `host:port`, empty if the configuration names no client address. */
  readonly clientAddress: string;
  readonly learnerType: "participant" | "observer";
}

/** An observer that is in sync with this server, for `observers`. */
export interface ObserverInfo {
  /** `/host:port`. */
  readonly remoteAddress: string;
  readonly serverId: number;
  readonly establishedWallMs: number;
  readonly queuedPackets: number;
  readonly queuedPacketsBytes: number;
  readonly packetsReceived: number;
  readonly packetsSent: number;
  readonly requests: number;
  readonly lastZxid: number;
}

/** Where a member is in the Zab protocol. */
export type ZabState = "election" | "discovery" | "synchronization" | "broadcast";

/** The state that a member reports while it is not serving clients. */
export type UnservingState = "leaderelection" | "leading" | "following" | "observing";

/** The information that only a member of an ensemble has. */
export interface QuorumStatus {
  readonly isLeader: boolean;
  /** Id of the leader it follows, or its own. */
  readonly leaderId: number;
  /** Host of the leader's quorum address; empty while unknown. */
  readonly leaderHost: string;
  readonly unservingState: UnservingState;
  /** `<following|leading|observing|looking> - <Zab phase>[ - <sync mode>]`. */
  readonly peerState: string;
  /** Id of the follower that serves this observer; null elsewhere. */
  readonly observerMasterId: number | null;
  /** Null unless this server is the leader. */
  readonly proposalSizes: BufferSizes | null;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /** Always 3 since ZooKeeper 3.5. */
  readonly electionAlg: number;
  readonly isObserver: boolean;
  /** Lines of the dynamic configuration, `version=` last. */
  readonly membership: readonly string[];
  /** The voters. */
  readonly votingView: readonly MemberInfo[];
  readonly syncedObservers: Iterable<ObserverInfo>;
  readonly syncedObserverCount: number;
  readonly quorumAddress: MemberAddresses;
  readonly electionAddress: MemberAddresses;
  /** `host:port`. */
  readonly clientAddress: string;
  /** True if it is a voter at the addresses that the configuration names. */
  readonly isVoting: boolean;
  /** True if it joins by itself, and is not listed in the role that it wants. */
  readonly isJoining?: boolean;
  /** Set while this member is halted or stays out. */
  readonly safety?: SafetyStatus | undefined;
  /** True while its data is damaged, and it waits for a repair. */
  readonly isDamaged?: boolean;
  /** The sets of txns that it has set aside, that may have been acknowledged, and that wait for an operator. */
  readonly doubtfulSets?: number;
  /** On the leader: the absent voters that may have writes which its quorum has lost. */
  readonly unverifiedVoters?: readonly number[];
  readonly zabState: ZabState;
  /** `orst`: counters of the observers' connections. */
  resetObserverStatistics(): void;
}

/** Sizes in bytes of the messages of one kind; all three are -1 before the first one. */
export interface BufferSizes {
  readonly lastBytes: number;
  readonly minBytes: number;
  readonly maxBytes: number;
}
