// Lists changes without the values, ACLs and Stats that a search for deletions does not need.
import {
  type BriefLine,
  type ChangeLine,
  HistoryError,
  type HistoryLine,
  type HistoryQuery,
} from "../../protocol/history.ts";
import type { SendQuery } from "./last-deletion.ts";

/** What all changes of one txn share. */
export type ChangeTxn = Omit<ChangeLine, "kind" | "path" | "before" | "after">;

/** A change, with a reference to its txn. */
export interface BriefChange extends Pick<BriefLine, "type" | "kind" | "path"> {
  readonly mode: BriefLine["mode"] | undefined;
  readonly czxid?: string | undefined;
  readonly dataLength?: number | undefined;
  readonly txn: ChangeTxn;
}

/** Sends a query for `changes`, and yields each change in one form, whether or not the server can list briefly. */
export async function* briefChanges(
  sendQuery: SendQuery,
  query: HistoryQuery,
): AsyncIterable<BriefChange | Exclude<HistoryLine, ChangeLine | BriefLine>> {
  let txn: ChangeTxn | undefined;
  for (const detail of ["brief", undefined] as const) {
    try {
      for await (const line of sendQuery({ ...query, dataBytesMax: 0, detail })) {
        if (line.type === "brief") yield { ...line, txn: txn! };
        else if (line.type !== "change") yield line;
        else {
          const { kind, path, before, after, ...shared } = line;
          const { mode, stat } = before ?? after ?? {};
          txn = shared;
          yield { type: "brief", kind, path, mode, czxid: stat?.czxid, dataLength: stat?.dataLength, txn };
        }
      }
      return;
    } catch (error) {
      // A server before 0.12.0 rejects the parameter before its first line.
      const isRejected = error instanceof HistoryError && error.code === "BADARGUMENTS" && txn === undefined;
      if (!isRejected || detail === undefined) throw error;
    }
  }
}
