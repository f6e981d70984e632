import { hostname } from "node:os";
import { dashboardCommand } from "../../admin/http/dashboard-commands.ts";
import { MemberCalls } from "../../admin/http/member-calls.ts";
import { type AdminServer, startAdminServer } from "../../admin/http/start-admin-server.ts";
import type { Insights } from "../../admin/insights-source.ts";
import { hostAndPort } from "../../base/hosts.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { RunningAdmin } from "../clients/admin-endpoint.ts";
import { loadedTrust } from "../observability/loaded-trust.ts";
import { nextTurn } from "../timers.ts";
import type { AdminContext } from "./admin-context.ts";
import { openAdminTls } from "./admin-tls.ts";
import { apiAccess } from "./api-access.ts";
import { RecentChanges } from "./change-feed.ts";
import { endSession } from "./end-session.ts";
import { LoadSamples } from "./load-samples.ts";
import { localAccess } from "./local-access.ts";
import { memberLocations } from "./member-locations.ts";
import { settingsInEffect } from "./settings-in-effect.ts";
import { topTrafficFor } from "./visible-traffic.ts";

/** Starts the AdminServer and everything that only it needs. A server without one never loads this file. */
export async function startAdmin(context: AdminContext): Promise<AdminServer & RunningAdmin> {
  const { config, ports, view, hub, backups } = context;
  const { address, port, commandUrl, idleTimeoutMs, dashboardMode } = config.admin;
  const tls = await openAdminTls(config, ports);
  const feed = new RecentChanges(hub);
  const insights = startInsights(context, () => server.port);
  const memberCalls = new MemberCalls(insights.members, tls, config.sessions.tickTimeMs);
  const builtIn = async () => (await import("../../dashboard/embedded.ts")).dashboardPlugin;
  const load = dashboardMode === "off" ? undefined : (ports.dashboard ?? builtIn);
  const stop = (): void => {
    tls?.close();
    insights.stop();
  };
  const services = { view, insights, backups, memberCalls, nextTurn: () => nextTurn(ports.timer) };
  const server: AdminServer = await startAdminServer({
    ...services,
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
    isPublishedOnLoopback: config.admin.isPublishedOnLoopback,
    trustsForwardedFor: config.auth.trustsForwardedFor,
  }).catch((error) => {
    stop();
    throw error;
  });
  if (load !== undefined) {
    const origin = hostAndPort(isAnyAddress(address) ? hostname() : address, server.port);
    const url = `${config.admin.forcesHttps ? "https" : "http"}://${origin}/`;
    ports.log.info({ url }, `The dashboard is at ${url}`);
  }
  return {
    ...server,
    memberCalls,
    command: (command) => dashboardCommand(services, command),
    close() {
      stop();
      return server.close();
    },
  };
}

function startInsights(context: AdminContext, ownPort: () => number): Insights & { stop(): void } {
  const { config, ports, storage, timeline, machine, gateway, view, traffic, diskWatch, history } = context;
  const load = new LoadSamples({
    ...ports,
    timeline,
    syncs: storage.storageFactory.recentSyncs,
    stats: machine().stats,
    errors: () => traffic.errorTotals.reduce((sum, [, count]) => sum + count, 0),
    probes: () => traffic.probeCount,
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
    problems: () => context.resources.problems(config.admin.forcesHttps && config.admin.needsClientAuth),
    trust: () => loadedTrust(ports),
    loadSamples: () => load.samples,
    topTraffic: (limit, viewer) => topTrafficFor(context, viewer, limit),
    authors: async (writes) => (await history.load()).authors(writes),
    ruleReports: () => ({ rules: machine().ruleReport("rules"), writers: machine().ruleReport("writers") }),
    endSession: (id, caller) => endSession(context, Int64.fromHex(id), caller),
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
