import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import type { ClientEndpoint, PortRules } from "../../core/access/port-policy.ts";

/** What a server with this configuration and these open client ports requires of a connection. */
export function portRules({ admin, tls }: Config, endpoints: readonly ClientEndpoint[]): PortRules {
  return {
    endpoints,
    needsCertificate: tls.client.clientAuth === "need",
    admitsAllCallers: admin.admitsAllCallers,
    isAnyAddress,
  };
}
