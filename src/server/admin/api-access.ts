import type { ApiAccess } from "../../admin/api-host.ts";
import { UNLIMITED_MEMORY } from "../../base/working-memory.ts";
import { ReadPolicy } from "../../core/access/read-policy.ts";
import { isSessionPassword } from "../../core/session/session-password.ts";
import { FeedEndedError } from "../../protocol/feed.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { AdminContext } from "./admin-context.ts";
import { localSessions } from "./local-sessions.ts";

/** Gives the HTTP API the access to the data that its caller would have as a client. */
export function apiAccess(context: AdminContext, memberHosts: () => readonly string[]): ApiAccess {
  const { config, machine, hub, isRunning } = context;
  const { httpApiMode, httpApiOrigins, dashboardMode, dashboardHosts } = config.admin;
  const { idsOf, ...sessions } = localSessions(context);
  return {
    ...sessions,
    // Somebody who has restricted the dashboard does not expect an upgrade to open the same port again.
    mode: httpApiMode === "auto" && dashboardMode !== "on" ? dashboardMode : httpApiMode,
    allowedOrigins: httpApiOrigins,
    requiresSasl: config.auth.requiredSchemes.includes("sasl"),
    memory: context.ports.workingMemory ?? UNLIMITED_MEMORY,
    allowedHosts: () => [...dashboardHosts, ...memberHosts()],
    isServing: () => isRunning() && machine().role !== "read-only",
    afterElection: async () => await context.hold?.passed(),
    isAdministrator: (session) => new ReadPolicy(machine, idsOf(session) ?? []).isAdministrator,
    sessionState(id, password) {
      const { sessions, database } = machine();
      const session = sessions.get(id) ?? database.sessions.get(id.key);
      if (session === undefined || !isSessionPassword(id, password)) return undefined;
      return { timeoutMs: session.timeoutMs, ephemerals: database.tree.ephemeralsOf(id) };
    },
    follow(session, scope, start) {
      const ids = idsOf(session);
      if (ids === undefined)
        throw new FeedEndedError("UNAVAILABLE", "The caller's session was interrupted. Try again.");
      return hub.open({ scope, start, ids: () => ids, session: Int64.fromHex(session) });
    },
  };
}
