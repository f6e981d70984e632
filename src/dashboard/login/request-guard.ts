import type { IncomingMessage } from "node:http";
import { hasKnownHost, hostNameOf } from "../../admin/http/request-origin.ts";
import { CallRejectedError } from "../failure.ts";
import { TOKEN_HEADER } from "../shared/api.ts";
import type { DashboardSite } from "../site.ts";

/**
 * Rejects calls that a page of another site makes through an operator's browser. Such a page cannot add our header,
 * because we accept no CORS preflight. It could point its own host name at our address (DNS rebinding), so the name
 * must be one of ours. With HTTPS the browser has already checked the name against our certificate.
 */
export async function guardCall(request: IncomingMessage, site: DashboardSite): Promise<void> {
  const from = request.headers["sec-fetch-site"] ?? "same-origin";
  if (request.headers[TOKEN_HEADER] === undefined || from !== "same-origin")
    throw new CallRejectedError("FOREIGN", "Only the dashboard's own pages may make this call.", 403);
  if (hasKnownHost(request, []) || hasKnownHost(request, await site.allowedHosts())) return;
  const name = hostNameOf(request);
  const fix = site.isEmbedded ? "add the name to admin.dashboardHosts" : "allow the name with --allow-host";
  throw new CallRejectedError(
    "HOST",
    `The dashboard does not know the host name "${name}". Open it by IP address, or ${fix}.`,
    403,
  );
}
