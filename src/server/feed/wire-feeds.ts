import type { Connection } from "../../core/pipeline/connections/connection.ts";
import { FeedEndedError, type FeedPage, parseFeedStart } from "../../protocol/feed.ts";
import { encodeFeedReply, FeedRequest, QUERY_PREFIX } from "../../protocol/feed-wire.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { validatePath } from "../../protocol/path.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { HistoryService } from "../history/history-service.ts";
import type { FeedContext } from "./feed-context.ts";
import type { FeedHub } from "./feed-hub.ts";
import type { FeedReader as ChangeReader } from "./feed-reader.ts";

const EVENT = { kind: "znode", id: "", path: "/", zxid: ZXID_ZERO, time: 0, stat: null, more: true } as const;

/** The pages of a change feed, or of a history query that was sent as one. */
type FeedReader = Pick<ChangeReader, "next" | "close">;

/** Serves the feed on client connections, with the identities of each connection. */
export class WireFeeds {
  readonly #hub: FeedHub;
  readonly #context: FeedContext;
  /** The readers of each connection, by the client's number for them. */
  readonly #readers = new WeakMap<Connection, Map<number, FeedReader>>();
  readonly #busy = new Set<FeedReader>();

  constructor(hub: FeedHub, context: FeedContext) {
    this.#hub = hub;
    this.#context = context;
  }

  /** Serves one request. Rejects if it breaks the protocol. */
  async serve(id: number, body: Uint8Array): Promise<void> {
    const connection = this.#context.machine().connections.get(id);
    if (connection === undefined) return;
    const request = FeedRequest.read(new JuteReader(body));
    const { feed } = request;
    const readers = this.#readers.get(connection) ?? new Map<number, FeedReader>();
    this.#readers.set(connection, readers);
    if (request.isClosing) {
      readers.get(feed)?.close();
      readers.delete(feed);
      return;
    }
    let reply: FeedPage | FeedEndedError;
    try {
      if (!readers.has(feed)) readers.set(feed, this.#open(connection, request));
      reply = await this.#next(readers.get(feed)!);
    } catch (error) {
      if (!(error instanceof FeedEndedError)) throw error;
      readers.delete(feed);
      reply = error;
    }
    this.#context.gateway.get(id)?.send(encodeFeedReply(feed, reply));
  }

  #open(connection: Connection, { path, isRecursive, from }: FeedRequest): FeedReader {
    if (from.startsWith(QUERY_PREFIX)) {
      // The hub does not count queries, and a client that never closes them must not fill the memory.
      if (this.#readers.get(connection)!.size > 10_000) throw new Error("it has over 10,000 open feeds");
      return queryAsFeed(this.#context.history, connection, from);
    }
    const start = parseFeedStart(from);
    if (start === undefined || validatePath(path) !== undefined)
      throw new Error("its path or its start is invalid");
    const ids = () => (connection.phase === "open" ? connection.ids : undefined);
    return this.#hub.open({ scope: { path, isRecursive }, start, ids, session: connection.sessionId });
  }

  #next(reader: FeedReader): Promise<FeedPage> {
    if (this.#busy.has(reader)) throw new Error("the previous request has not been answered yet");
    this.#busy.add(reader);
    return reader.next().finally(() => this.#busy.delete(reader));
  }
}

/** Adapts a history query for clients of 0.10.0, which may send it as a feed (see {@link QUERY_PREFIX}). */
function queryAsFeed(history: HistoryService, connection: Connection, from: string): FeedReader {
  const json = from.slice(QUERY_PREFIX.length);
  // Without a query, the client wants to continue a result that was begun on another connection.
  const pages = json === "" ? undefined : history.open(connection, json);
  return {
    next: async () => ({ from: QUERY_PREFIX, events: [{ ...EVENT, data: (await pages?.next()) ?? null }] }),
    close: () => pages?.close(),
  };
}
