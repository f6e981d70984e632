import type { Client } from "../../client/client.ts";
import { sendHistoryQuery } from "../../client/feed/send-history-query.ts";
import { stepProgress } from "../print/step-progress.ts";
import type { QueryHistory } from "./historical-context.ts";

/**
 * Queries the server that the shell is connected to.
 *
 * @param guarded the same client wrapped by `guardedClient`, which explains a missing connection or a failed login
 */
export function queryServer(client: Client, guarded: Client, signal: AbortSignal): QueryHistory {
  return async function* (query) {
    await guarded.sync("/");
    const bar = await stepProgress();
    bar.update("the server is reading its logs");
    try {
      for await (const line of sendHistoryQuery(client, query, signal)) {
        bar.end();
        yield line;
      }
    } finally {
      bar.end();
    }
  };
}
