import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { DataTree } from "../../core/tree/data-tree.ts";
import type { ServerGaugeName } from "../../metrics/gauge-table.ts";
import type { GaugeSource } from "../../metrics/metrics-registry.ts";
import type { Gateway } from "../clients/gateway.ts";

export interface GaugeSources {
  /** The current machine. A member has a new one in each role. */
  readonly machine: () => ServerMachine;
  readonly gateway: Gateway;
  readonly view: { uptimeMs(): number };
  readonly fileDescriptors: () => { readonly open: number; readonly max: number } | null;
}

/** The gauges of every server (operations 3.2). */
export function serverGauges(
  { machine, gateway, view, fileDescriptors }: GaugeSources,
  handshakes: { readonly outstanding: number },
): Readonly<Record<ServerGaugeName, GaugeSource>> {
  const { stats } = machine();
  const tree = (): DataTree => machine().database.tree;
  return {
    avg_latency: () => stats.latency.mean,
    max_latency: () => stats.latency.max,
    min_latency: () => stats.latency.min,
    packets_received: () => stats.packetsReceived,
    packets_sent: () => stats.packetsSent,
    num_alive_connections: () => gateway.size,
    outstanding_requests: () => machine().outstandingRequests,
    uptime: () => view.uptimeMs(),
    // ZooKeeper counts the root twice, as "" and as "/" (client-protocol 4.8).
    znode_count: () => tree().nodeCount + 1,
    watch_count: () => machine().watches.watchCount,
    ephemerals_count: () => tree().ephemeralCount,
    approximate_data_size: () => tree().approximateDataBytes,
    global_sessions: () => machine().sessions.globalCount,
    local_sessions: () => machine().sessions.localCount,
    open_file_descriptor_count: () => fileDescriptors()?.open ?? null,
    max_file_descriptor_count: () => fileDescriptors()?.max ?? null,
    connection_drop_probability: () => machine().connectionThrottle.dropProbability,
    last_client_response_size: () => stats.lastResponseBytes,
    max_client_response_size: () => stats.maxResponseBytes,
    min_client_response_size: () => stats.minResponseBytes,
    outstanding_tls_handshake: () => handshakes.outstanding,
    auth_failed_count: () => stats.authFailedCount,
    non_mtls_remote_conn_count: () => gateway.locality().remote,
    non_mtls_local_conn_count: () => gateway.locality().local,
    rule_count: () => machine().rules.current.rules.filter(({ znode }) => znode !== undefined).length,
    rule_damaged_count: () => machine().rules.current.damaged.length,
    has_non_ascii_paths: () => Number(machine().database.tree.hasNonAsciiPaths),
    tree_memory_bytes: () => machine().memory.read().bytes,
    tree_memory_limit_bytes() {
      const { limitBytes } = machine().memory.read();
      return Number.isFinite(limitBytes) ? limitBytes : 0;
    },
    lowered_request_limit: () => machine().outstandingLimit.lowered,
    processor_share: () => Math.round(stats.processor.share * 100) / 100,
  };
}
