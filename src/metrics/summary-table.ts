import type { MetricRow } from "./metric-row.ts";

/** Summaries with mean, minimum, maximum, count and sum (operations 3.4, level B); times in ms. */
export const SUMMARIES = {
  fsynctime: { fedBy: "host", help: "duration of an fsync of the transaction log, in ms" },
  snapshottime: { fedBy: "host", help: "time to write a snapshot, in ms" },
  restore_time: { fedBy: "admin", help: "duration of a restore command, in ms" },
  dbinittime: { fedBy: "host", help: "time to load the database at startup, in ms" },
  startup_txns_loaded: { fedBy: "host", help: "transactions replayed at startup" },
  startup_txns_load_time: { fedBy: "host", help: "time to replay the transaction log at startup, in ms" },
  startup_snap_load_time: { fedBy: "host", help: "time to read the snapshot at startup, in ms" },
  connection_wait_time_ms: {
    fedBy: "transport",
    help: "time that a new connection waited for its handshake to start, or in the queue of Kerberos logins, in ms",
  },
  connection_token_deficit: {
    fedBy: "machine",
    help: "tokens missing from the connection throttle's bucket at each handshake",
  },
  node_created_watch_count: { fedBy: "machine", help: "watches triggered by the creation of a znode" },
  node_deleted_watch_count: { fedBy: "machine", help: "watches triggered by the deletion of a znode" },
  node_changed_watch_count: { fedBy: "machine", help: "watches triggered by a change to a znode's data" },
  node_children_watch_count: {
    fedBy: "machine",
    help: "watches triggered by a change to a znode's children",
  },
  prep_processor_queue_size: {
    fedBy: "host",
    help: "requests and other events processed in one event loop iteration",
  },
  prep_process_time: {
    fedBy: "host",
    help: "time to process the requests and other events of one event loop iteration, in ms",
  },
  proposal_process_time: {
    fedBy: "host",
    help: "time to pass the output of one event loop iteration to the sockets and the log, in ms",
  },
  sync_processor_queue_size: {
    fedBy: "host",
    help: "transactions waiting when a batch is written to the log",
  },
  sync_process_time: {
    fedBy: "host",
    help: "time to write one batch to the log, excluding the fsync, in ms",
  },
  sync_processor_batch_size: { fedBy: "host", help: "transactions made durable by one fsync" },

  follower_sync_time: {
    fedBy: "ensemble",
    help: "time that a follower took to synchronise with the leader, in ms",
  },
  observer_sync_time: {
    fedBy: "ensemble",
    help: "time that an observer took to synchronise with the leader, in ms",
  },
  election_time: {
    fedBy: "ensemble",
    help: "time from the start of an election until the server leads or follows, in ms",
  },
  unavailable_time: {
    fedBy: "ensemble",
    help: "time from losing a leader until the server serves again, in ms",
  },
  leader_unavailable_time: { fedBy: "ensemble", help: "unavailable_time on a server that becomes leader" },
  inflight_snap_count: { fedBy: "ensemble", help: "snapshots being sent to learners" },
  inflight_diff_count: { fedBy: "ensemble", help: "learners that are receiving missing transactions" },
} as const satisfies Record<string, MetricRow>;

/** Summaries that also have percentiles (level A). */
export const PERCENTILE_SUMMARIES = {
  readlatency: { fedBy: "machine", help: "time from the arrival of a read to its reply, in ms" },
  updatelatency: { fedBy: "machine", help: "time from the arrival of a write to its reply, in ms" },
  propagation_latency: { fedBy: "machine", help: "age of a transaction when it is applied, in ms" },
  request_throttle_queue_time_ms: {
    fedBy: "machine",
    help: "time that a request waited in the throttler, in ms",
  },
  sync_processor_queue_time_ms: {
    fedBy: "host",
    help: "time that a transaction waited to be written to the log, in ms",
  },
  sync_processor_queue_flush_time_ms: {
    fedBy: "host",
    help: "duration of one flush of the transaction log, in ms",
  },
  sync_processor_queue_and_flush_time_ms: {
    fedBy: "host",
    help: "time from queuing a transaction until it is durable, in ms",
  },
  jvm_pause_time_ms: { fedBy: "host", help: "event loop delay, in ms (requires jvm.pause.monitor)" },

  read_commitproc_time_ms: {
    fedBy: "machine",
    help: "time that a read waited for earlier writes of its session, in ms",
  },
  write_commitproc_time_ms: {
    fedBy: "machine",
    help: "time from the arrival of a write to its commit, in ms (the same as updatelatency)",
  },
  proposal_latency: { fedBy: "ensemble", help: "age of a transaction when its proposal arrives, in ms" },
  proposal_ack_creation_latency: {
    fedBy: "ensemble",
    help: "age of a transaction when this server acknowledges it, in ms",
  },
  commit_propagation_latency: {
    fedBy: "ensemble",
    help: "age of a transaction when its commit arrives, in ms",
  },
  quorum_ack_latency: {
    fedBy: "ensemble",
    help: "age of a transaction when a quorum has acknowledged it, in ms",
  },
} as const satisfies Record<string, MetricRow>;

/** Summaries with one set of numbers per key: first path component, or the learner's server id. */
export const SUMMARY_SETS = {
  write_per_namespace: { fedBy: "machine", help: "size of the path and data of a write, in bytes" },
  read_per_namespace: {
    fedBy: "machine",
    help: "size of the path and data of a read, plus 68 for the Stat, in bytes",
  },
} as const satisfies Record<string, MetricRow>;

export const PERCENTILE_SUMMARY_SETS = {
  ack_latency: {
    fedBy: "ensemble",
    help: "age of a transaction when a learner's acknowledgement arrives, in ms",
  },
} as const satisfies Record<string, MetricRow>;

export type SummaryName = keyof typeof SUMMARIES | keyof typeof PERCENTILE_SUMMARIES;
export type SummarySetName = keyof typeof SUMMARY_SETS | keyof typeof PERCENTILE_SUMMARY_SETS;
