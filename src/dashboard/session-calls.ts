import { readRules } from "../actions/rules.ts";
import type { EndSessionOutcome } from "../admin/dashboard-host.ts";
import { NO_ACCESS, TOP_ENTRIES_DEFAULT, type TrafficView } from "../admin/top-traffic.ts";
import type { Client } from "../client/index.ts";
import type { ReadableFilter } from "../monitor/applications/session-names.ts";
import { ignoreFailure } from "../monitor/commands.ts";
import { readTraffic } from "../monitor/read-traffic.ts";
import { pathAndAncestors } from "../protocol/path.ts";
import { CallRejectedError } from "./failure.ts";
import type { PageCall } from "./services.ts";
import type { Responses } from "./shared/api.ts";
import { DASHBOARD_LABEL } from "./shared/traffic-client.ts";
import type { Caller, DashboardSite } from "./site.ts";
import { blocksOf } from "./traffic-blocks.ts";
import { readable } from "./tree/reads.ts";

const NOT_ENDED: Readonly<
  Record<Exclude<EndSessionOutcome, "ended">, readonly [code: string, message: string]>
> = {
  denied: [
    "NOAUTH",
    "Sign in as a user who has all permissions on /. world:anyone counts only with admin.trustLocalCallers, for a local browser.",
  ],
  unknown: [
    "NOSESSION",
    "This server has no such session. It has already ended, or it is local to another server: use that server's dashboard.",
  ],
  unconfirmed: [
    "UNKNOWN",
    "No leader confirmed the request in time. Check whether the session still exists.",
  ],
};

/**
 * Picks the paths that the visitor may read, and whose ancestors it may list. A server's own dashboard gets every path
 * from the members, so it applies the condition of their listings itself.
 */
export function readableBy(client: () => Promise<Client>): ReadableFilter {
  const among = async (paths: readonly string[]): Promise<Set<string>> =>
    paths.length === 0 ? new Set() : readable(await client(), paths);
  return async (paths) => {
    // A watch can name a missing path of any depth, so only those that exist are expanded.
    const found = await among(paths);
    const above = await among([...found].flatMap(pathAndAncestors).filter((path) => !found.has(path)));
    const isReadable = (path: string): boolean => found.has(path) || above.has(path);
    return new Set([...found].filter((path) => pathAndAncestors(path).every(isReadable)));
  };
}

/** What the visitor may see of the top lists, if this dashboard has to decide that. */
export async function viewOf(
  site: DashboardSite,
  client: () => Promise<Client>,
): Promise<TrafficView | undefined> {
  return site.trafficView && client().then(site.trafficView, () => NO_ACCESS);
}

/** The busiest clients, sessions and paths, with the names of those sessions and the rules that block them. */
export async function readNamedTraffic(call: PageCall): Promise<Responses["traffic"]> {
  const { site, ensemble, sessions, visitors, operator, client } = call;
  // Only an administrator may read the rules, and the lists are useful without them.
  const reading = operator === null ? undefined : client().then(readRules).catch(ignoreFailure);
  const view = await viewOf(site, client);
  const traffic = await readTraffic(await ensemble.monitors(), TOP_ENTRIES_DEFAULT, view);
  // Members filter for the credentials of `menagerie dashboard`, and not for its visitor. So a path is only shown to a
  // visitor who may list its parent.
  const parent = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";
  const isReadable = readableBy(client);
  const [rules, names, allowed] = await Promise.all([
    reading,
    sessions.names(
      traffic.sessions.map(({ session }) => session),
      isReadable,
      async () => view,
    ),
    view
      ? undefined
      : isReadable(traffic.paths.map(({ path }) => parent(path))).catch(() => new Set<string>()),
  ]);
  for (const id of visitors.sessionIds()) names.set(id, DASHBOARD_LABEL);
  return {
    ...traffic,
    paths: traffic.paths.filter(({ path }) => allowed?.has(parent(path)) ?? true),
    names: Object.fromEntries(names),
    blocks: rules && blocksOf([...traffic.clients, ...traffic.sessions], rules),
  };
}

/** Ends another client's session. @throws CallRejectedError unless it has ended */
export async function endSession(caller: Caller, client: Client, id: string): Promise<null> {
  if (!/^0x[\da-f]{1,16}$/i.test(id))
    throw new CallRejectedError("BADARGUMENTS", "A session id is 0x and up to 16 hex digits.");
  if (caller.endSession === undefined)
    throw new CallRejectedError(
      "UNAVAILABLE",
      "Use the built-in dashboard of a Menagerie server to end a session.",
    );
  const outcome = await caller.endSession(client, id);
  if (outcome !== "ended") throw new CallRejectedError(...NOT_ENDED[outcome]);
  return null;
}
