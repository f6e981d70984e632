import {
  type ClosingLine,
  encodeQuery,
  HistoryError,
  type HistoryLine,
  type HistoryQuery,
} from "../../protocol/history.ts";
import { withoutChroot } from "../../protocol/path.ts";
import type { Client } from "../client.ts";
import { withChroot } from "../client-paths.ts";
import { FeedError } from "./feed-error.ts";
import { HISTORY_PAGES } from "./history-pages.ts";

/**
 * Sends a history query with the identities of a connected client. The result includes all writes that were
 * acknowledged before. The shell, the dashboard and the HTTP API use this; it is not part of the public client.
 *
 * @throws HistoryError
 */
export async function* sendHistoryQuery(
  client: Client,
  query: HistoryQuery,
  signal?: AbortSignal,
): AsyncGenerator<HistoryLine> {
  if (client.state !== "connected")
    throw new HistoryError("UNAVAILABLE", "History needs a connection to a server that has a quorum");
  const text = encodeQuery({ ...query, path: withChroot(client.chroot, query.path) });
  const pages = client[HISTORY_PAGES](text, signal);
  // The connection would wait for a server forever, but a person is waiting for this result.
  const stopListening = client.on("state", () => void pages.return?.());
  try {
    for await (const line of linesOf(pages)) {
      if (line.type === "end") return;
      if (line.type === "error") throw new HistoryError(line.code, line.message);
      yield "path" in line ? { ...line, path: withoutChroot(line.path, client.chroot) } : line;
    }
  } catch (error) {
    if (!(error instanceof FeedError)) throw error;
    throw new HistoryError("UNAVAILABLE", error.code === "UNIMPLEMENTED" ? NO_HISTORY : error.message);
  } finally {
    stopListening();
  }
  signal?.throwIfAborted();
  throw new HistoryError(
    "UNAVAILABLE",
    "The connection was lost before the result was complete. Retry the query",
  );
}

const NO_HISTORY =
  "This server is Apache ZooKeeper, and does not support history queries. Read its files instead: menagerie history PATH --data-dir DIR";

async function* linesOf(pages: AsyncIterable<Uint8Array>): AsyncGenerator<HistoryLine | ClosingLine> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const data of pages) {
    // Only the new page is searched, because a line with a large value spans many.
    const lines = decoder.decode(data, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) yield JSON.parse(line);
  }
}
