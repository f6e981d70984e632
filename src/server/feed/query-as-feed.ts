import type { Connection } from "../../core/pipeline/connections/connection.ts";
import { QUERY_PREFIX } from "../../protocol/feed-wire.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { HistoryService } from "../history/history-service.ts";
import type { FeedReader } from "./feed-reader.ts";

const EVENT = { kind: "znode", id: "", path: "/", zxid: ZXID_ZERO, time: 0, stat: null, more: true } as const;

/** Adapts a history query for older clients, which send it as a feed (see {@link QUERY_PREFIX}). */
export function queryAsFeed(
  history: HistoryService,
  connection: Connection,
  from: string,
): Pick<FeedReader, "next" | "close"> {
  const json = from.slice(QUERY_PREFIX.length);
  // Without a query, the client wants to continue a result that was begun on another connection.
  const pages = json === "" ? undefined : history.open(connection, json);
  return {
    next: async () => ({ from: QUERY_PREFIX, events: [{ ...EVENT, data: (await pages?.next()) ?? null }] }),
    close: () => pages?.close(),
  };
}
