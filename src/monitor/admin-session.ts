import { text } from "node:stream/consumers";
import { sleep } from "../base/real-time.ts";
import { connectForQueries } from "../client/connect.ts";
import type { FeedConnection } from "../client/feed/feed-connection.ts";
import { HistoryPages } from "../client/feed/history-pages.ts";
import type { ConnectOptions } from "../client/options.ts";
import { ADMIN_QUERY, type AdminQueryLine } from "../protocol/admin-query.ts";
import { MONITOR_LIMITS } from "./limits.ts";
import { NoEndpointError } from "./member.ts";

/** Runs the admin commands of one member through its client port, which only a super user may do. */
export class AdminSession {
  readonly #connection: FeedConnection;
  readonly #pages = new HistoryPages(() => 1);
  #lastId = 0;

  constructor(address: string, options: ConnectOptions) {
    this.#connection = connectForQueries(address, {
      ...options,
      name: "menagerie monitor",
      afterExpiry: "newSession",
      // A monitor reports on the member as it is now, even if its data was replaced.
      afterRollback: "expire",
    });
  }

  /** The session's id in hexadecimal. */
  get id(): string | undefined {
    return this.#connection.client.session?.id.toString();
  }

  /** Resolves with the command's JSON. @throws NoEndpointError if this login or this release does not permit it */
  async command(command: string): Promise<string> {
    // The four-letter words report a member that is down, and without a delay.
    if (this.#connection.client.state === "suspended") throw new Error("its session is disconnected");
    const id = ++this.#lastId;
    const signal = AbortSignal.timeout(MONITOR_LIMITS.memberTimeoutMs);
    const forget = (): void => this.#connection.forget(id);
    signal.addEventListener("abort", forget);
    try {
      const query = JSON.stringify({ ask: ADMIN_QUERY, command });
      const result = await text(this.#pages.read(this.#connection, id, query, signal));
      if (!result.endsWith("\n")) throw new Error("its session gave no complete response in time");
      const line: AdminQueryLine = JSON.parse(result);
      if (line.type === "response") return line.text;
      throw line.code === "UNAVAILABLE" ? new Error(line.message) : new NoEndpointError(line.message);
    } finally {
      signal.removeEventListener("abort", forget);
      forget();
    }
  }

  /** A member that hangs delays this by at most one timeout. */
  async close(): Promise<void> {
    await Promise.race([this.#connection.client.close(), sleep(MONITOR_LIMITS.memberTimeoutMs)]);
  }
}
