import type { MemberLocation } from "../../admin/insights.ts";
import { hostAndPort } from "../../base/hosts.ts";
import type { Config } from "../../config/config.ts";
import { parseValidatedMembership } from "../../core/quorum/membership-text.ts";

/**
 * Finds the AdminServers of the members. The servers do not exchange these addresses, so we assume that every host is
 * configured like this one. That cannot hold for members that share a host: they need `admin.memberUrls`.
 *
 * @param membership the lines of the committed configuration
 * @param ownPort the bound port of this AdminServer
 */
export function memberLocations(
  { admin, files }: Config,
  membership: readonly string[],
  ownPort: number,
): MemberLocation[] {
  const { servers } = parseValidatedMembership(membership.join("\n"));
  const scheme = admin.forcesHttps ? "https" : "http";
  const commands = admin.commandUrl.replace(/\/$/, "");
  return servers.map(({ id, addresses, client, peerType }) => {
    const { host } = addresses[0]!;
    const isSelf = id === files.serverId;
    const isAlone = servers.every((other) => other.id === id || other.addresses[0]!.host !== host);
    const assumed =
      isSelf || (isAlone && admin.port !== 0) ? `${scheme}://${hostAndPort(host, ownPort)}` : null;
    const url = admin.memberUrls?.[id] ?? assumed;
    const hasPath = url !== null && /\/\/.*\//.test(url);
    return {
      server_id: id,
      is_self: isSelf,
      is_observer: peerType === "observer",
      host,
      client_port: client?.port ?? null,
      admin_url: url === null || hasPath ? url : url + commands,
    };
  });
}
