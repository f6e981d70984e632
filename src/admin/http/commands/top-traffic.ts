import { TOP_ENTRIES_DEFAULT, TOP_ENTRIES_MAX } from "../../top-traffic.ts";
import { diagnosticCommand, respond } from "../command.ts";

/** The clients, sessions and paths that caused the most load in the last minute, which may have cost the quorum. */
export const topTraffic = diagnosticCommand(["top"], async ({ insights, parameters, viewer }) => {
  const text = parameters.get("limit") ?? String(TOP_ENTRIES_DEFAULT);
  const limit = /^\d+$/.test(text) ? Number(text) : 0;
  if (limit >= 1 && limit <= TOP_ENTRIES_MAX) return respond(insights.topTraffic(limit, await viewer()));
  return respond({ error: `The parameter limit must be from 1 to ${TOP_ENTRIES_MAX}, not "${text}"` }, 400);
});
