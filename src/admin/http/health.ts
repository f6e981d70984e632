import type { AdminView } from "../admin-view.ts";
import { safetyFields, safetyText } from "../safety-report.ts";
import type { JsonFields } from "./json.ts";

type HealthCheck = (view: AdminView) => { readonly status: number; readonly body: JsonFields };

/** The health checks by path. */
export const HEALTH_CHECKS: Readonly<Record<string, HealthCheck>> = {
  // A server without a quorum is alive, because restarting it would not help.
  "/health/live": () => ({ status: 200, body: { live: true } }),
  "/health/ready": (view) => {
    const safety = view.quorum()?.safety;
    const reason = safety === undefined ? whyNotReady(view) : safetyText(safety);
    if (reason === undefined) return { status: 200, body: { ready: true, state: view.serverState() } };
    return { status: 503, body: { ready: false, reason, ...Object.fromEntries(safetyFields(safety)) } };
  },
};

function whyNotReady(view: AdminView): string | undefined {
  if (view.isServing()) {
    if (view.quorum()?.isJoining) return "The server has not finished joining, or was removed";
    return view.serverState() === "read-only" ? "The server has no quorum and serves reads only" : undefined;
  }
  const phase = view.quorum()?.zabState;
  if (phase === "election") return "The server has no quorum and is looking for a leader";
  if (phase === "discovery" || phase === "synchronization")
    return "The server is synchronising with the others";
  return "The server is stopping, or restoring a snapshot";
}
