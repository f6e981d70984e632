import { hostname } from "node:os";
import type { DashboardHost } from "../admin/dashboard-host.ts";
import type { DashboardPlugin } from "../admin/dashboard-plugin.ts";
import { isLocalBrowser } from "../admin/http/request-origin.ts";
import type { MemberLocation } from "../admin/insights.ts";
import { shared } from "../base/pacing.ts";
import { formatAddress } from "../client/index.ts";
import { localClient } from "../client/local-client.ts";
import { MONITOR_LIMITS } from "../monitor/limits.ts";
import { type Member, NoEndpointError } from "../monitor/member.ts";
import { sendFourLetterWord } from "../transport/dialling/four-letter-client.ts";
import { commandFlagsOf } from "./command-flags.ts";
import { CallRejectedError } from "./failure.ts";
import { dashboard } from "./plugin.ts";
import type { DashboardSite } from "./site.ts";

/** The dashboard at `/` of a server's AdminServer. */
export const dashboardPlugin: DashboardPlugin = (app, { host }) => dashboard(app, { site: siteOf(host) });

function siteOf(host: DashboardHost): DashboardSite {
  const locations = shared(
    1000,
    async (): Promise<MemberLocation[]> => JSON.parse(await host.command("members")).members,
  );
  return {
    isEmbedded: true,
    isReadOnly: host.isReadOnly,
    log: host.log,
    async members() {
      const members = (await locations()).map((location) => memberAt(host, location));
      return members.length > 0 ? members : [standalone(host)];
    },
    allowedHosts: async () => [...host.allowedHosts, ...(await locations()).map((location) => location.host)],
    callerOf(request) {
      const caller = host.callerOf(request);
      const hasCertificate = caller.encryption?.certificate !== undefined;
      const isLocal = host.trustsLocalCallers && isLocalBrowser(request);
      return {
        address: caller.address,
        key: JSON.stringify([
          caller.address,
          caller.encryption !== undefined,
          caller.encryption?.certificate,
        ]),
        hasCertificate,
        isLocal,
        needsLogin: !(hasCertificate || isLocal || host.admitsAnonymousReads),
        rejection: host.rejection(caller),
        transferLeadership: (client, successor) =>
          host.transferLeadership(caller, String(client.session?.id), successor, isLocal),
        endSession: (client, target) => host.endSession(caller, String(client.session?.id), target, isLocal),
        connect: (options) =>
          localClient(() => host.connect(caller), { ...options, requestBytesMax: host.requestBytesMax }),
      };
    },
    trafficView: (client) => host.trafficView(String(client.session?.id)),
    async changes(client, after, withValues) {
      const page = host.changes(String(client.session?.id), after, withValues);
      if (page === undefined)
        throw new CallRejectedError(
          "AUTHFAILED",
          "The server shows changes only to a connected, authenticated session. Sign in.",
        );
      return page;
    },
  };
}

function standalone(host: DashboardHost): Member {
  return {
    name: "This server",
    address: hostname(),
    serverId: undefined,
    commandFlags: ownFlags(host, hostname()),
    command: (command) => host.command(command),
    word: () => Promise.reject(new Error("its admin commands failed")),
  };
}

function memberAt(host: DashboardHost, location: MemberLocation): Member {
  const { server_id: serverId, client_port: port } = location;
  return {
    name: `Server ${serverId}`,
    address: port === null ? location.host : formatAddress({ host: location.host, port }),
    serverId,
    isPeer: true,
    dashboardUrl:
      location.is_self || location.admin_url === null ? undefined : new URL("/", location.admin_url).href,
    commandFlags: location.is_self ? ownFlags(host, location.host) : undefined,
    command: (command) => host.command(command, location.is_self ? undefined : serverId),
    async word(word) {
      if (port === null)
        throw location.admin_url === null
          ? new NoEndpointError("its AdminServer is not known; set admin.memberUrls")
          : new Error("its AdminServer does not respond");
      return sendFourLetterWord(location.host, port, word, MONITOR_LIMITS.memberTimeoutMs);
    },
  };
}

/** @param name of this machine, for a client port that listens on all of its addresses */
function ownFlags(host: DashboardHost, name: string): string | undefined {
  const open = host.clientPort();
  return open && commandFlagsOf(formatAddress({ host: open.host ?? name, port: open.port }), open.isSecure);
}
