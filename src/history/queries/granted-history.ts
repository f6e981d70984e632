// The bounds of the history that a rule with `history=` grants a client that is no administrator.
import type { ReadPolicy } from "../../core/access/read-policy.ts";
import { HistoryError } from "../../protocol/history.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { HistoryUnavailableError } from "../history-errors.ts";

/** The txn at which the viewer's history of a path begins. @throws HistoryError if it has none */
export function grantedStart(viewer: ReadPolicy, path: string): Zxid {
  const start = viewer.historyStart(path);
  if (start !== undefined) return start;
  throw new HistoryError(
    "NOAUTH",
    `The history of ${path} needs an administrator. Name a path in a subtree whose history the rules grant you: ${viewer.historySubtrees.join(", ")}`,
  );
}

/** @throws HistoryUnavailableError if a query needs a state from before the start of the viewer's history */
export function rejectBefore(start: Zxid, zxid: number, path: string): void {
  if (zxid >= start) return;
  throw new HistoryUnavailableError(
    `Your history of ${path} begins at ${zxidText(start)}, with the newest rule that admits you there. Earlier changes need an administrator`,
  );
}
