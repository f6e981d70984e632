import type { Client } from "../../../client/client.ts";
import { sendHistoryQuery } from "../../../client/feed/send-history-query.ts";
import type { ConnectOptions } from "../../../client/options.ts";
import { stepProgress } from "../../print/step-progress.ts";
import type { CommandConnection } from "../../session/connection.ts";
import type { QueryHistory } from "./historical-context.ts";
import { withOrigins } from "./other-members.ts";

/**
 * Queries the server that a command is connected to.
 *
 * @param guarded its client wrapped by `guardedClient`, which explains a missing connection or a failed login
 * @param options with them, the other members are queried for users and addresses
 */
export function queryServer(
  { client, connectString }: CommandConnection,
  guarded: Client,
  options: ConnectOptions | undefined,
  signal: AbortSignal,
): QueryHistory {
  const sendQuery: QueryHistory = async function* (query) {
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
  return options === undefined ? sendQuery : withOrigins(sendQuery, connectString, options, signal);
}
