import { expect, test } from "vitest";
import { serverGauges } from "../../../../src/server/observability/server-gauges.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { override } from "../../../support/override.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";

test("each measurement appears under its own name", () => {
  const [metrics, { machine }] = [new ServerMetrics(), new CoreHarness()];
  metrics.bind({
    machine: () => machine,
    gateway: override(serverParts().gateway, { size: 30, locality: () => ({ remote: 31, local: 32 }) }),
    view: { uptimeMs: () => 33 },
    fileDescriptors: () => ({ open: 34, max: 35 }),
  });
  metrics.storage.recovered(1, 2, 4);
  metrics.turn(5, 6, 7, 0);
  metrics.log.appended(8, 9, 10);
  metrics.log.flushed(11, 12, 13);
  Object.assign(metrics.handshakes, { failed: 14, abandoned: 15, exceeded: 16, droppedEarly: 17 });
  metrics.rejectedAtAccept = 18;
  machine.stats.counters.connection_rejected = 1;
  expect(
    Object.fromEntries([...metrics.registry.values()].map(({ name, value }) => [name, value])),
  ).toMatchObject({
    sum_startup_snap_load_time: 1,
    sum_startup_txns_load_time: 2,
    sum_dbinittime: 3,
    sum_startup_txns_loaded: 4,
    sum_prep_processor_queue_size: 5,
    sum_prep_process_time: 6,
    sum_proposal_process_time: 7,
    sync_processor_request_queued: 8,
    sum_sync_processor_queue_size: 9,
    sum_sync_process_time: 10,
    sum_sync_processor_batch_size: 11,
    sum_sync_processor_queue_time_ms: 12,
    sum_sync_processor_queue_flush_time_ms: 13,
    sum_sync_processor_queue_and_flush_time_ms: 25,
    unsuccessful_handshake: 14,
    abandoned_handshake: 15,
    tls_handshake_exceeded: 16,
    cnxn_closed_without_zk_server_running: 17,
    connection_rejected: 19,
    num_alive_connections: 30,
    non_mtls_remote_conn_count: 31,
    non_mtls_local_conn_count: 32,
    uptime: 33,
    open_file_descriptor_count: 34,
    max_file_descriptor_count: 35,
  });
});

test("the gauges read the machine of the current role", () => {
  const stats = { lastResponseBytes: 2, minResponseBytes: 1, maxResponseBytes: 3 };
  let machine = newMachine({ stats });
  const gauges = serverGauges(
    { ...serverParts(), machine: () => machine, fileDescriptors: () => null },
    { outstanding: 4 },
  );
  machine = newMachine({
    sessions: { localCount: 5, globalCount: 6 },
    watches: { watchCount: 7 },
    database: { tree: { nodeCount: 8, ephemeralCount: 4 } },
    rules: { current: { rules: [{}, { znode: {} }], damaged: [] } },
    memory: { read: () => ({ limitBytes: Infinity }) },
  });
  const expected = {
    min_client_response_size: 1,
    last_client_response_size: 2,
    max_client_response_size: 3,
    local_sessions: 5,
    global_sessions: 6,
    watch_count: 7,
    znode_count: 9,
    ephemerals_count: 4,
    rule_count: 1,
    rule_damaged_count: 0,
    tree_memory_limit_bytes: 0,
  };
  for (const [name, value] of Object.entries(expected))
    expect(gauges[name as keyof typeof expected](), name).toBe(value);
});
