import { ADMINISTRATOR, type AdminCommand, type CommandResponse, respond } from "../command.ts";

/** Closes about a given share of the client connections, so that clients move to other servers. */
export const shedConnections: AdminCommand = {
  aliases: ["shed"],
  method: "POST",
  needsServer: true,
  requires: ADMINISTRATOR,
  run({ view, body }) {
    let request: unknown;
    try {
      request = body === "" ? undefined : JSON.parse(body);
    } catch (error) {
      return rejected(`Invalid JSON or failed to read request body: ${(error as Error).message}`);
    }
    if (typeof request !== "object" || request === null || !("percentage" in request)) {
      return rejected("Missing required field: percentage");
    }
    const percentage = integerOf(request.percentage);
    if (percentage < 0 || percentage > 100) return rejected("Percentage must be between 0 and 100");
    const closed = percentage === 0 ? 0 : view.shedConnections(percentage);
    return respond({ connections_shed: closed, percentage_requested: percentage });
  },
};

/** Converts as Apache does: a fraction is cut off, a string is parsed, and anything that is not a number is 0. */
function integerOf(value: unknown): number {
  if (typeof value === "boolean") return Number(value);
  if (typeof value === "string")
    return /^\s*[+-]?\d+(\.\d*)?\s*$/.test(value) ? Math.trunc(Number(value)) : 0;
  return typeof value === "number" ? Math.trunc(value) : 0;
}

function rejected(error: string): CommandResponse {
  return respond({ error }, 400);
}
