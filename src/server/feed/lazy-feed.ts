import type { Log } from "../../base/ports.ts";
import type { Gateway } from "../clients/gateway.ts";
import { Lazy } from "../lazy.ts";
import type { ServerFeed } from "./start-feed.ts";

/** A server's change feed. Its code is loaded at the first use, so a server without readers does not pay for it. */
export class LazyFeed extends Lazy<ServerFeed> {
  readonly #gateway: Gateway;
  readonly #log: Log;

  constructor({ gateway, log }: { gateway: Gateway; log: Log }, start: () => Promise<ServerFeed>) {
    super(start);
    this.#gateway = gateway;
    this.#log = log;
  }

  /** Answers a client's request for the feed, or closes its connection if the request is malformed. */
  answer(connection: number, body: Uint8Array): void {
    this.load()
      .then(({ wire }) => wire.answer(connection, body))
      .catch((error: Error) => {
        this.#log.warn(
          { connection },
          `closing the connection after a request for the change feed: ${error.message}`,
        );
        this.#gateway.closeConnection(connection);
      });
  }

  async close(): Promise<void> {
    (await this.ifLoaded())?.hub.close();
  }
}
