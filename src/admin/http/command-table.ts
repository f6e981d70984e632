import type { AdminCommand } from "./command.ts";
import { backup, restore, snapshot } from "./commands/backup.ts";
import { clientLimits, setClientLimits } from "./commands/client-limits.ts";
import { connectionStatReset, connections } from "./commands/connections.ts";
import { loadSamples, members, settings, timeline } from "./commands/insights.ts";
import { authors, confirmCall, ruleReports } from "./commands/member-commands.ts";
import { monitor } from "./commands/monitor.ts";
import { leader, observerConnectionStatReset, observers, votingView, zabstate } from "./commands/quorum.ts";
import {
  configuration,
  dirs,
  environment,
  hash,
  initialConfiguration,
  isReadOnly,
  lastSnapshot,
  ruok,
  systemProperties,
} from "./commands/server.ts";
import { dump, endSession } from "./commands/sessions.ts";
import { shedConnections } from "./commands/shed-connections.ts";
import { serverStats, statReset, stats } from "./commands/statistics.ts";
import { topTraffic } from "./commands/top-traffic.ts";
import { getTraceMask, setTraceMask } from "./commands/trace-mask.ts";
import { transferLeadership } from "./commands/transfer-leadership.ts";
import { watches, watchesByPath, watchSummary } from "./commands/watches.ts";

/**
 * All admin commands by primary name, in the order of the index page. The doc comment of each row is its description in
 * docs/reference/admin-commands.md.
 */
export const ADMIN_COMMANDS: Readonly<Record<string, AdminCommand>> = {
  /** Only for other members: the users and addresses of sessions, for their history queries. */
  authors,
  /** The data that [`menagerie backup`](../guides/backup.md) stores. */
  backup,
  /** The current [client limits](../guides/overload.md#limit-a-client). */
  client_limits: clientLimits,
  /** Ports, directories, tick time and limits. */
  configuration,
  /** Only for other members: confirms that a call came from this server. */
  confirm_call: confirmCall,
  /** Resets the statistics of every connection. */
  connection_stat_reset: connectionStatReset,
  /** All connections, with those of the TLS port in a separate list. */
  connections,
  /** The sizes of the data and log directories. */
  dirs,
  /** Session IDs by expiry time (monotonic ms), and ephemeral paths by session. */
  dump,
  /** Ends the session that the parameter `session` names in hexadecimal, as `menagerie sessions end` does. */
  end_session: endSession,
  /** The environment. */
  environment,
  /** The trace mask. */
  get_trace_mask: getTraceMask,
  /** Digests of the tree. */
  hash,
  // This is no alias, because its reply has its own name.
  /** The former name of `load_samples`. */
  history: loadSamples,
  /** A standalone server's configuration file without its secrets, otherwise null. */
  initial_configuration: initialConfiguration,
  /** Whether the server is in read-only mode. */
  is_read_only: isReadOnly,
  /** The zxid (hex) and time (seconds since 1970) of the newest snapshot. */
  last_snapshot: lastSnapshot,
  /** The current leader, or an error on a standalone server. */
  leader,
  /**
   * A [sample of the load](#recent-events-and-load) for every 5 s of the last hour. With `after=TIME` (ms since 1970),
   * only newer samples.
   */
  load_samples: loadSamples,
  /** All servers with their AdminServer URLs, which `admin.memberUrls` can override. */
  members,
  /**
   * All [metrics](metrics.md). Unlike in Apache, it works while the server is not serving. `server_state` is then
   * `leaderelection`, `leading`, `following` or `observing`.
   */
  monitor,
  /** Resets the statistics of the observers' connections. */
  observer_connection_stat_reset: observerConnectionStatReset,
  /** The observers that are in sync. */
  observers,
  /**
   * [Replaces all data](../guides/backup.md#use-apaches-snapshot-and-restore-commands) with the snapshot in the request
   * body, and ends its sessions unless `keep_sessions=true`. Rejects the snapshot
   * [of another ensemble](backups.md#backups-of-another-ensemble) unless `allow_unrelated=true`.
   */
  restore,
  /** Only for other members: what the [rules](../guides/rules.md) have matched on this server. */
  rule_reports: ruleReports,
  /** A response whose `error` is null. */
  ruok,
  /** Version, packets, latencies, sizes, zxid, mode and znode count. */
  server_stats: serverStats,
  /** [Replaces the client limits](../guides/overload.md#change-the-limits-without-a-restart) until the next restart. */
  set_client_limits: setClientLimits,
  /** Sets the trace mask to the decimal parameter `traceMask`. */
  set_trace_mask: setTraceMask,
  /** The value, source and default of every option, without secrets. */
  settings,
  /** Closes about `percentage` (0 to 100, in the JSON body) of the connections. */
  shed_connections: shedConnections,
  /** Writes a snapshot, and returns it unless `streaming=false`. */
  snapshot,
  /** Resets latencies, packet counts, counters and summaries. */
  stat_reset: statReset,
  /** The result of `server_stats`, and a summary of the connections. */
  stats,
  /** The system properties, without passwords or digests. */
  system_properties: systemProperties,
  /**
   * Free disk space, resource warnings, checksums of the loaded CAs and revocations, the time, and the last 100 [events](#recent-events-and-load) of each kind since startup. With `after=ID`,
   * only newer events.
   */
  timeline,
  /**
   * The [busiest clients, sessions and paths](../guides/overload.md#find-the-source-of-the-load) of the last
   * `window_ms` milliseconds, with the top `limit` (1 to 50) entries by each measure, and the failed and limited
   * requests. Names depend on the caller's permissions.
   */
  top_traffic: topTraffic,
  /**
   * [Transfers leadership](../guides/maintenance.md#transfer-leadership), optionally to the `server_id` in the JSON
   * body.
   */
  transfer_leadership: transferLeadership,
  /** The voting members. */
  voting_view: votingView,
  /** The number of watching connections, watched paths and watches. With `path`, the sessions that watch that znode. */
  watch_summary: watchSummary,
  /** The paths that each session watches. */
  watches,
  /** The sessions that watch each path. */
  watches_by_path: watchesByPath,
  /** The server's phase in the Zab protocol. */
  zabstate,
};

/** Primary names and aliases to primary names. */
export const COMMAND_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries(ADMIN_COMMANDS).flatMap(([name, { aliases }]) =>
    [name, ...aliases].map((alias) => [alias, name]),
  ),
);
