import { operationCounters } from "../protocol/operations/counters.ts";
import type { MetricRow } from "./metric-row.ts";

/** Counters: they only grow, until `srst` sets them to zero (operations 3.3). */
export const COUNTERS = {
  connection_request_count: { fedBy: "machine", help: "session requests (handshakes)" },
  connection_rejected: { fedBy: "transport", help: "connections rejected by a limit or by the throttle" },
  connection_drop_count: { fedBy: "transport", help: "connections dropped by the client" },
  connection_revalidate_count: { fedBy: "machine", help: "handshakes that renew a session" },
  cnxn_closed_without_zk_server_running: {
    fedBy: "transport",
    help: "connections closed because the server was not serving",
  },
  sessionless_connections_expired: {
    fedBy: "machine",
    help: "connections closed because they stayed idle without a session",
  },
  stale_sessions_expired: { fedBy: "machine", help: "sessions expired" },
  bytes_received_count: {
    fedBy: "machine",
    help: "bytes of packets from clients, including length prefixes",
  },
  response_bytes: { fedBy: "machine", help: "bytes of responses" },
  watch_bytes: { fedBy: "machine", help: "bytes of watch events" },
  unrecoverable_error_count: { fedBy: "host", help: "errors that terminate the process" },

  prep_processor_request_queued: { fedBy: "machine", help: "requests that entered the request pipeline" },
  outstanding_changes_queued: {
    fedBy: "machine",
    help: "pending znode changes recorded for writes that are not yet applied",
  },
  outstanding_changes_removed: {
    fedBy: "machine",
    help: "pending znode changes removed after their writes were applied",
  },
  sync_processor_request_queued: { fedBy: "host", help: "transactions queued for the transaction log" },
  tree_memory_rejected_writes: {
    fedBy: "machine",
    help: "writes rejected because of treeMemoryLimit (leader or standalone server)",
  },
  throttled_ops: { fedBy: "machine", help: "requests answered with THROTTLEDOP" },
  fair_share_waits: {
    fedBy: "machine",
    help: "event loop iterations in which a connection waited for its fair share",
  },
  client_limit_delays: { fedBy: "machine", help: "requests that waited because of a limit" },
  client_limit_rejections: { fedBy: "machine", help: "requests rejected by a limit" },
  rule_rejections: {
    fedBy: "machine",
    help: "requests and watch events that a block or a restriction denied",
  },
  rule_reports: {
    fedBy: "machine",
    help: "requests that a rule in report-only mode would have delayed or rejected",
  },
  request_throttle_wait_count: { fedBy: "machine", help: "times a request waited in the throttler" },
  stale_requests: { fedBy: "machine", help: "requests found stale in the throttler" },
  stale_requests_dropped: { fedBy: "machine", help: "stale requests dropped" },
  stale_replies: { fedBy: "machine", help: "replies for closed connections" },
  large_requests_rejected: { fedBy: "machine", help: "requests rejected by the limit on large requests" },
  digest_mismatches_count: {
    fedBy: "machine",
    help: "transactions after which the tree had an unexpected digest",
  },
  ttl_node_created_count: { fedBy: "machine", help: "TTL znodes created" },
  ttl_node_deleted_count: { fedBy: "machine", help: "TTL znodes deleted" },

  ensemble_auth_success: { fedBy: "machine", help: "ensemble authentications with a matching name" },
  ensemble_auth_fail: { fedBy: "machine", help: "ensemble authentications with a wrong name" },
  ensemble_auth_skip: { fedBy: "machine", help: "ensemble authentications with no name to compare" },

  unsuccessful_handshake: { fedBy: "transport", help: "TLS handshakes that failed" },
  abandoned_handshake: {
    fedBy: "transport",
    help: "unsuccessful handshakes that the client ended without an alert",
  },
  tls_handshake_exceeded: { fedBy: "transport", help: "TLS connections rejected by the handshake limit" },
  insecure_admin_count: { fedBy: "admin", help: "plain connections on a unified admin port" },
  snapshot_error_count: { fedBy: "admin", help: "failed snapshot commands" },
  snapshot_rate_limited_count: { fedBy: "admin", help: "snapshot commands rejected by the rate limit" },
  restore_error_count: { fedBy: "admin", help: "failed restore commands" },
  restore_rate_limited_count: { fedBy: "admin", help: "restore commands rejected by the rate limit" },

  op_count_total: {
    fedBy: "machine",
    help: "requests of all types, excluding rejected writes but including reads of missing znodes",
  },
  ...operationCounters((help) => ({ fedBy: "machine", help }) as const),

  looking_count: { fedBy: "ensemble", help: "times this server entered an election" },
  diff_count: { fedBy: "ensemble", help: "learners synchronised by sending the missing transactions" },
  snap_count: { fedBy: "ensemble", help: "learners synchronised by sending a snapshot" },
  commit_count: { fedBy: "ensemble", help: "commits sent as leader" },
  proposal_count: { fedBy: "ensemble", help: "proposals sent as leader" },
  revalidate_count: { fedBy: "ensemble", help: "sessions revalidated for learners" },
  request_commit_queued: { fedBy: "ensemble", help: "commits queued in the learner pipeline" },
  learner_proposal_received_count: { fedBy: "ensemble", help: "proposals received as learner" },
  learner_commit_received_count: { fedBy: "ensemble", help: "commits received as learner" },
  quit_leading_due_to_disloyal_voter: {
    fedBy: "ensemble",
    help: "times the leader stepped down because a voter left",
  },
} as const satisfies Record<string, MetricRow>;

/** Counters with one number per key. */
export const COUNTER_SETS = {
  quota_exceeded_error_per_namespace: {
    fedBy: "machine",
    help: "requests rejected by a hard quota, by first path component",
  },
} as const satisfies Record<string, MetricRow>;

export type CounterName = keyof typeof COUNTERS;
