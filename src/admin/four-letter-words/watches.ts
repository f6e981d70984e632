import type { AdminView, ListingCaller } from "../admin-view.ts";
import type { WordResponse } from "./word.ts";

/** `wchs`: the counts. */
export function wchs(view: AdminView): WordResponse {
  const summary = view.watchSummary();
  return [
    `${summary.connectionCount} connections watching ${summary.pathCount} paths\n`,
    `Total watches:${summary.watchCount}\n`,
  ];
}

/** `wchc`: the watched paths of every session, then an empty line. */
export function* wchc(view: AdminView, _: Uint8Array, caller: ListingCaller): WordResponse {
  for (const { sessionId, paths } of view.watchesBySession(caller)) {
    yield `${sessionId}\n`;
    for (const path of paths) yield `\t${path}\n`;
  }
  yield "\n";
}

/** `wchp`: the sessions that watch every path, then an empty line. */
export function* wchp(view: AdminView, _: Uint8Array, caller: ListingCaller): WordResponse {
  for (const { path, sessionIds } of view.watchesByPath(caller)) {
    yield `${path}\n`;
    for (const sessionId of sessionIds) yield `\t${sessionId}\n`;
  }
  yield "\n";
}
