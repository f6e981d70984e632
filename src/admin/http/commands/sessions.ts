import type { SessionId } from "../../../protocol/session-id.ts";
import type { AdminView, ExpiryListing, SessionPaths } from "../../admin-view.ts";
import { listingCallerOf } from "../../caller-credentials.ts";
import { ADMINISTRATOR, type AdminCommand, type CommandResponse, getCommand, respond } from "../command.ts";
import { JsonList, JsonMap, type JsonValue } from "../json.ts";

/** Session ids are decimal here, unlike in the four-letter words. On a follower, the map of expiry times is empty. */
export const dump = getCommand([], async ({ view, viewer }) => {
  const caller = listingCallerOf(await viewer());
  return countingHidden((onHidden) => ({
    expiry_time_to_session_ids: new JsonMap(expiryTimes(view)),
    session_id_to_ephemeral_paths: pathsBySession(view.ephemerals(caller, onHidden).sessions),
  }));
});

/** Ends the session that the parameter `session` names. */
export const endSession: AdminCommand = {
  aliases: [],
  method: "POST",
  needsServer: true,
  requires: ADMINISTRATOR,
  auditedAs: "endSession",
  async run({ insights, parameters, caller }) {
    const id = sessionIn(parameters);
    if (id === undefined)
      return respond({ error: "The parameter session must be 0x and up to 16 hexadecimal digits" }, 400);
    const outcome = await insights.endSession(id, caller);
    if (outcome === "ended") return respond({ outcome, session: id });
    if (outcome === "unknown") {
      const error = `There is no session ${id}. It has ended, or it is local to another server`;
      return respond({ outcome: "nosession", error }, 404);
    }
    const error = "No leader confirmed the request in time. Check whether the session still exists";
    return respond({ outcome, error }, 504);
  },
};

/** The parameter `session`, if it is a valid id. */
export function sessionIn(parameters: ReadonlyMap<string, string>): string | undefined {
  return /^0x[\da-f]{1,16}$/.exec(parameters.get("session")?.toLowerCase() ?? "")?.[0];
}

/** A response with these fields, and with `hidden_paths` if their listing has left out any. */
export function countingHidden(
  fieldsOf: (onHidden: () => void) => Record<string, JsonValue>,
): CommandResponse {
  let hiddenCount = 0;
  // The fields are written one after the other, so the count is complete when its turn comes.
  function* fields(): Iterable<[string, JsonValue]> {
    yield* Object.entries(fieldsOf(() => hiddenCount++));
    if (hiddenCount > 0) yield ["hidden_paths", hiddenCount];
  }
  return { fields: fields() };
}

/** `{ session id: [paths] }`. */
export function pathsBySession(sessions: Iterable<SessionPaths>): JsonMap {
  const entries = function* () {
    for (const { sessionId, paths } of sessions) {
      yield [String(sessionId.toBigInt()), new JsonList(paths)] as const;
    }
  };
  return new JsonMap(entries());
}

export function* decimalIds(sessionIds: Iterable<SessionId>): Iterable<bigint> {
  for (const sessionId of sessionIds) yield sessionId.toBigInt();
}

function* expiryTimes(view: AdminView): Iterable<readonly [string, JsonValue]> {
  const { local, global } = view.sessions();
  if (global.kind === "learner") return;
  if (local === null) yield* bucketEntries(global);
  else yield* mergedEntries(local, global);
}

function* bucketEntries(listing: ExpiryListing<SessionId>): Iterable<readonly [string, JsonValue]> {
  for (const bucket of listing.buckets) {
    yield [String(bucket.expiresAtElapsedMs), new JsonList(decimalIds(bucket.elements))];
  }
}

/** Local and global buckets end at the same times, but a JSON object must name each time once. */
function mergedEntries(...listings: ExpiryListing<SessionId>[]): Iterable<readonly [string, JsonValue]> {
  const idsByTime = new Map<number, bigint[]>();
  for (const bucket of listings.flatMap((listing) => [...listing.buckets])) {
    const ids = idsByTime.getOrInsert(bucket.expiresAtElapsedMs, []);
    ids.push(...decimalIds(bucket.elements));
  }
  return [...idsByTime].sort(([a], [b]) => a - b).map(([time, ids]) => [String(time), ids] as const);
}
