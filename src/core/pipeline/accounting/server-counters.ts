import { operationCounters } from "../../../protocol/operations/counters.ts";

/** Counters that the machine updates; names are those of `mntr`. */
export function newCounters() {
  return {
    connection_request_count: 0,
    connection_rejected: 0,
    connection_revalidate_count: 0,
    sessionless_connections_expired: 0,
    stale_sessions_expired: 0,
    bytes_received_count: 0,
    response_bytes: 0,
    watch_bytes: 0,
    prep_processor_request_queued: 0,
    outstanding_changes_queued: 0,
    outstanding_changes_removed: 0,
    throttled_ops: 0,
    fair_share_waits: 0,
    client_limit_delays: 0,
    client_limit_rejections: 0,
    rule_rejections: 0,
    rule_reports: 0,
    request_throttle_wait_count: 0,
    stale_requests: 0,
    stale_requests_dropped: 0,
    stale_replies: 0,
    large_requests_rejected: 0,
    tree_memory_rejected_writes: 0,
    /** The host counts this one, in the database's `onDigestMismatch`. */
    digest_mismatches_count: 0,
    ttl_node_created_count: 0,
    ttl_node_deleted_count: 0,
    ensemble_auth_success: 0,
    ensemble_auth_fail: 0,
    ensemble_auth_skip: 0,
    op_count_total: 0,
    ...operationCounters(() => 0),
  };
}

/** The counters of one machine. */
export type ServerCounters = ReturnType<typeof newCounters>;
/** The name of a counter, without the prefix `zk_`. */
export type ServerCounterName = keyof ServerCounters;
