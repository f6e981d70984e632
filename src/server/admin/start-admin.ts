import { type AdminServer, startAdminServer } from "../../admin/http/start-admin-server.ts";
import type { Insights } from "../../admin/insights.ts";
import type { AdminContext } from "./admin-context.ts";
import { openAdminTls } from "./admin-tls.ts";
import { apiAccess } from "./api-access.ts";
import { RecentChanges } from "./change-feed.ts";
import { LoadSamples } from "./load-samples.ts";
import { localAccess } from "./local-access.ts";
import { memberLocations } from "./member-locations.ts";
import { settingsInEffect } from "./settings-in-effect.ts";

/** Starts the AdminServer and everything that only it needs. A server without one never loads this file. */
export async function startAdmin(context: AdminContext): Promise<AdminServer> {
  const { config, ports, view, hub, backups } = context;
  const { address, port, commandUrl, idleTimeoutMs, dashboardMode } = config.admin;
  const tls = await openAdminTls(config, ports);
  const feed = new RecentChanges(hub);
  const insights = startInsights(context, () => server.port);
  const builtIn = async () => (await import("../../dashboard/embedded.ts")).dashboardPlugin;
  const load = dashboardMode === "off" ? undefined : (ports.dashboard ?? builtIn);
  const stop = (): void => {
    tls?.close();
    insights.stop();
  };
  const server: AdminServer = await startAdminServer({
    view,
    insights,
    backups,
    dashboard: load === undefined ? undefined : { load, access: localAccess(context, feed) },
    api: {
      load: async () => (await import("../../http-api/plugin.ts")).apiPlugin,
      access: apiAccess(context, () => insights.members().map(({ host }) => host)),
      readersMax: config.admin.feedReadersMax,
    },
    metricsPage: context.metricsPage,
    tls,
    log: ports.log,
    address,
    port,
    commandUrl,
    idleTimeoutMs,
    trustsForwardedFor: config.auth.trustsForwardedFor,
    nextTurn: () => new Promise((resolve) => ports.timer.soon(resolve)),
  }).catch((error) => {
    stop();
    throw error;
  });
  return {
    ...server,
    close() {
      stop();
      return server.close();
    },
  };
}

function startInsights(
  { config, ports, storage, timeline, machine, gateway, view, traffic, diskWatch }: AdminContext,
  ownPort: () => number,
): Insights & { stop(): void } {
  const { clock, timer } = ports;
  const load = new LoadSamples({
    clock,
    timer,
    timeline,
    syncs: storage.storageFactory.recentSyncs,
    stats: machine().stats,
    resets: () => view.statisticsResets,
    slowSyncMs: config.storage.fsyncWarningThresholdMs,
    gauges: () => ({
      connections: gateway.size,
      outstanding_requests: machine().outstandingRequests,
      znodes: machine().database.tree.nodeCount,
      data_bytes: machine().database.tree.approximateDataBytes,
      watches: machine().watches.watchCount,
    }),
  });
  return {
    timeline: () => timeline.events(),
    disks: async () => diskWatch?.disks() ?? [],
    loadSamples: () => load.samples,
    topTraffic: (limit) => traffic.top(limit),
    settings: () => settingsInEffect(config, view.quorum()?.membership, view.clientLimits()),
    // The list of ignored JVM flags is left out, because the arguments of a Java agent can hold a secret.
    notices: () =>
      config.notices
        .filter(({ level, key }) => level !== "info" || key !== undefined)
        .map(({ level, key = null, message }) => ({ level, key, message })),
    members() {
      const quorum = view.quorum();
      return quorum === null ? [] : memberLocations(config, quorum.membership, ownPort());
    },
    stop: () => load.stop(),
  };
}
