import { type HistoryLine, type HistoryQuery, PARENT_GONE } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import { lastDeletion, type SendQuery } from "./last-deletion.ts";

/**
 * Sends an undo query. If the subtree of a period has lost its parent, as when the server reaps an emptied container,
 * the plan also restores the missing ancestors, without their other children.
 */
export async function* planWithAncestors(
  sendQuery: SendQuery,
  query: HistoryQuery,
): AsyncIterable<HistoryLine> {
  const { path, zxid, depth = -1 } = query;
  let isOrphaned = false;
  for await (const line of sendQuery(query)) {
    // The line about the root is the first.
    isOrphaned =
      zxid === undefined && line.type === "conflict" && line.path === path && line.reason === PARENT_GONE;
    if (isOrphaned) break;
    yield line;
  }
  if (!isOrphaned) return;
  const parent = parentOf(path)!;
  const { zxid: to } = await lastDeletion(sendQuery, parent);
  for await (const line of planWithAncestors(sendQuery, {
    ...query,
    path: parent,
    to,
    depth: depth < 0 ? depth : depth + 1,
  }))
    if (!("path" in line) || `${line.path}/`.startsWith(`${path}/`) || path.startsWith(`${line.path}/`))
      yield line;
}
