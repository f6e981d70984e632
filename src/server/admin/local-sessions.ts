import type { Duplex } from "node:stream";
import type { HttpCaller } from "../../admin/dashboard-host.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { LocalConnections } from "../../transport/local-connections.ts";
import type { AdminFoundation } from "./admin-foundation.ts";

/** Client connections inside the process for the callers of the AdminServer, if `refusal` has nothing against them. */
export function localSessions(
  { config, ports, parts, isRunning }: AdminFoundation,
  refusal: (caller: HttpCaller) => string | undefined,
) {
  const { requiredSchemes } = config.auth;
  const connections = new LocalConnections({
    perAddressMax: config.clients.cnxnsPerAddressMax,
    totalMax: config.clients.cnxnsMax,
    frameBytesMax: config.requests.juteMaxBufferBytes,
    nextConnectionId: () => parts.gateway.nextConnectionId(),
    handler: parts.gateway,
    words: parts.words,
    timer: ports.timer,
    log: ports.log,
  });
  return {
    // The client accepts no lower limit than 1024 bytes.
    requestBytesMax: Math.max(1024, config.requests.juteMaxBufferBytes),
    refusal,
    connect(caller: HttpCaller): Duplex {
      const reason = isRunning() ? refusal(caller) : "The server is stopping";
      if (reason !== undefined) throw new Error(reason);
      return connections.open(caller.address, caller.port, caller.encryption);
    },
    /** Undefined if the session is not connected here, or has not authenticated as the server requires. */
    idsOf(session: string): readonly AuthId[] | undefined {
      const connection = [...connections.ids]
        .map((id) => parts.machine().connections.get(id))
        .find((each) => each?.phase === "open" && String(each.sessionId) === session);
      if (connection === undefined || !isRunning()) return undefined;
      if (requiredSchemes.length > 0 && !connection.hasIdOfScheme(requiredSchemes)) return undefined;
      return connection.ids;
    },
  };
}
