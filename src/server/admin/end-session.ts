import type { EndSessionOutcome } from "../../admin/dashboard-host.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { AdminContext } from "./admin-context.ts";

const POLL_MS = 20;
const TIMEOUT_MS = 10_000;

/** Ends a session, and waits until this server has applied that. */
export async function endSession(
  { gateway, machine, ports, isRunning }: AdminContext,
  id: SessionId,
): Promise<EndSessionOutcome> {
  const exists = (): boolean => machine().sessions.get(id) !== undefined;
  if (!exists()) return "unknown";
  const deadlineMs = ports.clock.now().elapsedMs + TIMEOUT_MS;
  gateway.endSession(id);
  while (exists() || machine().database.sessions.has(id.key)) {
    if (!isRunning() || ports.clock.now().elapsedMs >= deadlineMs) return "unconfirmed";
    await new Promise<void>((resolve) => ports.timer.after(POLL_MS, resolve));
  }
  return "ended";
}
