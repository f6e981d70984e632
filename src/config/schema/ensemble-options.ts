import type { PeerType } from "../../core/quorum/membership.ts";
import { millisecondsOrDuration } from "../duration-type.ts";
import {
  ENSEMBLE,
  ENSEMBLE_LATER,
  named,
  type Option,
  type OptionSection,
  type OptionSpec,
  passThrough,
} from "../option.ts";
import { choice, orNull, text } from "../text-type.ts";
import { bool, integer, onUnlessNo, port } from "../value-type.ts";

/** A named key of the ensemble. */
export const quorumNamed = <T>(spec: OptionSpec<T>): Option<T> =>
  named({ effect: ENSEMBLE, ...spec } as OptionSpec<T>);
/** A pass-through key of the ensemble. */
export const quorumPassThrough = <T>(spec: OptionSpec<T>): Option<T> =>
  passThrough({ effect: ENSEMBLE, ...spec } as OptionSpec<T>);

/** The options of an ensemble. */
export const ensembleOptions = {
  /** A second file with the lines `server.N`, `group.N` and `weight.N`. */
  dynamicConfigFile: quorumNamed({
    key: "dynamicConfigFile",
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "must",
    since: "3.5",
  }),
  /** With `false`, even a single voter runs as an ensemble, so that it can grow. */
  allowsStandalone: quorumNamed({
    key: "standaloneEnabled",
    type: bool(),
    default: true,
    importance: "must",
    since: "3.5",
  }),
  /** Allow dynamic reconfiguration. */
  allowsReconfig: quorumNamed({
    key: "reconfigEnabled",
    type: bool(),
    default: false,
    importance: "must",
    since: "3.5.3",
  }),
  /** The role of this server. Its `server.N` line overrides it. */
  peerType: quorumNamed<PeerType>({
    key: "peerType",
    type: choice({ participant: "participant", observer: "observer" }, "Unrecognised peertype: $"),
    default: "participant",
    importance: "must",
    since: "3.3",
  }),
  /** How long a learner (a follower or observer) may take to connect and synchronise. */
  initLimitTicks: quorumNamed({
    key: "initLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "required in an ensemble",
    importance: "must",
    since: "3.0",
  }),
  /** How long a learner may be unresponsive or behind before it is disconnected. */
  syncLimitTicks: quorumNamed({
    key: "syncLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "required in an ensemble",
    importance: "must",
    since: "3.0",
  }),
  /** How long a learner may take to connect, excluding synchronisation. */
  connectLimitTicks: quorumNamed({
    key: "connectToLearnerMasterLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "= initLimit",
    importance: "rarely",
    since: "3.6",
  }),
  /** The election algorithm. */
  electionAlgorithm: quorumNamed({
    key: "electionAlg",
    type: choice({ "3": 3 }, "Invalid electionAlg value. Only 3 is supported."),
    default: 3,
    importance: "should",
    since: "3.0",
    effect: { kind: "none", reason: "there is only one algorithm" },
  }),
  /** Bind the quorum and election ports on all addresses. */
  listensOnAllAddresses: quorumNamed({
    key: "quorumListenOnAllIPs",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.4",
  }),
  /** The port on which followers serve observers. */
  observerMasterPort: quorumNamed({
    key: "observerMasterPort",
    type: port(),
    default: 0,
    defaultText: "0: off",
    importance: "rarely",
    since: "3.6",
  }),
  /** With two voters, the oracle file. This server may continue alone while the file begins with `1`. */
  oraclePath: quorumNamed({
    key: "oraclePath",
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "rarely",
    since: "3.7",
  }),
  /** With `no`, the leader does not accept client connections. */
  leaderServes: quorumPassThrough({
    key: "leaderServes",
    type: onUnlessNo(),
    default: true,
    importance: "should",
    since: "3.1",
  }),
  /** How long a member without a leader keeps its clients connected. 0 disconnects them at once, as Apache does. */
  holdTimeMs: quorumPassThrough({
    key: "leaderChange.holdTime",
    type: millisecondsOrDuration(),
    default: 2000,
    importance: "should",
    since: "Menagerie 0.2",
  }),
  /** How long a quorum must hear nothing from the leader before it elects another. 0 waits for `syncLimit`, as Apache does. */
  detectionTimeMs: quorumPassThrough({
    key: "leaderChange.detectionTime",
    type: millisecondsOrDuration(),
    default: 1200,
    importance: "should",
    since: "Menagerie 0.2",
  }),
  /** The timeout for opening an election connection. */
  electionConnectTimeoutMs: quorumPassThrough({
    key: "cnxTimeout",
    type: integer("ms", { min: 1 }),
    default: 5000,
    importance: "should",
    since: "3.3",
  }),
  /** The timeout for reading from an election connection. */
  electionReadTimeoutMs: quorumPassThrough({
    key: "quorumCnxnTimeoutMs",
    type: integer("ms", { floor: -1 }),
    default: -1,
    defaultText: "syncLimit x tickTime",
    importance: "rarely",
    since: "3.6",
  }),
  /** The number of attempts to bind the election port before the server exits with code 14; 0 means no limit. */
  bindRetries: quorumPassThrough({
    key: "electionPortBindRetry",
    type: integer("times", { min: 0 }),
    default: 3,
    importance: "must",
    since: "3.6",
  }),
  /** The initial interval for resending a vote. */
  notificationIntervalMinMs: quorumPassThrough({
    key: "fastleader.minNotificationInterval",
    type: integer("ms", { min: 1 }),
    default: 200,
    importance: "should",
    since: "3.6",
  }),
  /** The maximum interval for resending a vote. */
  notificationIntervalMaxMs: quorumPassThrough({
    key: "fastleader.maxNotificationInterval",
    type: integer("ms", { min: 1 }),
    default: 60_000,
    importance: "should",
    since: "3.6",
  }),
  /** A new leader steps down if too few followers connect within this time. */
  waitForEpochMaxMs: quorumPassThrough({
    key: "leader.maxTimeToWaitForEpoch",
    aliases: ["maxTimeToWaitForEpoch"],
    type: integer("ms", { floor: -1 }),
    default: -1,
    defaultText: "initLimit x tickTime",
    importance: "rarely",
    since: "3.6",
  }),
  /** The maximum number of learners that synchronise from a snapshot concurrently. */
  snapSyncsMax: quorumPassThrough({
    key: "leader.maxConcurrentSnapSyncs",
    aliases: ["maxConcurrentSnapSyncs"],
    type: integer("learners", { min: 1 }),
    default: 10,
    importance: "rarely",
    since: "3.6",
  }),
  /** The maximum number of learners that synchronise from the log concurrently. */
  diffSyncsMax: quorumPassThrough({
    key: "leader.maxConcurrentDiffSyncs",
    aliases: ["maxConcurrentDiffSyncs"],
    type: integer("learners", { min: 1 }),
    default: 100,
    importance: "rarely",
    since: "3.6",
  }),
  /** Every n-th slow ack is logged. */
  ackLoggingFrequency: quorumPassThrough({
    key: "leader.ackLoggingFrequency",
    type: integer("acks", { min: 1 }),
    default: 1000,
    importance: "rarely",
    since: "3.6",
    effect: { kind: "none", reason: "metrics report the ack latency" },
  }),
  /** A learner waits this long before it connects again. */
  connectRetryDelayMs: quorumPassThrough({
    key: "leaderConnectDelayDuringRetryMs",
    type: integer("ms", { min: 0 }),
    default: 100,
    importance: "rarely",
    since: "3.6",
  }),
  /** Sync learners by snapshot only; for tests. */
  forcesSnapshotSync: quorumPassThrough({
    key: "forceSnapshotSync",
    type: bool(),
    default: false,
    importance: "rarely",
    since: "3.4",
  }),
  /** An observer waits this long before it connects again. */
  observerReconnectDelayMs: quorumPassThrough({
    key: "observer.reconnectDelayMs",
    type: integer("ms", { min: 0 }),
    default: 0,
    importance: "should",
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** An observer waits this long before it looks for a leader. */
  observerElectionDelayMs: quorumPassThrough({
    key: "observer.election.DelayMs",
    type: integer("ms", { min: 0 }),
    default: 200,
    importance: "should",
    since: "3.6",
  }),
  /** The size of the queue that an observer master keeps for its observers. */
  observerQueueMaxBytes: quorumPassThrough({
    key: "observerMaster.sizeLimit",
    type: integer("bytes", { min: 1 }),
    default: 33_554_432,
    importance: "rarely",
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** Enable TCP keep-alive on election sockets. */
  hasTcpKeepAlive: quorumPassThrough({
    key: "tcpKeepAlive",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.4",
  }),
  /** Enable TCP_NODELAY on a leader's sockets. */
  leaderHasNoDelay: quorumPassThrough({
    key: "leader.nodelay",
    properties: ["leader.nodelay"],
    type: bool(),
    default: true,
    importance: "rarely",
    since: "3.3",
    effect: { kind: "none", reason: "it is always on" },
  }),
  /** Enable TCP_NODELAY on a follower's sockets. */
  followerHasNoDelay: quorumPassThrough({
    key: "follower.nodelay",
    properties: ["follower.nodelay"],
    type: bool(),
    default: true,
    importance: "rarely",
    since: "3.3",
    effect: { kind: "none", reason: "it is always on" },
  }),
  /** Connect to other servers with TLS, and accept only TLS from them. */
  hasTls: quorumNamed({
    key: "sslQuorum",
    type: bool(),
    default: false,
    importance: "must",
    since: "3.5.5",
  }),
  /** The ports for other servers accept both plain and TLS connections. */
  isPortUnified: quorumNamed({
    key: "portUnification",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.5",
  }),
  /** Reload the quorum stores when their files change. */
  reloadsCertificates: quorumNamed({
    key: "sslQuorumReloadCertFiles",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.5",
  }),
  /** Remember the last quorum messages for the log. */
  tracksMessages: quorumPassThrough({
    key: "messageTracker.Enabled",
    type: bool(),
    default: false,
    importance: "rarely",
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** How many quorum messages are remembered. */
  trackedMessagesMax: quorumPassThrough({
    key: "messageTracker.BufferSize",
    type: integer("messages", { min: 1 }),
    default: 10,
    importance: "rarely",
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
} satisfies OptionSection;
