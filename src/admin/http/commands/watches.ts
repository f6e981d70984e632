import { credentialsOfViewer } from "../../caller-credentials.ts";
import { getCommand, respond } from "../command.ts";
import { JsonList, JsonMap } from "../json.ts";
import { decimalIds, pathsBySession } from "./sessions.ts";

export const watches = getCommand(["wchc"], async ({ view, viewer }) => {
  const caller = credentialsOfViewer(await viewer());
  return respond({ session_id_to_watched_paths: pathsBySession(view.watchesBySession(caller)) });
});

export const watchesByPath = getCommand(["wchp"], async ({ view, viewer }) => {
  const caller = credentialsOfViewer(await viewer());
  const entries = function* () {
    for (const { path, sessionIds } of view.watchesByPath(caller)) {
      yield [path, new JsonList(decimalIds(sessionIds))] as const;
    }
  };
  return respond({ path_to_session_ids: new JsonMap(entries()) });
});

export const watchSummary = getCommand(["wchs"], ({ view }) => {
  const summary = view.watchSummary();
  return respond({
    num_connections: summary.connectionCount,
    num_paths: summary.pathCount,
    num_total_watches: summary.watchCount,
  });
});
