import type { GaugeRow } from "./metric-row.ts";

/** Gauges of every server, in the order in which they are printed (operations 3.2). */
export const SERVER_GAUGES = {
  avg_latency: {
    fedBy: "machine",
    help: "mean request latency since the last reset, in ms",
    isDecimal: true,
  },
  max_latency: { fedBy: "machine", help: "longest request latency since the last reset, in ms" },
  min_latency: { fedBy: "machine", help: "shortest request latency since the last reset, in ms" },
  packets_received: { fedBy: "machine", help: "packets received from clients since the last reset" },
  packets_sent: { fedBy: "machine", help: "packets sent to clients since the last reset" },
  num_alive_connections: { fedBy: "transport", help: "open client connections" },
  outstanding_requests: { fedBy: "machine", help: "requests in progress" },
  uptime: { fedBy: "host", help: "time since the server started serving, in ms" },
  znode_count: { fedBy: "machine", help: "znodes in the tree" },
  watch_count: { fedBy: "machine", help: "data and child watches" },
  ephemerals_count: { fedBy: "machine", help: "ephemeral znodes" },
  approximate_data_size: { fedBy: "machine", help: "total size of all paths and data, in bytes" },
  global_sessions: { fedBy: "machine", help: "global sessions" },
  local_sessions: { fedBy: "machine", help: "local sessions" },
  open_file_descriptor_count: { fedBy: "host", help: "open file descriptors of the process" },
  max_file_descriptor_count: { fedBy: "host", help: "maximum number of open file descriptors" },
  connection_drop_probability: {
    fedBy: "machine",
    help: "probability with which the connection throttle drops a new session",
    isDecimal: true,
  },
  last_client_response_size: {
    fedBy: "machine",
    help: "size of the last response in bytes, or -1 if there was none",
  },
  max_client_response_size: {
    fedBy: "machine",
    help: "size of the largest response in bytes, or -1 if there was none",
  },
  min_client_response_size: {
    fedBy: "machine",
    help: "size of the smallest response in bytes, or -1 if there was none",
  },
  outstanding_tls_handshake: { fedBy: "transport", help: "TLS handshakes in progress" },
  auth_failed_count: { fedBy: "machine", help: "authentications that failed" },
  non_mtls_remote_conn_count: {
    fedBy: "transport",
    help: "connections from other hosts without a certificate",
  },
  non_mtls_local_conn_count: { fedBy: "transport", help: "connections from this host without a certificate" },
  rule_count: { fedBy: "machine", help: "rules of the ensemble that are in effect" },
  rule_damaged_count: { fedBy: "machine", help: "stored rules that cannot be read, and have no effect" },
  has_non_ascii_paths: {
    fedBy: "machine",
    help: "1 if the tree has had a non-ASCII path since it was loaded",
  },
  tree_memory_bytes: { fedBy: "machine", help: "bytes of memory that the tree uses" },
  tree_memory_limit_bytes: { fedBy: "machine", help: "memory limit of the tree in bytes; 0 means no limit" },
  lowered_request_limit: {
    fedBy: "machine",
    help: "what replaces globalOutstandingLimit while the server is starved or its leader is busy; otherwise 0",
  },
  processor_share: {
    fedBy: "host",
    help: "share of one processor that the server gets while it has work, from 0 to 1",
    isDecimal: true,
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges that only a quorum member has; registered when its role begins. */
export const QUORUM_GAUGES = {
  quorum_size: { fedBy: "ensemble", help: "voters in the configuration" },
  synced_observers: {
    fedBy: "ensemble",
    help: "observers that are in sync (leader and observer masters only)",
  },
  learners: { fedBy: "ensemble", help: "connected followers and observers (leader only)" },
  synced_followers: { fedBy: "ensemble", help: "voting followers that are in sync (leader only)" },
  synced_non_voting_followers: {
    fedBy: "ensemble",
    help: "non-voting followers that are in sync (leader only)",
  },
  pending_syncs: { fedBy: "ensemble", help: "pending sync requests (leader only)" },
  leader_uptime: { fedBy: "ensemble", help: "time since this server became the leader, in ms" },
  last_proposal_size: {
    fedBy: "ensemble",
    help: "size of the last proposal in bytes, or -1 if there was none (leader only)",
  },
  max_proposal_size: {
    fedBy: "ensemble",
    help: "size of the largest proposal in bytes, or -1 if there was none (leader only)",
  },
  min_proposal_size: {
    fedBy: "ensemble",
    help: "size of the smallest proposal in bytes, or -1 if there was none (leader only)",
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges with one number per key; the key is the first component of the path that has the quota. */
export const QUOTA_GAUGE_SETS = {
  quota_count_limit_per_namespace: { fedBy: "machine", help: "number of znodes that the quota allows" },
  quota_bytes_limit_per_namespace: { fedBy: "machine", help: "number of bytes that the quota allows" },
  quota_count_usage_per_namespace: { fedBy: "machine", help: "znodes that count towards the quota" },
  quota_bytes_usage_per_namespace: { fedBy: "machine", help: "bytes that count towards the quota" },
} as const satisfies Record<string, GaugeRow>;

export const GAUGE_SETS = {
  ...QUOTA_GAUGE_SETS,
  io_thread_load: {
    fedBy: "transport",
    help: "share of the last 5 s in which the I/O thread with this number was busy, from 0 to 1",
    isDecimal: true,
  },
  unverified_voter: {
    fedBy: "ensemble",
    help: "1 while the absent voter with this id may have writes that the quorum has lost, and otherwise absent (leader only)",
  },
  round_trip_ms: {
    fedBy: "ensemble",
    help: "shortest of the last five pings to the follower or observer with this id, in ms (leader only)",
  },
  lowest_round_trip_ms: {
    fedBy: "ensemble",
    help: "shortest round trip since the start to the member with this id, while either of the two led, in ms",
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges of what runs out or expires. An expiry time is absent while there is no such certificate or list. */
export const RESOURCE_GAUGES = {
  certificate_expiry_time: {
    fedBy: "transport",
    help: "Unix time at which the first of the server's certificates expires (requires TLS)",
  },
  authority_expiry_time: {
    fedBy: "transport",
    help: "Unix time at which the first trusted CA expires (requires TLS)",
  },
  revocation_list_expiry_time: {
    fedBy: "transport",
    help: "Unix time at which the first revocation list expires (requires one)",
  },
  client_certificate_expiry_time: {
    fedBy: "transport",
    help: "Unix time at which the first certificate of a connected client expires (requires one)",
  },
  certificate_warning_time: {
    fedBy: "transport",
    help: "Unix time from which the renewal of one of the server's certificates is overdue (requires TLS)",
  },
  authority_warning_time: {
    fedBy: "transport",
    help: "Unix time from which the renewal of a trusted CA is overdue (requires TLS)",
  },
  revocation_list_warning_time: {
    fedBy: "transport",
    help: "Unix time from which the renewal of a revocation list is overdue (requires one)",
  },
  client_certificate_warning_time: {
    fedBy: "transport",
    help: "Unix time from which the renewal of a connected client's certificate is overdue (requires one)",
  },
  tls_reload_failing: { fedBy: "transport", help: "1 while changed TLS files cannot be loaded, otherwise 0" },
  fullest_quota_percent: { fedBy: "machine", help: "usage of the fullest quota in percent of its limit" },
  unenforced_quotas: {
    fedBy: "machine",
    help: "hard quotas that reject nothing, because enforceQuota is off",
  },
  child_list_limit_percent: {
    fedBy: "machine",
    help: "size of the largest child list in percent of jute.maxbuffer, or 0 while all are below half of it",
  },
  high_sequence_counter: {
    fedBy: "machine",
    help: "highest sequence counter, or 0 while all are below 1,000,000,000",
  },
  container_backlog: {
    fedBy: "machine",
    help: "estimated empty containers and expired TTL znodes, or 0 while their deletion keeps up",
  },
  recent_connection_wait_ms: {
    fedBy: "host",
    help: "The longest wait of a new connection in the last minute, or 0 if none waited for over 250 ms",
  },
  history_start_time: {
    fedBy: "host",
    help: "Unix time in seconds back to which the server's snapshots and logs reach; absent before its first txn",
  },
  memory_shortage: {
    fedBy: "host",
    help: "1 while the process uses over 85 % of its memory or heap, otherwise 0",
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges that only a server with `backup.to` has. */
export const BACKUP_GAUGES = {
  backup_last_success_time: {
    fedBy: "host",
    help: "Unix time of the last successful scheduled backup in seconds, or 0 (requires backup.to)",
  },
  backup_missed_intervals: {
    fedBy: "host",
    help: "whole intervals by which the scheduled backup is late (requires backup.to)",
  },
  backup_newest_series: {
    fedBy: "host",
    help: "id of the newest series that a voter sees in a backup directory or file, 0 if there is none, or -1 if it cannot be compared now (requires backup.to)",
  },
  backup_recent_holes: {
    fedBy: "host",
    help: "holes that have arisen in the backups in the last 24 hours, other than by a restore (requires backup.to)",
  },
  backup_failures: {
    fedBy: "host",
    help: "scheduled backups that failed since the last success (requires backup.to)",
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges that only a server with a TLS client port has. */
export const THREAD_GAUGES = {
  io_threads: { fedBy: "transport", help: "I/O threads that are running (requires client TLS)" },
  main_thread_load: {
    fedBy: "host",
    help: "share of the last 5 s in which the main thread was busy, from 0 to 1 (requires client TLS)",
    isDecimal: true,
  },
  idle_processors: {
    fedBy: "host",
    help: "processors that the server may use and that were idle in the last 5 s (requires client TLS)",
    isDecimal: true,
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges of the files that a member has set aside. */
export const SET_ASIDE_GAUGES = {
  set_aside_doubtful: {
    fedBy: "ensemble",
    help: "sets of set-aside txns that may have been acknowledged to clients, until `menagerie recover --acknowledge`",
  },
} as const satisfies Record<string, GaugeRow>;

/** Gauges of the distance between members. */
export const DISTANCE_GAUGES = {
  quorum_round_trip_ms: {
    fedBy: "ensemble",
    help: "round trip to the furthest member of the nearest quorum, in ms; absent until it is measured (leader only)",
  },
} as const satisfies Record<string, GaugeRow>;

export const GAUGES = {
  ...SERVER_GAUGES,
  ...QUORUM_GAUGES,
  ...RESOURCE_GAUGES,
  ...BACKUP_GAUGES,
  ...THREAD_GAUGES,
  ...SET_ASIDE_GAUGES,
  ...DISTANCE_GAUGES,
} as const;

export type ServerGaugeName = keyof typeof SERVER_GAUGES;
export type QuorumGaugeName = keyof typeof QUORUM_GAUGES;
export type GaugeName = keyof typeof GAUGES;
export type GaugeSetName = keyof typeof GAUGE_SETS;
