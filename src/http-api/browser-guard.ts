import type { FastifyReply, FastifyRequest } from "fastify";
import type { ApiHost } from "../admin/api-host.ts";
import { hasKnownHost } from "../admin/http/request-origin.ts";
import { ApiError } from "./api-error.ts";

/**
 * Rejects requests that a page of another site makes through a user's browser (CSRF and DNS rebinding), and adds the
 * CORS headers for the allowed sites. A browser sends `Origin` with every write, and with every read whose response the
 * page could see. Other programs send neither that header nor `Sec-Fetch-Site`.
 */
export function guardAgainstOtherSites(
  { raw, headers }: FastifyRequest,
  reply: FastifyReply,
  host: ApiHost,
): void {
  if (!hasKnownHost(raw, host.allowedHosts())) {
    const message = `The server does not know the host name in "${headers.host}". Use its IP address, or add the name to admin.dashboardHosts.`;
    throw new ApiError(403, "HOST", message);
  }
  const { origin, "sec-fetch-site": site } = headers;
  if (host.allowedOrigins.some((allowed) => allowed.toLowerCase().replace(/\/$/, "") === origin)) {
    reply.headers({
      "access-control-allow-origin": origin,
      "access-control-allow-credentials": "true",
      "access-control-allow-methods": "GET, PUT, POST, DELETE",
      "access-control-allow-headers": "Authorization, Content-Type, Last-Event-ID",
      "access-control-expose-headers": "Znode-Version",
    });
    return;
  }
  const ownOrigin = `${"encrypted" in raw.socket ? "https" : "http"}://${headers.host}`;
  const isOwn =
    site === undefined ? (origin ?? ownOrigin) === ownOrigin : site === "same-origin" || site === "none";
  if (isOwn) return;
  const message = `Pages of ${origin ?? "other sites"} may not use this API. To allow a site, add its origin to admin.httpApiOrigins.`;
  throw new ApiError(403, "FOREIGN", message);
}
