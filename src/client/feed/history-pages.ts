import { QUERY_PREFIX } from "../../protocol/feed-wire.ts";
import { HistoryAction, type HistoryRequest } from "../../protocol/history-wire.ts";
import { ConnectionError } from "../errors.ts";
import type { FeedConnection } from "./feed-connection.ts";
import { feedPages } from "./feed-pages.ts";

/** The key of the client's internal method for history queries. */
export const HISTORY_PAGES: unique symbol = Symbol("historyPages");

/** Requests the results of a client's history queries, in the form that its servers understand. */
export class HistoryPages {
  readonly #serverCount: () => number;
  /** Set permanently once a server has rejected a history request, because each rejection costs a reconnect. */
  #usesFeed = false;

  constructor(serverCount: () => number) {
    this.#serverCount = serverCount;
  }

  /** The pages of one result. They end early if the connection is lost after the first, or if `signal` is aborted. */
  async *read(
    connection: FeedConnection,
    id: number,
    query: string,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let request: HistoryRequest = { id, action: HistoryAction.open, query };
    let isFirst = true;
    while (!signal.aborted) {
      if (isFirst && this.#usesFeed) return yield* this.#readAsFeed(connection, id, query, signal);
      const reply = await connection.requestHistory(request, signal);
      if (reply instanceof ConnectionError) throw reply;
      if (reply === "unimplemented") this.#usesFeed = true;
      if (reply instanceof Uint8Array) {
        isFirst = false;
        request = { id, action: HistoryAction.next, query: null };
        yield reply;
      } else if (reply === null || !isFirst) return;
    }
  }

  /** Older servers take a query only as a feed (see {@link QUERY_PREFIX}). */
  async *#readAsFeed(
    connection: FeedConnection,
    feed: number,
    query: string,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const request = { feed, isClosing: false, path: "/", isRecursive: false, from: QUERY_PREFIX + query };
    for await (const { events } of feedPages(connection, request, this.#serverCount, signal)) {
      for (const { data } of events) {
        if (data === null) return;
        yield data;
      }
    }
  }
}
