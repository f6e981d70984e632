import type { LocalAccess } from "../../admin/dashboard-host.ts";
import type { AdminContext } from "./admin-context.ts";
import type { RecentChanges } from "./change-feed.ts";
import { localSessions } from "./local-sessions.ts";

/** Gives the dashboard the access to the data that its caller would have as a client. */
export function localAccess(context: AdminContext, feed: RecentChanges): LocalAccess {
  const { config } = context;
  const { idsOf, ...sessions } = localSessions(context);
  return {
    ...sessions,
    isReadOnly: config.admin.dashboardMode === "readOnly",
    allowedHosts: config.admin.dashboardHosts,
    changes(session, after) {
      const ids = idsOf(session);
      return ids && feed.read(ids, after);
    },
  };
}
