import type { ChangeLine, HistoryLine, HistoryQuery } from "../../protocol/history.ts";
import { ActionError } from "../action-error.ts";

/** A znode that is often written has a long history, and only its end is of interest. */
const CHANGES_MAX = 10_000;

export type SendQuery = (query: HistoryQuery) => AsyncIterable<HistoryLine>;

/** The last deletion of a znode. @throws ActionError if there is none */
export async function lastDeletion(sendQuery: SendQuery, path: string): Promise<ChangeLine> {
  let deletion: ChangeLine | undefined;
  for await (const line of sendQuery({ queryType: "changes", path, last: CHANGES_MAX, dataBytesMax: 0 }))
    if (line.type === "change" && line.kind === "delete") deletion = line;
  if (deletion !== undefined) return deletion;
  throw new ActionError(`The history that you may read has no deletion of ${path}.`, "PASTUNKNOWN");
}
