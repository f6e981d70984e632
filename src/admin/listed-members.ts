import type { ServerSpec } from "../core/quorum/membership.ts";
import type { ListedMember } from "../protocol/admin-location.ts";

const WILDCARDS = ["0.0.0.0", "::", "0:0:0:0:0:0:0:0"];

/** Where clients reach the servers of a configuration. It leaves out the ports between servers. */
export function listedMembers(servers: readonly ServerSpec[]): ListedMember[] {
  return servers.map(({ id, addresses, client, secureClient }) => {
    const hosts = [client?.host, secureClient?.host, addresses[0]!.host];
    return {
      id,
      host: hosts.find((host) => host !== undefined && !WILDCARDS.includes(host)) ?? null,
      port: client?.port ?? null,
      securePort: secureClient?.port ?? null,
    };
  });
}
