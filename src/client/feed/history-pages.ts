import { HistoryError } from "../../protocol/history.ts";
import { HistoryAction, type HistoryRequest } from "../../protocol/history-wire.ts";
import { ConnectionError } from "../errors.ts";
import type { FeedConnection } from "./feed-connection.ts";
import { FeedError } from "./feed-error.ts";

/** The key of the client's internal method for history queries. */
export const HISTORY_PAGES: unique symbol = Symbol.for("menagerie.historyPages");

/** How often each server may lose the connection before the first page. An election can explain a few losses. */
const LOSSES_MAX = 3;

/** Requests the results of a client's history queries from the first of its servers that has history. */
export class HistoryPages {
  readonly #serverCount: () => number;

  constructor(serverCount: () => number) {
    this.#serverCount = serverCount;
  }

  /**
   * The pages of one result. They end early if the connection is lost after the first, or if `signal` is aborted.
   * @throws FeedError UNIMPLEMENTED after as many rejections as there are servers
   * @throws HistoryError if they keep closing the connection before the first page
   */
  async *read(
    connection: FeedConnection,
    id: number,
    query: string,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let request: HistoryRequest = { id, action: HistoryAction.open, query };
    let isFirst = true;
    let rejections = 0;
    let losses = 0;
    while (!signal.aborted) {
      const reply = await connection.requestHistory(request, signal);
      if (reply instanceof ConnectionError) throw reply;
      if (reply === "unimplemented") {
        const message = `${connection.client.server} has no history, so it is Apache ZooKeeper`;
        if (++rejections >= this.#serverCount()) throw new FeedError("UNIMPLEMENTED", message);
        connection.moveOn(message);
      }
      if (reply instanceof Uint8Array) {
        isFirst = false;
        request = { id, action: HistoryAction.next, query: null };
        yield reply;
      } else if (reply === null || !isFirst || signal.aborted) return;
      if (reply === "lost" && ++losses >= LOSSES_MAX * this.#serverCount())
        throw new HistoryError(
          "UNAVAILABLE",
          `The connection was lost ${losses} times before the server answered the history query. Its log may have the reason`,
        );
    }
  }
}
