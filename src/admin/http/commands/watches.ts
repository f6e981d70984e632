import { listingCallerOf } from "../../caller-credentials.ts";
import { getCommand, respond } from "../command.ts";
import { JsonList, JsonMap } from "../json.ts";
import { countingHidden, decimalIds, pathsBySession } from "./sessions.ts";

export const watches = getCommand(["wchc"], async ({ view, viewer }) => {
  const caller = listingCallerOf(await viewer());
  return countingHidden((onHidden) => ({
    session_id_to_watched_paths: pathsBySession(view.watchesBySession(caller, onHidden)),
  }));
});

export const watchesByPath = getCommand(["wchp"], async ({ view, viewer }) => {
  const caller = listingCallerOf(await viewer());
  const entries = function* () {
    for (const { path, sessionIds } of view.watchesByPath(caller)) {
      yield [path, new JsonList(decimalIds(sessionIds))] as const;
    }
  };
  return respond({ path_to_session_ids: new JsonMap(entries()) });
});

export const watchSummary = getCommand(["wchs"], async ({ view, viewer, parameters }) => {
  // Servers that do not know the parameter send the totals, whereas `watches_by_path` would send every watch.
  const path = parameters.get("path");
  if (path !== undefined && view.watchersOf !== undefined) {
    const caller = listingCallerOf(await viewer());
    return countingHidden((onHidden) => {
      const watchers = [...view.watchersOf!(path, caller, onHidden)];
      const entries = watchers.map(([id, scopes]) => [String(id.toBigInt()), new JsonList(scopes)] as const);
      return { watchers: new JsonMap(entries) };
    });
  }
  const summary = view.watchSummary();
  return respond({
    num_connections: summary.connectionCount,
    num_paths: summary.pathCount,
    num_total_watches: summary.watchCount,
  });
});
