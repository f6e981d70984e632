import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve-client-ports.ts";
import type { ClientEntrance, PortRules } from "../../core/access/admission-policy.ts";

export type { ClientEntrance };

/** What a server with this configuration and these open client ports requires of a connection. */
export function portRules({ admin, tls }: Config, entrances: readonly ClientEntrance[]): PortRules {
  return {
    entrances,
    needsCertificate: tls.client.clientAuth === "need",
    admitsAllCallers: admin.admitsAllCallers,
    isAnyAddress,
  };
}
