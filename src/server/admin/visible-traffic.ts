import { credentialsOf } from "../../admin/caller-credentials.ts";
import type { CommandViewer } from "../../admin/insights-source.ts";
import { NO_ACCESS, TOP_ENTRIES_MAX, type TopTraffic, visibleTraffic } from "../../admin/top-traffic.ts";
import { Perms } from "../../core/auth/perms.ts";
import { trafficView } from "../observability/traffic/traffic-view.ts";
import type { AdminContext } from "./admin-context.ts";
import { hasPermissions, identitiesOf } from "./authorize-caller.ts";
import { wouldAdmit } from "./port-rules.ts";

/** The top lists for a caller of the AdminServer, who has the identities that it would have on a client port. */
export function topTrafficFor(
  { config, machine, endpoints, traffic, view }: AdminContext,
  viewer: CommandViewer,
  limit: number,
): TopTraffic {
  if (viewer === "member") return traffic.top(limit);
  const { caller, credential } = viewer;
  const ids = credentialsOf(caller, credential).flatMap((each) => identitiesOf(each, machine()));
  const isAdministrator = hasPermissions(ids, Perms.ALL, "/", machine(), ({ id }) => id.scheme !== "world");
  const isAdmitted = wouldAdmit({ config, endpoints }, caller, ids);
  // An administrator can download all data through this port anyway. Without a quorum there are no ACLs to check.
  const hasAccess = (isAdministrator && !config.auth.skipsAcl) || (isAdmitted && view.isServing());
  const own = hasAccess ? trafficView(machine, ids, isAdministrator) : NO_ACCESS;
  return visibleTraffic(traffic.top(TOP_ENTRIES_MAX), own, limit);
}
