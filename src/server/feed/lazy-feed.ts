import type { FeedFoundation, ServerFeed } from "./start-feed.ts";

/** A server's change feed. Its code is loaded at the first use, so a server without readers does not pay for it. */
export class LazyFeed {
  /** Loads and starts the feed. The simulator replaces this, because an import takes real time. */
  static start = async (foundation: FeedFoundation): Promise<ServerFeed> =>
    (await import("./start-feed.ts")).startFeed(foundation);

  #foundation: FeedFoundation | undefined;
  #feed: Promise<ServerFeed> | undefined;

  /** Must be called before the server listens. */
  attach(foundation: FeedFoundation): void {
    this.#foundation = foundation;
  }

  load(): Promise<ServerFeed> {
    this.#feed ??= LazyFeed.start(this.#foundation!);
    return this.#feed;
  }

  /** Answers a client's request for the feed, or closes its connection if the request is malformed. */
  answer(connection: number, body: Uint8Array): void {
    const { ports, parts } = this.#foundation!;
    this.load()
      .then(({ wire }) => wire.answer(connection, body))
      .catch((error: Error) => {
        ports.log.warn(
          { connection },
          `closing the connection after a request for the change feed: ${error.message}`,
        );
        parts.gateway.closeConnection(connection);
      });
  }

  async close(): Promise<void> {
    (await this.#feed?.catch(() => undefined))?.hub.close();
  }
}
