const QUEUES = "there are no commit processor queues; read_commitproc_time_ms shows how long reads waited";
const STEP = "a commit is applied and answered in one step, which prep_process_time includes";
const LEARNERS =
  "this optimisation is not needed, because a learner's requests are not queued for their commit";
const MASTERS = "a follower passes a commit on to its observers in the step that applies it";
const PACKETS = "packets for a learner go directly to its socket; the observers command shows the backlog";

/**
 * Apache's metrics that this server does not have, and why. A number that is never updated would look healthy, so they
 * are omitted instead of printed as zero; docs/reference/metrics.md shows this table.
 */
export const OMITTED_METRICS = {
  netty_queued_buffer_capacity:
    "there is no Netty buffer, because the server does not read from a paused connection",
  add_dead_watcher_stall_time: "dead watchers are removed at once, with their connection",
  dead_watchers_queued: "dead watchers are removed at once, with their connection",
  dead_watchers_cleared: "dead watchers are removed at once, with their connection",
  dead_watchers_cleaner_latency: "dead watchers are removed at once, with their connection",
  response_packet_cache_hits: "there is no response cache: data is copied from the tree as it is stored",
  response_packet_cache_misses: "there is no response cache: data is copied from the tree as it is stored",
  response_packet_get_children_cache_hits: "there is no response cache",
  response_packet_get_children_cache_misses: "there is no response cache",
  time_waiting_empty_pool_in_commit_processor_read_ms:
    "the server uses one event loop instead of a thread pool",
  concurrent_request_processing_in_commit_processor:
    "the server uses one event loop instead of a thread pool",
  prep_processor_queue_time_ms:
    "requests are processed as they arrive; the sync_processor metrics show waiting time",
  close_session_prep_time: "preparation is not a separate step; prep_process_time includes it",
  requests_in_session_queue: QUEUES,
  pending_session_queue_size: QUEUES,
  reads_after_write_in_session_queue: QUEUES,
  reads_issued_from_session_queue: QUEUES,
  session_queues_drained: QUEUES,
  read_commit_proc_req_queued: QUEUES,
  write_commit_proc_req_queued: QUEUES,
  commit_commit_proc_req_queued: QUEUES,
  read_commit_proc_issued: QUEUES,
  write_commit_proc_issued: QUEUES,
  write_batch_time_in_commit_processor: STEP,
  commit_process_time: STEP,
  local_write_committed_time_ms: STEP,
  server_write_committed_time_ms: STEP,
  read_final_proc_time_ms: STEP,
  write_final_proc_time_ms: STEP,
  learner_request_processor_queue_size: "requests are forwarded to the leader without a separate queue",
  skip_learner_request_to_next_processor_count: LEARNERS,
  requests_not_forwarded_to_commit_processor: LEARNERS,
  socket_closing_time: "closing a link to a learner does not block",
  om_proposal_process_time_ms: MASTERS,
  om_commit_process_time_ms: MASTERS,
  learner_handler_qp_size: PACKETS,
  learner_handler_qp_time_ms: PACKETS,
} as const;
