import { LOAD_SAMPLE_INTERVAL_MS } from "../../insights.ts";
import { type AdminCommand, type CommandRequest, diagnosticCommand, respond } from "../command.ts";
import type { JsonFields } from "../json.ts";

/** These commands also work without a quorum, because that is when operators need them most. */
function insight(
  read: (request: CommandRequest, after: number) => JsonFields | Promise<JsonFields>,
): AdminCommand {
  return diagnosticCommand([], async (request) => {
    const after = request.parameters.get("after") ?? "0";
    if (/^\d+$/.test(after)) return respond(await read(request, Number(after)));
    return respond({ error: `The parameter after must be a whole number of 0 or more, not "${after}"` }, 400);
  });
}

/** The events with an id above `after`, the space on the disks, what runs out or expires, the loaded CAs, and the time. */
export const timeline = insight(async ({ insights, view }, after) => ({
  disks: await insights.disks(),
  problems: insights.problems(),
  trust: insights.trust?.() ?? {},
  time: view.now().wallMs,
  events: insights.timeline().filter(({ id }) => id > after),
}));

/** The samples with a time above `after`. */
export const loadSamples = insight(({ insights }, after) => ({
  interval_ms: LOAD_SAMPLE_INTERVAL_MS,
  samples: insights.loadSamples().filter(({ time }) => time > after),
}));

/** Every option with its value, its source and its default. */
export const settings = insight(({ insights }) => ({
  settings: insights.settings(),
  notices: insights.notices(),
}));

/** The servers of the ensemble and their AdminServers. */
export const members = insight(({ insights, view }) => ({
  members: insights.members(),
  membership: view.quorum()?.membership ?? [],
}));
