import { isLoopback } from "../../src/base/hosts.ts";
import type { MemberStatus } from "../../src/monitor/types.ts";

/**
 * The link to another member's dashboard, unless it is wrong for this browser. Members know only each other's own
 * addresses. Behind a reverse proxy, such a link could leave HTTPS, or lead to the visitor's own machine.
 */
export function dashboardLinkOf(
  { dashboardUrl }: Pick<MemberStatus, "dashboardUrl">,
  page: Pick<URL, "protocol" | "hostname">,
): string | undefined {
  if (dashboardUrl === undefined) return undefined;
  const link = new URL(dashboardUrl);
  const isLocal = ({ hostname }: typeof page): boolean => isLoopback(hostname.replace(/^\[|\]$/g, ""));
  const leavesHttps = page.protocol === "https:" && link.protocol !== "https:";
  return leavesHttps || (isLocal(link) && !isLocal(page)) ? undefined : dashboardUrl;
}
