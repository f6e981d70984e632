import { Buffer } from "node:buffer";
import type { Connection } from "../../core/pipeline/connections/connection.ts";
import type { FeedPage } from "../../protocol/feed.ts";
import { QUERY_PREFIX } from "../../protocol/history.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { HistoryService } from "./history-service.ts";

const PAGE_BYTES = 128 * 1024;
/** An answer is dropped if its next page is not asked for within this time. */
const IDLE_MS_MAX = 60_000;
const CHECK_MS = 500;

/**
 * Sends the answer to a question about the past as the pages of a change feed. It computes a page only when the client
 * asks for it. An event without data tells the client that the rest of the answer is lost.
 */
export class AnswerPages {
  readonly #server: HistoryService;
  readonly #connection: Connection;
  #lines: AsyncGenerator<object, void> | undefined;
  #unsent = Buffer.alloc(0);
  #stopWatching = (): void => {};

  /** @throws SyntaxError if the question is not JSON */
  constructor(server: HistoryService, connection: Connection, from: string) {
    this.#server = server;
    this.#connection = connection;
    const text = from.slice(QUERY_PREFIX.length);
    // Without a question, the client wants to continue an answer that was begun on another connection.
    if (text !== "") this.#lines = server.query({ ...JSON.parse(text) }, connection.ids);
  }

  async next(): Promise<FeedPage> {
    this.#stopWatching();
    let text = "";
    while (this.#lines !== undefined && this.#unsent.length + text.length < PAGE_BYTES) {
      const { value, done } = await this.#lines.next();
      if (done) this.#lines = undefined;
      else text += `${JSON.stringify(value)}\n`;
    }
    const bytes = text === "" ? this.#unsent : Buffer.concat([this.#unsent, Buffer.from(text)]);
    this.#unsent = bytes.subarray(PAGE_BYTES);
    this.#watchClient(0);
    const data = bytes.length === 0 ? null : bytes.subarray(0, PAGE_BYTES);
    const event = {
      kind: "znode",
      id: "",
      path: "/",
      zxid: ZXID_ZERO,
      time: 0,
      data,
      stat: null,
      more: true,
    } as const;
    return { from: QUERY_PREFIX, events: [event] };
  }

  close(): void {
    this.#stopWatching();
    this.#lines?.return().catch(() => undefined);
    this.#lines = undefined;
    this.#unsent = Buffer.alloc(0);
  }

  /** An unfinished answer holds memory and files, so it must not outlive its reader. */
  #watchClient(idleMs: number): void {
    const { view, ports } = this.#server.context;
    if (this.#lines === undefined && this.#unsent.length === 0) return;
    if (idleMs >= IDLE_MS_MAX || this.#connection.phase !== "open" || !view.isServing()) this.close();
    else this.#stopWatching = ports.timer.after(CHECK_MS, () => this.#watchClient(idleMs + CHECK_MS));
  }
}
