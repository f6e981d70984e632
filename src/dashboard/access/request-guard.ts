import type { IncomingMessage } from "node:http";
import { hostname } from "node:os";
import { Rejection } from "../failure.ts";
import { TOKEN_HEADER } from "../shared/api.ts";
import type { Site } from "../site.ts";

/** Sent with every answer. Trusted Types make the browser refuse to turn any string into HTML or script. */
export const SECURITY_HEADERS = {
  "content-security-policy": [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join("; "),
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cache-control": "no-store",
} as const;

const IP_ADDRESS = /^(\d+\.\d+\.\d+\.\d+|\[[0-9a-f:.]+\])$/;
const LOOPBACK = /^(localhost|(::ffff:)?127\.\d+\.\d+\.\d+|::1|\[::1\])$/;
const PROXY_HEADERS = ["forwarded", "x-forwarded-for", "x-real-ip", "via"];

/**
 * Refuses calls that a page of another site makes through an operator's browser. Such a page cannot add our header,
 * because we answer no CORS preflight. It could point its own host name at our address (DNS rebinding), so the name
 * must be one of ours. With HTTPS the browser has already checked the name against our certificate.
 */
export async function guardCall(request: IncomingMessage, site: Site): Promise<void> {
  const from = request.headers["sec-fetch-site"] ?? "same-origin";
  if (request.headers[TOKEN_HEADER] === undefined || from !== "same-origin")
    throw new Rejection("FOREIGN", "Only the dashboard's own pages may make this call.", 403);
  if (hasKnownHost(request, []) || hasKnownHost(request, await site.allowedHosts())) return;
  const name = hostNameOf(request);
  const remedy = site.isEmbedded
    ? "add the name to admin.dashboardHosts"
    : "allow the name with --allow-host";
  throw new Rejection(
    "HOST",
    `The dashboard does not know the host name "${name}". Open it by IP address, or ${remedy}.`,
    403,
  );
}

/** Whether the request names this server in a way that another site cannot have arranged by DNS rebinding. */
export function hasKnownHost(request: IncomingMessage, allowedHosts: readonly string[]): boolean {
  const name = hostNameOf(request);
  if ("encrypted" in request.socket || name === "localhost" || IP_ADDRESS.test(name)) return true;
  return [hostname(), ...allowedHosts].some((known) => known.toLowerCase() === name);
}

/** Whether the browser runs on this machine or comes through a tunnel, with no sign of a proxy. */
export function isLocal(request: IncomingMessage): boolean {
  return (
    LOOPBACK.test(request.socket.remoteAddress ?? "") &&
    LOOPBACK.test(hostNameOf(request)) &&
    PROXY_HEADERS.every((name) => request.headers[name] === undefined)
  );
}

function hostNameOf(request: IncomingMessage): string {
  return (request.headers.host ?? "").toLowerCase().replace(/\.?(:\d+)?$/, "");
}
