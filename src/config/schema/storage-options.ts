import { millisecondsOrDuration } from "../duration-type.ts";
import { named, type OptionSection, passThrough } from "../option.ts";
import { choice, hoursOrInterval, ratio } from "../text-type.ts";
import { bool, integer, onUnlessNo } from "../value-type.ts";
import { historyOptions } from "./history-options.ts";

/** Transaction logs and snapshots. */
export const storageOptions = {
  /** Transactions between snapshots and log rolls, randomised to 50-100% of this value. Below 2, it counts as 2. */
  snapCount: passThrough({
    key: "snapCount",
    type: integer("txns", { raiseTo: 2 }),
    default: 100_000,
    importance: "must",
    since: "3.0",
  }),
  /** Like `snapCount`, but measured by the size of the log since the last snapshot. 0 or less disables it. */
  snapSizeLimitBytes: passThrough({
    key: "snapSizeLimitInKb",
    type: integer("KB", { floor: 0, scale: 1024, bits: 64 }),
    default: 4_194_304 * 1024,
    defaultText: "4194304",
    importance: "should",
    since: "3.6",
  }),
  /** The minimum time between snapshots. It is ignored once the log has grown by the size of the last snapshot. */
  snapshotMinIntervalMs: passThrough({
    key: "snapshot.minInterval",
    aliases: ["snapshot.restTime"],
    properties: ["zookeeper.snapshot.minInterval", "zookeeper.snapshot.restTime"],
    type: millisecondsOrDuration(),
    default: 60_000,
    defaultText: "60000, or 0 if snapCount or snapSizeLimitInKb is set",
    since: "Menagerie 0.2",
  }),
  /** Start a new log file (without a snapshot) when one has grown to this size. */
  logSizeLimitBytes: passThrough({
    key: "txnLogSizeLimitInKb",
    type: integer("KB", { floor: 0, scale: 1024, bits: 64 }),
    default: 0,
    defaultText: "-1: off",
    since: "3.6",
  }),
  /** A log file grows in steps of this size; 0 disables preallocation. */
  preallocateBytes: passThrough({
    key: "preAllocSize",
    type: integer("KB", { min: 0, max: 4_194_304, scale: 1024 }),
    default: 65_536 * 1024,
    defaultText: "65536",
    importance: "should",
    since: "3.0",
  }),
  /** Sync the log before acknowledging a write. Only `no` disables this, and risks losing acknowledged writes. */
  syncsLog: passThrough({
    key: "forceSync",
    type: onUnlessNo(),
    default: true,
    importance: "must",
    since: "3.0",
  }),
  /** An fsync that takes longer than this is logged as a warning and counted. */
  fsyncWarningThresholdMs: passThrough({
    key: "fsync.warningthresholdms",
    properties: ["zookeeper.fsync.warningthresholdms", "fsync.warningthresholdms"],
    type: integer("ms", { bits: 64, min: 0 }),
    default: 1000,
    importance: "should",
    since: "3.3.4",
  }),
  /** How long to wait for more transactions before a sync; 0 syncs as soon as the device is free. */
  flushDelayMs: passThrough({
    key: "flushDelay",
    type: integer("ms", { bits: 64, floor: 0 }),
    default: 0,
    importance: "should",
    since: "3.6",
  }),
  /** Sync before `flushDelay` has passed if no transaction has arrived for this long. */
  writeQueuePollTimeMaxMs: passThrough({
    key: "maxWriteQueuePollTime",
    type: integer("ms", { bits: 64, floor: -1 }),
    default: -1,
    defaultText: "flushDelay / 3",
    since: "3.6",
  }),
  /** The maximum number of transactions per log sync. 0 means no limit. */
  batchTxnsMax: passThrough({
    key: "maxBatchSize",
    type: integer("txns", { floor: 0 }),
    default: 1000,
    importance: "should",
    since: "3.6",
  }),
  /** The number of committed proposals kept in memory to synchronise learners that are slightly behind. */
  commitLogCount: passThrough({
    key: "commitLogCount",
    type: integer("txns", { raiseTo: 500 }),
    default: 500,
    importance: "should",
    since: "3.6",
  }),
  /** Send a learner the log instead of a snapshot, up to this fraction of the snapshot's size. -1 disables it. */
  snapshotSizeFactor: passThrough({
    key: "snapshotSizeFactor",
    type: ratio(0, 1, { below: -1, above: 0.33 }),
    default: 0.33,
    since: "3.5",
  }),
  /** The compression method for new snapshots. Existing snapshots are readable with any setting. */
  snapshotCompression: passThrough<"none" | "gz" | "snappy">({
    key: "snapshot.compression.method",
    type: choice({ "": "none", gz: "gz", snappy: "snappy" }),
    default: "none",
    defaultText: '""',
    importance: "should",
    since: "3.6",
  }),
  /** Start even if there are logs but no snapshot. Use it only for the first start after an upgrade from 3.4. */
  trustsEmptySnapshot: passThrough({
    key: "snapshot.trust.empty",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5.6",
  }),
  /** Let a server without data vote in elections. With `false`, it needs the marker file `initialize` to vote. */
  createsDatabase: passThrough({
    key: "db.autocreate",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.6",
  }),
  /** Write the last processed zxid at the end of a snapshot. */
  writesLastProcessedZxid: passThrough({
    key: "serializeLastProcessedZxid.enabled",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.9",
  }),
  /** The number of snapshots that a purge keeps, together with their logs. Lower values are raised to 3. */
  purgeRetainCount: named({
    key: "autopurge.snapRetainCount",
    type: integer("snapshots", { raiseTo: 3 }),
    default: 3,
    importance: "must",
    since: "3.4",
  }),
  /** How often old snapshots and logs are deleted. The first purge runs at startup. */
  purgeIntervalMs: named({
    key: "autopurge.purgeInterval",
    type: hoursOrInterval(),
    default: 0,
    importance: "must",
    since: "3.4",
  }),
  ...historyOptions,
} satisfies OptionSection;
