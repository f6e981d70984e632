import type { PeerType } from "../../core/quorum/membership.ts";
import { millisecondsOrDuration } from "../duration-type.ts";
import { ENSEMBLE_LATER, named, type OptionSection, passThrough } from "../option.ts";
import { choice, orNull, serverIds, text } from "../text-type.ts";
import { bool, integer, onUnlessNo, port } from "../value-type.ts";

/** The options of an ensemble. */
export const ensembleOptions = {
  /** A second file with the lines `server.N`, `group.N` and `weight.N`. */
  dynamicConfigFile: named({
    key: "dynamicConfigFile",
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "must",
    since: "3.5",
  }),
  /** With `false`, even a single voter runs as an ensemble, so that it can grow. */
  allowsStandalone: named({
    key: "standaloneEnabled",
    type: bool(),
    default: true,
    importance: "must",
    since: "3.5",
  }),
  /** Allow dynamic reconfiguration. */
  allowsReconfig: named({
    key: "reconfigEnabled",
    type: bool(),
    default: false,
    importance: "must",
    since: "3.5.3",
  }),
  /** The role of this server. Its `server.N` line overrides it. */
  peerType: named<PeerType>({
    key: "peerType",
    type: choice({ participant: "participant", observer: "observer" }, "Unrecognised peertype: $"),
    default: "participant",
    importance: "must",
    since: "3.3",
  }),
  /** How long a learner (a follower or observer) may take to connect and synchronise. */
  initLimitTicks: named({
    key: "initLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "required in an ensemble",
    importance: "must",
    since: "3.0",
  }),
  /** How long a learner may be unresponsive or behind before it is disconnected. */
  syncLimitTicks: named({
    key: "syncLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "required in an ensemble",
    importance: "must",
    since: "3.0",
  }),
  /** How long a learner may take to connect, excluding synchronisation. */
  connectLimitTicks: named({
    key: "connectToLearnerMasterLimit",
    type: integer("ticks", { min: 0 }),
    default: 0,
    defaultText: "= initLimit",
    since: "3.6",
  }),
  /** The election algorithm. */
  electionAlgorithm: named({
    key: "electionAlg",
    type: choice({ "3": 3 }, "Invalid electionAlg value. Only 3 is supported."),
    default: 3,
    importance: "should",
    since: "3.0",
    effect: { kind: "none", reason: "there is only one algorithm" },
  }),
  /** Bind the quorum and election ports on all addresses. */
  listensOnAllAddresses: named({
    key: "quorumListenOnAllIPs",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.4",
  }),
  /** The port on which followers serve observers. */
  observerMasterPort: named({
    key: "observerMasterPort",
    type: port(),
    default: 0,
    defaultText: "0: off",
    since: "3.6",
  }),
  /** With two voters, the oracle file. This server may continue alone while the file begins with `1`. */
  oraclePath: named({
    key: "oraclePath",
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    since: "3.7",
  }),
  /** With `no`, the leader does not accept client connections. */
  leaderServes: passThrough({
    key: "leaderServes",
    type: onUnlessNo(),
    default: true,
    importance: "should",
    since: "3.1",
  }),
  /** How long a member without a leader keeps its clients connected. 0 disconnects them at once, as Apache does. */
  holdTimeMs: passThrough({
    key: "leaderChange.holdTime",
    type: millisecondsOrDuration(),
    default: 2000,
    importance: "should",
    since: "Menagerie 0.2",
  }),
  /** How long a quorum must hear nothing from the leader before it elects another. 0 waits for `syncLimit`, as Apache does. */
  detectionTimeMs: passThrough({
    key: "leaderChange.detectionTime",
    type: millisecondsOrDuration(),
    default: 1200,
    importance: "should",
    since: "Menagerie 0.3",
  }),
  /** The ids of the members that should lead. Any other leader hands over to one of them. Use one list on all members. */
  preferredLeaders: passThrough({
    key: "preferredLeaders",
    type: serverIds(),
    default: [],
    defaultText: "any member",
    importance: "should",
    since: "Menagerie 0.7",
  }),
  /** Uses Apache's timing for elections, expiry and shutdown. Two clients can then hold one lock during a partition. */
  hasApacheTiming: passThrough({
    key: "apacheTiming",
    type: bool(),
    default: false,
    importance: "should",
    since: "Menagerie 0.4",
  }),
  /** The timeout for opening an election connection. */
  electionConnectTimeoutMs: passThrough({
    key: "cnxTimeout",
    type: integer("ms", { min: 1 }),
    default: 5000,
    importance: "should",
    since: "3.3",
  }),
  /** The timeout for reading from an election connection. */
  electionReadTimeoutMs: passThrough({
    key: "quorumCnxnTimeoutMs",
    type: integer("ms", { floor: -1 }),
    default: -1,
    defaultText: "syncLimit x tickTime",
    since: "3.6",
  }),
  /** The number of attempts to bind the election port before the server exits with code 14; 0 means no limit. */
  bindRetries: passThrough({
    key: "electionPortBindRetry",
    type: integer("times", { min: 0 }),
    default: 3,
    importance: "must",
    since: "3.6",
  }),
  /** The initial interval for resending a vote. */
  notificationIntervalMinMs: passThrough({
    key: "fastleader.minNotificationInterval",
    type: integer("ms", { min: 1 }),
    default: 200,
    importance: "should",
    since: "3.6",
  }),
  /** The maximum interval for resending a vote. */
  notificationIntervalMaxMs: passThrough({
    key: "fastleader.maxNotificationInterval",
    type: integer("ms", { min: 1 }),
    default: 60_000,
    importance: "should",
    since: "3.6",
  }),
  /** A new leader steps down if too few followers connect within this time. */
  waitForEpochMaxMs: passThrough({
    key: "leader.maxTimeToWaitForEpoch",
    aliases: ["maxTimeToWaitForEpoch"],
    type: integer("ms", { floor: -1 }),
    default: -1,
    defaultText: "initLimit x tickTime",
    since: "3.6",
  }),
  /** The maximum number of learners that synchronise from a snapshot concurrently. */
  snapSyncsMax: passThrough({
    key: "leader.maxConcurrentSnapSyncs",
    aliases: ["maxConcurrentSnapSyncs"],
    type: integer("learners", { min: 1 }),
    default: 10,
    since: "3.6",
  }),
  /** The maximum number of learners that synchronise from the log concurrently. */
  diffSyncsMax: passThrough({
    key: "leader.maxConcurrentDiffSyncs",
    aliases: ["maxConcurrentDiffSyncs"],
    type: integer("learners", { min: 1 }),
    default: 100,
    since: "3.6",
  }),
  /** Every n-th slow ack is logged. */
  ackLoggingFrequency: passThrough({
    key: "leader.ackLoggingFrequency",
    type: integer("acks", { min: 1 }),
    default: 1000,
    since: "3.6",
    effect: { kind: "none", reason: "metrics report the ack latency" },
  }),
  /** A learner waits this long before it connects again. */
  connectRetryDelayMs: passThrough({
    key: "leaderConnectDelayDuringRetryMs",
    type: integer("ms", { min: 0 }),
    default: 100,
    since: "3.6",
  }),
  /** Sync learners by snapshot only; for tests. */
  forcesSnapshotSync: passThrough({
    key: "forceSnapshotSync",
    type: bool(),
    default: false,
    since: "3.4",
  }),
  /** An observer waits this long before it connects again. */
  observerReconnectDelayMs: passThrough({
    key: "observer.reconnectDelayMs",
    type: integer("ms", { min: 0 }),
    default: 0,
    importance: "should",
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** An observer waits this long before it looks for a leader. */
  observerElectionDelayMs: passThrough({
    key: "observer.election.DelayMs",
    type: integer("ms", { min: 0 }),
    default: 200,
    importance: "should",
    since: "3.6",
  }),
  /** The size of the queue that an observer master keeps for its observers. */
  observerQueueMaxBytes: passThrough({
    key: "observerMaster.sizeLimit",
    type: integer("bytes", { min: 1 }),
    default: 33_554_432,
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** Sends TCP keep-alives on idle links between servers every 30 s, so that a firewall does not forget them. */
  hasTcpKeepAlive: passThrough({
    key: "tcpKeepAlive",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.5.4",
  }),
  /** Enable TCP_NODELAY on a leader's sockets. */
  leaderHasNoDelay: passThrough({
    key: "leader.nodelay",
    properties: ["leader.nodelay"],
    type: bool(),
    default: true,
    since: "3.3",
    effect: { kind: "none", reason: "it is always on" },
  }),
  /** Enable TCP_NODELAY on a follower's sockets. */
  followerHasNoDelay: passThrough({
    key: "follower.nodelay",
    properties: ["follower.nodelay"],
    type: bool(),
    default: true,
    since: "3.3",
    effect: { kind: "none", reason: "it is always on" },
  }),
  /** Connect to other servers with TLS, and accept only TLS from them. */
  hasTls: named({
    key: "sslQuorum",
    type: bool(),
    default: false,
    importance: "must",
    since: "3.5.5",
  }),
  /** The ports for other servers accept both plain and TLS connections. */
  isPortUnified: named({
    key: "portUnification",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.5",
  }),
  /** Reload the quorum stores when their files change. */
  reloadsCertificates: named({
    key: "sslQuorumReloadCertFiles",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.5",
  }),
  /** Remember the last quorum messages for the log. */
  tracksMessages: passThrough({
    key: "messageTracker.Enabled",
    type: bool(),
    default: false,
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** How many quorum messages are remembered. */
  trackedMessagesMax: passThrough({
    key: "messageTracker.BufferSize",
    type: integer("messages", { min: 1 }),
    default: 10,
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
} satisfies OptionSection;
