import type { Connection } from "../../core/pipeline/connections/connection.ts";
import { FeedEndedError, type FeedPage, parseFeedStart } from "../../protocol/feed.ts";
import { encodeFeedReply, FeedRequest } from "../../protocol/feed-wire.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { validatePath } from "../../protocol/path.ts";
import type { FeedContext } from "./feed-context.ts";
import type { FeedHub } from "./feed-hub.ts";
import type { FeedReader } from "./feed-reader.ts";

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
    const readers = this.#readers.getOrInsertComputed(connection, () => new Map<number, FeedReader>());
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
