import type { LocalAccess } from "../../admin/dashboard-host.ts";
import type { AdminFoundation } from "./admin-foundation.ts";
import type { RecentChanges } from "./change-feed.ts";
import { localSessions } from "./local-sessions.ts";

/** Gives the dashboard the access to the data that its caller would have as a client. */
export function localAccess(foundation: AdminFoundation, feed: RecentChanges): LocalAccess {
  const { config } = foundation;
  const { idsOf, ...sessions } = localSessions(foundation);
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
