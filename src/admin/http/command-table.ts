import type { AdminCommand } from "./command.ts";
import { backup, restore, snapshot } from "./commands/backup.ts";
import { clientLimits, setClientLimits } from "./commands/client-limits.ts";
import { connectionStatReset, connections } from "./commands/connections.ts";
import { loadSamples, members, settings, timeline } from "./commands/insights.ts";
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
import { dump } from "./commands/sessions.ts";
import { shedConnections } from "./commands/shed-connections.ts";
import { serverStats, statReset, stats } from "./commands/statistics.ts";
import { topTraffic } from "./commands/top-traffic.ts";
import { getTraceMask, setTraceMask } from "./commands/trace-mask.ts";
import { transferLeadership } from "./commands/transfer-leadership.ts";
import { watches, watchesByPath, watchSummary } from "./commands/watches.ts";

/** All admin commands by primary name, in the order of the index page. */
export const ADMIN_COMMANDS: Readonly<Record<string, AdminCommand>> = {
  backup,
  client_limits: clientLimits,
  configuration,
  connection_stat_reset: connectionStatReset,
  connections,
  dirs,
  dump,
  environment,
  get_trace_mask: getTraceMask,
  hash,
  // The older name of load_samples. It is no alias, because its reply must still say `"command": "history"`.
  history: loadSamples,
  initial_configuration: initialConfiguration,
  is_read_only: isReadOnly,
  last_snapshot: lastSnapshot,
  leader,
  load_samples: loadSamples,
  members,
  monitor,
  observer_connection_stat_reset: observerConnectionStatReset,
  observers,
  restore,
  ruok,
  server_stats: serverStats,
  set_client_limits: setClientLimits,
  set_trace_mask: setTraceMask,
  settings,
  shed_connections: shedConnections,
  snapshot,
  stat_reset: statReset,
  stats,
  system_properties: systemProperties,
  timeline,
  top_traffic: topTraffic,
  transfer_leadership: transferLeadership,
  voting_view: votingView,
  watch_summary: watchSummary,
  watches,
  watches_by_path: watchesByPath,
  zabstate,
};

/** Primary names and aliases to primary names. */
export const COMMAND_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries(ADMIN_COMMANDS).flatMap(([name, { aliases }]) =>
    [name, ...aliases].map((alias) => [alias, name]),
  ),
);
