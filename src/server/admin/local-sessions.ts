import type { Duplex } from "node:stream";
import type { HttpCaller } from "../../admin/dashboard-host.ts";
import { hasRequiredLogin, whyNotAdmitted } from "../../core/access/port-policy.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { LocalConnections } from "../../transport/client-port/local-connections.ts";
import { gatewayOptionsOf } from "../clients/client-port.ts";
import type { AdminContext } from "./admin-context.ts";
import { portRules } from "./port-rules.ts";

/** Client connections inside the process for those callers of the AdminServer that a client port would admit. */
export function localSessions(context: AdminContext) {
  const { config, machine, endpoints, isRunning } = context;
  const { admitsAllCallers, httpApiMode, trustsLocalCallers } = config.admin;
  const rejection = (caller: HttpCaller) => whyNotAdmitted(caller, portRules(config, endpoints()));
  const connections = new LocalConnections(gatewayOptionsOf(context));
  return {
    // The client accepts no lower limit than 1024 bytes.
    requestBytesMax: Math.max(1024, config.requests.juteMaxBufferBytes),
    trustsLocalCallers,
    admitsAnonymousReads: httpApiMode === "on" || httpApiMode === "readOnly" || admitsAllCallers,
    rejection,
    connect(caller: HttpCaller): Duplex {
      const reason = isRunning() ? rejection(caller) : "The server is stopping";
      if (reason !== undefined) throw new Error(reason);
      return connections.open(caller.address, caller.port, caller.encryption);
    },
    /** Undefined if the session is not connected here, or has not authenticated as the server requires. */
    idsOf(session: string): readonly AuthId[] | undefined {
      const connection = [...connections.ids]
        .map((id) => machine().connections.get(id))
        .find((each) => each?.phase === "open" && String(each.sessionId) === session);
      if (connection === undefined || !isRunning()) return undefined;
      return hasRequiredLogin(config.auth.requiredSchemes, connection.ids) ? connection.ids : undefined;
    },
  };
}
