import type { EndSessionOutcome, HttpCaller } from "../../admin/dashboard-host.ts";
import { scaleTimeout } from "../../base/scale-timeout.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { sleep } from "../timers.ts";
import type { AdminContext } from "./admin-context.ts";

const POLL_MS = 20;
const TIMEOUT_MS = 10_000;

type Outcome = Exclude<EndSessionOutcome, "denied">;

/** Ends a session for an operator, and waits until this server has applied that. */
export async function endSession(context: AdminContext, id: SessionId, caller: HttpCaller): Promise<Outcome> {
  const outcome = await end(context, id);
  const fields = { session: String(id), ip: caller.address, outcome };
  context.ports.log.info(fields, "an operator requested the end of a session");
  return outcome;
}

async function end(
  { config, gateway, machine, ports, isRunning }: AdminContext,
  id: SessionId,
): Promise<Outcome> {
  const exists = (): boolean => machine().sessions.get(id) !== undefined;
  if (!exists()) return "unknown";
  const deadlineMs = ports.clock.now().elapsedMs + scaleTimeout(TIMEOUT_MS, config.sessions.tickTimeMs);
  gateway.endSession(id);
  while (exists() || machine().database.sessions.has(id.key)) {
    if (!isRunning() || ports.clock.now().elapsedMs >= deadlineMs) return "unconfirmed";
    await sleep(ports.timer, POLL_MS);
  }
  return "ended";
}
