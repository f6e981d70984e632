import type { LocalAccess } from "../../admin/dashboard-host.ts";
import { NO_ACCESS } from "../../admin/top-traffic.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { Perms } from "../../core/auth/perms.ts";
import { Int64 } from "../../protocol/int64.ts";
import { trafficView } from "../observability/traffic/traffic-view.ts";
import type { AdminContext } from "./admin-context.ts";
import { hasPermissions } from "./authorize-caller.ts";
import type { RecentChanges } from "./change-feed.ts";
import { endSession } from "./end-session.ts";
import { localSessions } from "./local-sessions.ts";

/** Gives the dashboard the access to the data that its caller would have as a client. */
export function localAccess(context: AdminContext, feed: RecentChanges): LocalAccess {
  const { config, machine, view } = context;
  const { idsOf, ...sessions } = localSessions(context);
  // Any password satisfies the default ACL of `/`, so `world:anyone` counts only for a browser on this machine.
  const isAdministrator = (ids: readonly AuthId[] | undefined, isLocal: boolean): boolean =>
    ids !== undefined &&
    hasPermissions(ids, Perms.ALL, "/", machine(), (entry) => isLocal || entry.id.scheme !== "world");
  return {
    ...sessions,
    isReadOnly: config.admin.dashboardMode === "readOnly",
    allowedHosts: config.admin.dashboardHosts,
    clientPort() {
      const isSecure = context.clientPort() === null;
      const port = context.clientPort() ?? context.securePort();
      const endpoint = context.endpoints().find((each) => each.isSecure === isSecure);
      if (port === null || endpoint === undefined) return undefined;
      const host = endpoint.host.split(",")[0]!;
      return isAnyAddress(host) ? { port, isSecure } : { host, port, isSecure };
    },
    changes(session, after, withValues) {
      const ids = idsOf(session);
      return ids && feed.read(ids, after, withValues, Int64.fromHex(session));
    },
    trafficView(session) {
      const ids = idsOf(session);
      return ids === undefined || !view.isServing()
        ? NO_ACCESS
        : trafficView(machine, ids, isAdministrator(ids, false));
    },
    async transferLeadership(caller, session, successor, isLocal) {
      const ids = idsOf(session);
      const result = isAdministrator(ids, isLocal) ? await view.transferLeadership(successor) : undefined;
      const isSuccess = result !== undefined && result.outcome !== "rejected" && result.outcome !== "failed";
      view.auditAs("transferLeadership", caller, ids ?? [], isSuccess);
      return result;
    },
    async endSession(caller, session, target, isLocal) {
      const ids = idsOf(session);
      const id = Int64.fromHex(target);
      const isAllowed = isAdministrator(ids, isLocal);
      const outcome = isAllowed ? await endSession(context, id, caller) : "denied";
      view.auditAs("endSession", caller, ids ?? [], outcome === "ended", String(id));
      return outcome;
    },
  };
}
