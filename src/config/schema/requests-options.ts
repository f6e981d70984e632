import { millisecondsOrDuration } from "../duration-type.ts";
import { ENSEMBLE_LATER, type OptionSection, passThrough } from "../option.ts";
import { limitRules } from "../text-type.ts";
import { bool, integer } from "../value-type.ts";

/** Apache's default of `jute.maxbuffer`: one byte less than a mebibyte. */
const JUTE_MAX_BUFFER_DEFAULT = 0xfffff;

/** Limits of what clients may send, and what happens before a request reaches the pipeline. */
export const requestsOptions = {
  /** The maximum size of a request, and therefore of a znode's data. Use the same value on servers and clients. */
  juteMaxBufferBytes: passThrough({
    key: "jute.maxbuffer",
    properties: ["jute.maxbuffer"],
    type: integer("bytes", { min: 1 }),
    default: JUTE_MAX_BUFFER_DEFAULT,
    importance: "must",
    since: "3.0",
  }),
  /** The extra size allowed beyond `jute.maxbuffer` when a server reads its own files and quorum packets. */
  juteExtraBytes: passThrough({
    key: "jute.maxbuffer.extrasize",
    type: integer("bytes", { floor: -1 }),
    default: -1,
    defaultText: "= jute.maxbuffer",
    since: "3.5.7",
  }),
  /** A multiRead with more reads fails with BADARGUMENTS. 0 means no limit; Apache's default is 1000. */
  multiReadOpsMax: passThrough({
    key: "multiRead.maxOps",
    type: integer("reads", { floor: 0 }),
    default: 0,
    since: "3.9.7",
  }),
  /** A multiRead that returns more data and names fails with BADARGUMENTS. No value raises the limit of 64 MiB. */
  multiReadBytesMax: passThrough({
    key: "multiRead.maxResponseBytes",
    type: integer("bytes", { floor: 0, bits: 64 }),
    default: 0,
    defaultText: "0 (off)",
    since: "3.9.7",
  }),
  /** The server delays further requests above this many in progress, or fewer if it or its leader is starved. */
  outstandingMax: passThrough({
    key: "globalOutstandingLimit",
    type: integer("requests", { min: 1 }),
    default: 1000,
    importance: "should",
    since: "3.0",
  }),
  /** The processing time that one client may use before others are served. 0 serves requests in arrival order. */
  sliceMicros: passThrough({
    key: "fairness.sliceMicros",
    type: integer("µs", { min: 0 }),
    default: 500,
    since: "Menagerie 0.2",
  }),
  /** Limits on requests, bytes, watches and ephemerals per identity, address or subtree. */
  clientLimits: passThrough({
    key: "clientLimits",
    type: limitRules(),
    default: "",
    defaultText: "none",
    since: "Menagerie 0.2",
  }),
  /** A request that takes at least this long from its arrival to its reply is logged. 0 disables this log. */
  slowRequestThresholdMs: passThrough({
    key: "slowRequestThresholdMs",
    type: millisecondsOrDuration(),
    default: 1000,
    since: "Menagerie 0.2",
  }),
  /** The size at which a request counts as large. */
  largeRequestThresholdBytes: passThrough({
    key: "largeRequestThreshold",
    type: integer("bytes", { floor: -1 }),
    default: -1,
    defaultText: "-1: off",
    since: "3.6",
  }),
  /** The maximum total size of all large requests in progress. A connection whose request exceeds it is closed. */
  largeRequestsMaxBytes: passThrough({
    key: "largeRequestMaxBytes",
    type: integer("bytes", { min: 1 }),
    default: 104_857_600,
    since: "3.6",
  }),
  /** The number of requests in progress at which new ones are stalled. 0 disables this throttle. */
  throttleMax: passThrough({
    key: "request_throttle_max_requests",
    aliases: ["requestThrottleLimit"],
    type: integer("requests", { floor: 0 }),
    default: 0,
    since: "3.6",
  }),
  /** How long a stalled request waits before it is checked again. */
  throttleStallTimeMs: passThrough({
    key: "request_throttle_stall_time",
    aliases: ["requestThrottleStallTime"],
    type: integer("ms", { min: 1 }),
    default: 100,
    since: "3.6",
    effect: { kind: "none", reason: "stalled requests continue as soon as there is capacity" },
  }),
  /** Drop stale requests instead of processing them. */
  throttleDropsStale: passThrough({
    key: "request_throttle_drop_stale",
    aliases: ["requestThrottleDropStale"],
    type: bool(),
    default: true,
    since: "3.6",
  }),
  /** Treat a request as stale if it is older than its session's timeout. */
  isStaleByLatency: passThrough({
    key: "request_stale_latency_check",
    aliases: ["requestStaleLatencyCheck"],
    type: bool(),
    default: false,
    since: "3.6",
  }),
  /** Treat a request as stale if its connection has closed. */
  isStaleByConnection: passThrough({
    key: "request_stale_connection_check",
    aliases: ["requestStaleConnectionCheck"],
    type: bool(),
    default: true,
    since: "3.6",
  }),
  /** How long a shutdown may take to release its clients and to complete their requests. */
  shutdownTimeoutMs: passThrough({
    key: "request_throttler.shutdownTimeout",
    type: integer("ms", { min: 0 }),
    default: 10_000,
    since: "3.6",
  }),
  /** Requests that were queued for longer than this fail with THROTTLEDOP (-127). 0 disables the limit. */
  throttledOpWaitTimeMs: passThrough({
    key: "throttled_op_wait_time",
    aliases: ["throttledOpWaitTime"],
    type: integer("ms", { floor: 0 }),
    default: 0,
    since: "3.6",
  }),
  /** A learner checks ACLs itself before it forwards a write. */
  checksAclEarly: passThrough({
    key: "enableEagerACLCheck",
    type: bool(),
    default: false,
    since: "3.6",
    effect: ENSEMBLE_LATER,
  }),
  /** Entries in the cache of serialized getData replies. */
  responseCacheEntriesMax: passThrough({
    key: "maxResponseCacheSize",
    type: integer("entries", { floor: 0 }),
    default: 400,
    since: "3.6",
    effect: {
      kind: "none",
      reason: "replies are written directly from the tree, so no cache is needed",
    },
  }),
  /** Entries in the cache of serialized getChildren replies. */
  childrenCacheEntriesMax: passThrough({
    key: "maxGetChildrenResponseCacheSize",
    type: integer("entries", { floor: 0 }),
    default: 400,
    since: "3.6",
    effect: { kind: "none", reason: "large lists are always cached, in up to 64 MiB" },
  }),
  /** Without a quorum, keep serving clients that accept read-only mode. This also enables the `isro` command. */
  hasReadOnlyMode: passThrough({
    key: "readonlymode.enabled",
    properties: ["readonlymode.enabled"],
    type: bool(),
    default: false,
    importance: "should",
    since: "3.4",
  }),
  /** Advertise ClickHouse Keeper's operations at `/keeper/feature_flags`, so that ClickHouse uses them. */
  hasKeeperDiscovery: passThrough({
    key: "keeperDiscovery.enabled",
    type: bool(),
    default: false,
    since: "Menagerie 0.2",
  }),
} satisfies OptionSection;
