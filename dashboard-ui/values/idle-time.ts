import type { ConnectionSummary } from "../../src/monitor/types.ts";
import { duration } from "./format.ts";

/** The time since a connection's last request, marked if it is only a lower bound. */
export function idleTime(connection: ConnectionSummary | null): string {
  return `${connection?.isIdleBound ? "≥ " : ""}${duration(connection?.idleMs)}`;
}
