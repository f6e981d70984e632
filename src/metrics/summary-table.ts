import type { MetricRow } from "./metric-row.ts";

/** Summaries with mean, minimum, maximum, count and sum (operations 3.4, level B); times in ms. */
export const SUMMARIES = {
  fsynctime: { fedBy: "host", help: "ms of an fsync of the transaction log" },
  snapshottime: { fedBy: "host", help: "ms from the start to the end of a snapshot" },
  restore_time: { fedBy: "admin", help: "ms of a restore by the admin command" },
  dbinittime: { fedBy: "host", help: "ms to load the database at start" },
  startup_txns_loaded: { fedBy: "host", help: "txns replayed at start" },
  startup_txns_load_time: { fedBy: "host", help: "ms to replay the txns at start" },
  startup_snap_load_time: { fedBy: "host", help: "ms to read the snapshot at start" },
  connection_token_deficit: {
    fedBy: "machine",
    help: "tokens missing from the connection throttle per handshake",
  },
  node_created_watch_count: { fedBy: "machine", help: "watches fired by one created event" },
  node_deleted_watch_count: { fedBy: "machine", help: "watches fired by one deleted event" },
  node_changed_watch_count: { fedBy: "machine", help: "watches fired by one data-changed event" },
  node_children_watch_count: { fedBy: "machine", help: "watches fired by one children-changed event" },
  prep_processor_queue_size: { fedBy: "host", help: "inputs processed in one event loop iteration" },
  prep_process_time: { fedBy: "host", help: "ms to process the inputs of one event loop iteration" },
  proposal_process_time: { fedBy: "host", help: "ms to submit the output of one event loop iteration" },
  sync_processor_queue_size: { fedBy: "host", help: "txns waiting when the log worker takes a batch" },
  sync_process_time: { fedBy: "host", help: "ms to write one batch to the log, without the fsync" },
  sync_processor_batch_size: { fedBy: "host", help: "txns made durable by one fsync" },

  follower_sync_time: { fedBy: "ensemble", help: "ms to sync with the leader as follower" },
  observer_sync_time: { fedBy: "ensemble", help: "ms to sync with the leader as observer" },
  election_time: { fedBy: "ensemble", help: "ms from the start of an election to leading or following" },
  unavailable_time: { fedBy: "ensemble", help: "ms without service between two broadcast phases" },
  leader_unavailable_time: { fedBy: "ensemble", help: "unavailable_time on a server that becomes leader" },
  inflight_snap_count: { fedBy: "ensemble", help: "snapshots being sent to learners" },
  inflight_diff_count: { fedBy: "ensemble", help: "diffs being sent to learners" },
} as const satisfies Record<string, MetricRow>;

/** Summaries that also have percentiles (level A). */
export const PERCENTILE_SUMMARIES = {
  readlatency: { fedBy: "machine", help: "ms from arrival to reply, for reads" },
  updatelatency: { fedBy: "machine", help: "ms from arrival to reply, for writes" },
  propagation_latency: { fedBy: "machine", help: "ms from the txn's timestamp until it is applied" },
  request_throttle_queue_time_ms: { fedBy: "machine", help: "ms a request waited in the throttler" },
  sync_processor_queue_time_ms: { fedBy: "host", help: "ms a txn waited for the log worker" },
  sync_processor_queue_flush_time_ms: { fedBy: "host", help: "ms of one flush of the log worker" },
  sync_processor_queue_and_flush_time_ms: {
    fedBy: "host",
    help: "ms from queuing a transaction until it is durable",
  },
  jvm_pause_time_ms: { fedBy: "host", help: "ms of event loop delay (jvm.pause.monitor)" },

  read_commitproc_time_ms: { fedBy: "machine", help: "ms a read waited behind writes of its session" },
  write_commitproc_time_ms: {
    fedBy: "machine",
    help: "ms from a write's arrival to its commit; the same as updatelatency",
  },
  proposal_latency: { fedBy: "ensemble", help: "ms from the txn's timestamp to the proposal's arrival" },
  proposal_ack_creation_latency: { fedBy: "ensemble", help: "ms from the txn's timestamp to the ack" },
  commit_propagation_latency: {
    fedBy: "ensemble",
    help: "ms from the transaction's timestamp to the commit's arrival",
  },
  quorum_ack_latency: { fedBy: "ensemble", help: "ms from the txn's timestamp to a quorum of acks" },
} as const satisfies Record<string, MetricRow>;

/** Summaries with one set of numbers per key: first path component, or the learner's server id. */
export const SUMMARY_SETS = {
  write_per_namespace: { fedBy: "machine", help: "bytes per write: path and data" },
  read_per_namespace: { fedBy: "machine", help: "bytes per read: path, data and 68 for the stat" },
} as const satisfies Record<string, MetricRow>;

export const PERCENTILE_SUMMARY_SETS = {
  ack_latency: { fedBy: "ensemble", help: "ms from the txn's timestamp to the ack of a learner" },
} as const satisfies Record<string, MetricRow>;

export type SummaryName = keyof typeof SUMMARIES | keyof typeof PERCENTILE_SUMMARIES;
export type SummarySetName = keyof typeof SUMMARY_SETS | keyof typeof PERCENTILE_SUMMARY_SETS;
