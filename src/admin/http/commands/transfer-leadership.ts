import type { TransferResult } from "../../../core/zab/transfer/transfer-result.ts";
import { ADMINISTRATOR, type AdminCommand, respond } from "../command.ts";

const STATUS: Readonly<Record<TransferResult["outcome"], number>> = {
  handedOver: 200,
  elected: 200,
  unchanged: 200,
  rejected: 409,
  failed: 503,
};

const USAGE = 'The body must be empty, or name the successor like {"server_id": 2}';

/** Moves the leadership to another server, and responds when that one serves. Any member takes the request. */
export const transferLeadership: AdminCommand = {
  aliases: [],
  method: "POST",
  needsServer: true,
  requires: ADMINISTRATOR,
  auditedAs: "transferLeadership",
  async run({ view, body, parameters }) {
    const successor = successorIn(body);
    // An id in the query would otherwise be ignored, and any follower would take over.
    if (successor === null || parameters.size > 0) return respond({ error: USAGE }, 400);
    const { outcome, leader = null, message } = await view.transferLeadership(successor);
    const status = STATUS[outcome];
    return respond({ outcome, leader_id: leader, message, error: status === 200 ? null : message }, status);
  },
};

/** Returns undefined if the body names no successor, and null if it is invalid. */
function successorIn(body: string): number | undefined | null {
  try {
    const request: unknown = JSON.parse(body.trim() || "{}");
    if (typeof request !== "object" || request === null || Array.isArray(request)) return null;
    const { server_id: id, ...others } = request as { server_id?: unknown };
    if (Object.keys(others).length > 0) return null;
    return id === undefined || (Number.isSafeInteger(id) && (id as number) >= 0)
      ? (id as number | undefined)
      : null;
  } catch {
    return null;
  }
}
