import type { SendQuery } from "../actions/undo/last-deletion.ts";
import { sendHistoryQuery } from "../client/feed/send-history-query.ts";
import type { Client } from "../client/index.ts";

/** What ties long work to the visitor who waits for it. */
export interface Work {
  /** Is aborted when the visitor has gone. */
  readonly signal?: AbortSignal;
  /** Sets the text that the visitor sees while a streamed call has no piece to send. */
  readonly report?: (progress: string) => void;
}

/** How many lines of a result are read between two reports. */
const REPORTED_LINES = 1000;

/** Sends history queries that report their progress, and end when the visitor has gone. */
export function queriesOf(client: Client, { signal, report }: Work): SendQuery {
  return async function* (query) {
    const [step, unit] =
      query.queryType === "undo" ? ["Making the plan", "znodes"] : ["Searching the history", "changes"];
    report?.(step);
    let count = 0;
    for await (const line of sendHistoryQuery(client, query, signal)) {
      if (++count % REPORTED_LINES === 0) report?.(`${step}: ${count.toLocaleString("en-US")} ${unit}`);
      yield line;
    }
  };
}
