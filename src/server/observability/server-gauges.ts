import type { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { DataTree } from "../../core/tree/data-tree.ts";
import type { ServerGaugeName } from "../../metrics/gauge-table.ts";
import type { GaugeSource } from "../../metrics/metrics-registry.ts";

/** The sources of the gauges that the machine does not know. */
export interface GaugeSources {
  readonly aliveConnections: () => number;
  /** Connections without TLS, from this host and from others. */
  readonly locality: () => { readonly local: number; readonly remote: number };
  readonly uptimeMs: () => number;
  /** Returns null if the operating system does not report them. */
  readonly fileDescriptors: () => { readonly open: number; readonly max: number } | null;
}

/**
 * The gauges of every server (operations 3.2). `current` is a function because a member's machine changes with its
 * role.
 */
export function serverGauges(
  current: () => ServerMachine,
  stats: ServerStats,
  sources: GaugeSources,
  handshakes: { readonly outstanding: number },
): Readonly<Record<ServerGaugeName, GaugeSource>> {
  const tree = (): DataTree => current().database.tree;
  return {
    avg_latency: () => stats.latency.mean,
    max_latency: () => stats.latency.max,
    min_latency: () => stats.latency.min,
    packets_received: () => stats.packetsReceived,
    packets_sent: () => stats.packetsSent,
    num_alive_connections: sources.aliveConnections,
    outstanding_requests: () => current().outstandingRequests,
    uptime: sources.uptimeMs,
    // ZooKeeper counts the root twice, as "" and as "/" (client-protocol 4.8).
    znode_count: () => tree().nodeCount + 1,
    watch_count: () => current().watches.watchCount,
    ephemerals_count: () => tree().ephemeralCount,
    approximate_data_size: () => tree().approximateDataBytes,
    global_sessions: () => current().sessions.globalCount,
    local_sessions: () => current().sessions.localCount,
    open_file_descriptor_count: () => sources.fileDescriptors()?.open ?? null,
    max_file_descriptor_count: () => sources.fileDescriptors()?.max ?? null,
    connection_drop_probability: () => current().connectionThrottle.dropProbability,
    last_client_response_size: () => stats.lastResponseBytes,
    max_client_response_size: () => stats.maxResponseBytes,
    min_client_response_size: () => stats.minResponseBytes,
    outstanding_tls_handshake: () => handshakes.outstanding,
    auth_failed_count: () => stats.authFailedCount,
    non_mtls_remote_conn_count: () => sources.locality().remote,
    non_mtls_local_conn_count: () => sources.locality().local,
    rule_count: () => current().rules.current.rules.filter(({ znode }) => znode !== undefined).length,
    rule_damaged_count: () => current().rules.current.damaged.length,
    tree_memory_bytes: () => current().memory.read().bytes,
    tree_memory_limit_bytes() {
      const { limitBytes } = current().memory.read();
      return Number.isFinite(limitBytes) ? limitBytes : 0;
    },
  };
}
