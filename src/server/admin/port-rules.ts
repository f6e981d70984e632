import type { HttpCaller } from "../../admin/dashboard-host.ts";
import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import {
  type ClientEndpoint,
  hasRequiredLogin,
  type PortRules,
  whyNotAdmitted,
} from "../../core/access/port-policy.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import type { ServerContext } from "../server-context.ts";

/** What a server with this configuration and these open client ports requires of a connection. */
export function portRules({ admin, tls }: Config, endpoints: readonly ClientEndpoint[]): PortRules {
  return {
    endpoints,
    needsCertificate: tls.client.clientAuth === "need",
    admitsAllCallers: admin.admitsAllCallers,
    isAnyAddress,
  };
}

/** Whether a client port would serve a caller with these identities. `arrival` is undefined if it is on one already. */
export function wouldAdmit(
  { config, endpoints }: Pick<ServerContext, "config" | "endpoints">,
  arrival: HttpCaller | undefined,
  ids: readonly AuthId[],
): boolean {
  const rejection = arrival && whyNotAdmitted(arrival, portRules(config, endpoints()));
  return rejection === undefined && hasRequiredLogin(config.auth.requiredSchemes, ids);
}
